package demo

import (
	"fmt"
	"strings"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch01-intro/demo/board"
	"insideetcd/ch01-intro/model"
	v2 "insideetcd/ch01-intro/model/v2"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
)

var (
	aboutHistory = lang.Text{EN: "the benefits and costs of keeping history", ZH: "保留歷史的好處與代價"}
	awayTitle    = lang.Text{
		EN: "1. A client has read job at revision 2. While it is disconnected, job changes three times:",
		ZH: "1. 客戶端在revision 2讀過job。它斷線期間，job改變了三次：",
	}
	counterTitle = lang.Text{EN: "2. One key of 1 KiB is written 1000 times:", ZH: "2. 把同一個鍵寫入1000次，每次1 KiB："}
	aliveTitle   = lang.Text{
		EN: "3. Ten instances each report 60 times that they are alive:",
		ZH: "3. 十個實例各報告60次自己還活著：",
	}

	aboutV2       = lang.Text{EN: "the same requests to v2 and to v3", ZH: "向v2和v3送出同樣的請求"}
	separateTitle = lang.Text{EN: "1. /color is written with the v2 API:", ZH: "1. 用v2 API寫入/color："}
	windowTitle   = lang.Text{
		EN: "2. /job is written, then another key 1000 times. A watcher returns and asks for the change of /job:",
		ZH: "2. 先寫入/job，再把另一個鍵寫入1000次。watcher重新連線，請求/job的那次變更：",
	}
	pairTitle = lang.Text{
		EN: "3. /host and /port must change together, from a:1 to b:2. What a reader can see:",
		ZH: "3. /host和/port要一起從a:1改成b:2。讀取時可能看到：",
	}
)

func priceOfHistory(story lang.Story) error {
	story.Title(awayTitle)
	store := model.New()
	do(store, put("job", "idle"), put("job", "busy"), put("job", "failed"), put("job", "idle"))
	story.Show("read again    %s", value(store, "job"))
	missed := valuesFrom(store, "job", 3)
	story.Show("watch from 3  %s", strings.Join(missed, ", "))
	check(len(missed) == 3, "a watch gets every change")

	story.Title(counterTitle)
	store = model.New()
	for range 1000 {
		do(store, put("status", strings.Repeat("x", 1024)))
	}
	kept := len(strings.Join(valuesFrom(store, "status", 1), ""))
	story.Show("present value  %4d KiB", len(value(store, "status"))/1024)
	story.Show("history        %4d KiB", kept/1024)
	check(kept == 1000*1024, "every value is kept")

	story.Title(aliveTitle)
	byPut, byLease := model.New(), model.New()
	for id := int64(1); id <= 10; id++ {
		key := fmt.Sprint("web/", id)
		do(byLease, &pb.LeaseGrantRequest{ID: id, TTL: 10}, putLeased(key, id))
		for range 60 {
			do(byPut, put(key, "up"))
			do(byLease, &pb.LeaseKeepAliveRequest{ID: id})
		}
	}
	story.Show("with puts    %3d revisions", byPut.Rev()-1)
	story.Show("with leases  %3d revisions", byLease.Rev()-1)
	check(byLease.Rev()-1 == 10, "a renewal is not a change")
	return nil
}

// eventsFrom returns the events that a watch on key receives if it starts at revision rev.
func eventsFrom(store *model.Store, key string, rev int64) []*mvccpb.Event {
	watcher := play.Get(store.Watch(&pb.WatchCreateRequest{Key: []byte(key), StartRevision: rev}))
	events, _, err := store.Events(watcher)
	must(err)
	return events
}

// valuesFrom is like eventsFrom, but returns only the values.
func valuesFrom(store *model.Store, key string, rev int64) (values []string) {
	for _, e := range eventsFrom(store, key, rev) {
		values = append(values, string(e.Kv.Value))
	}
	return values
}

func compareV2WithV3(story lang.Story) error {
	var store *model.Store
	var tree *v2.Tree
	startOver := func(name string) *board.Board {
		store, tree = model.New(), v2.New(0, time.Time{})
		return board.New(story, name, clientOfEach, eventsOf(tree), historyOf("v3", store))
	}
	inV2 := func(path string) string { return *getV2(tree, path).Value }
	writeBoth := func(key, value string) {
		execute(store, tree, setV2{key, value})
		execute(store, tree, put(key, value))
	}

	story.Title(separateTitle)
	picture := startOver("separate")
	picture.Draw(areEmpty)
	execute(store, tree, setV2{"/color", "red"})
	picture.Draw(isOnlyInV2, call{Request: "set /color red"})
	foundInV3 := keysIn(store, "/color", "")
	picture.Draw(isOnlyInV2,
		call{Request: "get /color", Response: inV2("/color")},
		call{Client: 1, Store: 1, Request: "get /color", Response: fmt.Sprint("count: ", len(foundInV3))})
	story.Show("v2  get /color  %s", inV2("/color"))
	story.Show("v3  get /color  %s", orDot(value(store, "/color")))
	check(get(store, "/color", 0) == nil, "v3 does not see the keys of v2")

	story.Title(windowTitle)
	picture = startOver("window")
	writeBoth("/job", "done")
	picture.Draw(isInBoth, call{Request: "set /job done"}, call{Client: 1, Store: 1, Request: "put /job done"})
	index, rev := tree.Index(), store.Rev()
	for range v2.HistorySize {
		writeBoth("/other", "x")
	}
	picture.Draw(isBuried,
		call{Request: "1000 × set /other x"},
		call{Client: 1, Store: 1, Request: "1000 × put /other x"})

	_, err := tree.First(v2.Watch{Path: "/job", Since: index, CreatedAt: tree.Index()})
	refusal, refused := err.(*v2.Error)
	check(refused && refusal.Code == v2.EventsCleared, "v2 keeps only 1000 events")
	story.Show("v2  error %d: %s", refusal.Code, refusal.Message)
	story.Show("v3  /job = %s", strings.Join(valuesFrom(store, "/job", rev), ", "))
	picture.Draw(isCleared,
		call{Request: "watch /job", Response: fmt.Sprint("errorCode ", refusal.Code), Refused: true},
		call{Client: 1, Store: 1, Request: "watch /job", WatchFrom: rev, Holds: changesOf(eventsFrom(store, "/job", rev))})

	story.Title(pairTitle)
	picture = startOver("pair")
	writeBoth("/host", "a")
	writeBoth("/port", "1")
	picture.Draw(isOldAddress)

	seenInV2 := []string{inV2("/host") + ":" + inV2("/port")}
	for _, w := range []struct{ path, old, new string }{{"/host", "a", "b"}, {"/port", "1", "2"}} {
		play.Get(tree.CompareAndSwap(w.path, w.old, 0, v2.Write{Value: w.new}))
		address := inV2("/host") + ":" + inV2("/port")
		seenInV2 = append(seenInV2, address)
		picture.Draw(isAddress.With(address),
			call{Request: "set " + w.path + " " + w.new, Note: seesAddress.With(address), Wrong: address != "b:2"})
	}

	rev = store.Rev()
	do(store, &pb.TxnRequest{Success: []*pb.RequestOp{putOp("/host", "b"), putOp("/port", "2")}})
	picture.Draw(isAtOnce, call{Client: 1, Store: 1, Request: "txn: put /host b,\nput /port 2"})
	var seenInV3 []string
	for ; rev <= store.Rev(); rev++ {
		host, port := get(store, "/host", rev), get(store, "/port", rev)
		seenInV3 = append(seenInV3, fmt.Sprintf("%s:%s", host.Value, port.Value))
	}

	story.Show("v2  %s", strings.Join(seenInV2, ", "))
	story.Show("v3  %s", strings.Join(seenInV3, ", "))
	check(len(seenInV3) == 2, "no revision shows half of a transaction")
	return nil
}
