package demo

import (
	"slices"

	"insideetcd/ch01-intro/hop"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/trace/trail"
	"insideetcd/ch08-client/clientv3"
)

// drawRequest draws how far a request got inside the member. The hops are the steps that were recorded
// for the request.
func drawRequest(story lang.Story, name string, hops []hop.Hop, r clientv3.OpResponse, err error) {
	w := trail.WaterfallOf(name, hops)
	sentence := takesNoEntry
	switch {
	case len(hops) == 0:
		w.Hops = []trail.Box{{Row: "call", Step: trail.Refused}}
		sentence = isRefusedAtOnce
	case err != nil:
		sentence = failsAtApply
	case r.Put() != nil:
		sentence = isWritten
	case r.Txn() != nil: // the demo's transactions are all invalid, so only a bug lets one succeed
		sentence = isNotRefused
		for i := range w.Hops {
			w.Hops[i].Broken = w.Hops[i].Step == hop.Stored
		}
	}

	sent := []trail.Box{{Row: "client", Step: hop.Sent}}
	returned := []trail.Box{{Row: "client", Step: hop.Returned}}
	w.Hops = slices.Concat(sent, w.Hops, returned)
	w.DrawWhole(story, outcome(r, err), sentence.With(name))
}

var (
	isWritten       = lang.Text{EN: "%s goes through the log and creates a revision.", ZH: "%s經過日誌，產生一個revision。"}
	takesNoEntry    = lang.Text{EN: "%s waits for the read loop and adds no log entry.", ZH: "%s等待讀取迴圈，不佔用條目。"}
	isRefusedAtOnce = lang.Text{EN: "%s: the request is invalid, so it never reaches Raft.", ZH: "%s：請求本身就有錯，不會送到raft。"}
	failsAtApply    = lang.Text{EN: "%s: the entry is committed, and fails when it is applied.", ZH: "%s：條目已提交，套用時才失敗。"}
	isNotRefused    = lang.Text{EN: "%s should have been refused, but is executed.", ZH: "%s應該被拒絕，卻執行了。"}
)
