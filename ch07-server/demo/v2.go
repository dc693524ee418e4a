package demo

import (
	"fmt"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch06-storage/v2store"
)

var (
	methods = lang.Text{
		EN: "1. v2 entries are applied, each with its index and its result:",
		ZH: "1. 依序套用v2的條目，每行是索引、請求和結果：",
	}
	expiring = lang.Text{
		EN: "2. Entries that were written in 2018 are applied today. Clients A and B compete for a lock:",
		ZH: "2. 2018年寫下的條目，今天才套用。客戶端A和B爭奪同一個鎖：",
	}
)

// applyV2 runs the demo that applies one v2 entry of each kind. It also shows that keys expire
// according to the time recorded in the log, not the local clock.
func applyV2(story lang.Story, m machine) error {
	film := v2Film(story, m)
	tell := func(what string, r pb.Request) {
		res := m.commit(r.Marshal)
		event, _ := res.Resp.(*v2store.Event)
		story.Show("%2d  %-42s %s", m.Applied().Index, what, describeV2(event, res.Err))
		film.notes["now"] = time.Unix(0, r.Time).UnixMilli()
		film.next(describeV2(event, res.Err))
	}

	story.Title(methods)
	tell("PUT /1/k one", pb.Request{Method: "PUT", Path: "/1/k", Val: "one"})
	tell("PUT /1/k two, if it is one", pb.Request{Method: "PUT", Path: "/1/k", Val: "two", PrevValue: "one"})
	tell("POST /1/q job", pb.Request{Method: "POST", Path: "/1/q", Val: "job"})
	tell("QGET /1/k", pb.Request{Method: "QGET", Path: "/1/k"})
	tell("DELETE /1/k", pb.Request{Method: "DELETE", Path: "/1/k"})
	tell("PUT /0/version 3.4.0", pb.Request{Method: "PUT", Path: "/0/version", Val: "3.4.0"})
	story.Show("cluster version %s, v3 revision %d", m.Cluster().Version(), m.KV().Rev())

	story.Title(expiring)
	at := func(second int) int64 { return time.Date(2018, 7, 1, 12, 0, second, 0, time.UTC).UnixNano() }
	lock := func(owner string, until int64) pb.Request {
		return pb.Request{Method: "PUT", Path: "/1/lock", Val: owner, PrevExist: new(bool), Expiration: until}
	}
	tell("PUT /1/lock A, if absent, until 12:00:10", lock("A", at(10)))
	for _, second := range []int{5, 10} {
		tell(fmt.Sprintf("SYNC 12:00:%02d", second), pb.Request{Method: "SYNC", Time: at(second)})
		tell("PUT /1/lock B, if absent", lock("B", 0))
	}
	return nil
}

// describeV2 formats the result of a v2 request for printing.
func describeV2(e *v2store.Event, err error) string {
	switch {
	case err != nil || e == nil:
		return outcome(err)
	case e.Node.Value == nil:
		return e.Action + " " + e.Node.Key
	}
	return e.Action + " " + e.Node.Key + "=" + *e.Node.Value
}
