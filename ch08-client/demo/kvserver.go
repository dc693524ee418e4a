package demo

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"insideetcd/ch01-intro/hop"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/trace/trail"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/v3rpc/rpctypes"
)

var (
	requestsTitle = lang.Text{
		EN: "Six requests, the number of log entries that each one adds, and the responses:",
		ZH: "六個請求、各自在日誌中追加的條目數，以及回覆：",
	}
	historyMeaning = lang.Text{
		EN: "The history of key a, as reported by a watch and by a read at each revision:",
		ZH: "a的歷史。比較watch收到的值，和指定同一個revision讀到的值：",
	}
)

// playKVServer shows which requests are rejected before they reach the log, and which ones fail only when
// they are applied.
func playKVServer(story lang.Story) error {
	const call = 1 // distinguishes the client's proposals from the member's own
	var proposed atomic.Int32
	recorder := &trail.Recorder{Member: "m1"}
	count := func(step hop.Step, of hop.IDs) {
		recorder.Hook(step, of)
		if step == hop.Proposed && of.Call == call {
			proposed.Add(1)
		}
	}

	put, get := clientv3.OpPut, clientv3.OpGet
	txn := func(ops ...clientv3.Op) clientv3.Op { return clientv3.OpTxn(nil, ops, nil) }

	return withV3(count, func(ctx context.Context, c *clientv3.Client) error {
		story.Title(requestsTitle)
		for _, r := range []struct {
			name string
			op   clientv3.Op
		}{
			{"put a=1", put("a", "1")},
			{"get a", get("a")},
			{"put, no key", put("", "1")},
			{"put, lease 7", put("a", "1", clientv3.WithLease(7))},
			{"txn 129 gets", txn(slices.Repeat([]clientv3.Op{get("a")}, 129)...)},
			{"txn a=2, a=3", txn(put("a", "2"), put("a", "3"))},
		} {
			var response clientv3.OpResponse
			hops, err := trail.Record(func() (err error) {
				response, err = c.Do(clientv3.WithCallNumber(ctx, call), r.op)
				return err
			}, recorder)
			story.Show("%-12s  %d  %s", r.name, proposed.Swap(0), outcome(response, err))
			drawRequest(story, r.name, trail.Follow(hops, call), response, err)
		}

		story.Explain(historyMeaning)
		return showHistory(ctx, story, c)
	})
}

// outcome describes the result of a request in one line.
func outcome(r clientv3.OpResponse, err error) string {
	var refusal rpctypes.EtcdError
	switch {
	case errors.As(err, &refusal):
		return fmt.Sprintf("%v: %v", refusal.Code(), refusal)
	case err != nil:
		return err.Error()
	case r.Put() != nil:
		h := r.Put().Header
		return fmt.Sprintf("OK, header: member %x, term %d, revision %d", h.MemberId, h.RaftTerm, h.Revision)
	}
	return "OK"
}

func showHistory(ctx context.Context, story lang.Story, c *clientv3.Client) error {
	history := <-c.Watch(ctx, "a", clientv3.WithRev(1)) // the history is short enough for one response
	for _, event := range history.Events {
		read, err := c.Get(ctx, "a", clientv3.WithRev(event.Kv.ModRevision))
		if err != nil {
			return err
		}
		story.Show("revision %d: watch a=%s, get a=%s", event.Kv.ModRevision, event.Kv.Value, read.Kvs[0].Value)
	}
	return history.Err()
}
