package history

import (
	"strings"
	"testing"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/model"
	"insideetcd/ch01-intro/support/lang"
)

// Task 1A.5: computing a watch's events from the history.

// In the example store, a was put at revisions 2, 3 and 5. Revision 4 put c and then b, and revision 6 deleted b.
// The arguments of watch are a key, the end of the range (empty for a single key), and the start revision.
func TestAWatchGetsTheChangesOfItsKeys(t *testing.T) {
	s := example(t)
	expect(s, ruleEvents, labelEvents, "3 PUT a, 5 PUT a", changes(s.events(s.watch("a", "", 3))))
	expect(s, ruleEvents, labelEvents, "4 PUT c, 4 PUT b, 6 DELETE b", changes(s.events(s.watch("b", "z", 4))))
	expect(s, ruleEvents, labelEvents, "none", changes(s.events(s.watch("a", "z", 9))))

	w := s.watch("b", "", 1)
	s.Tell(lang.Text{EN: "the watch has the filter NOPUT", ZH: "這個watch帶有過濾條件NOPUT，即不接收put事件"})
	w.Request.Filters = []pb.WatchCreateRequest_FilterType{pb.WatchCreateRequest_NOPUT}
	expect(s, ruleEvents, labelEvents, "6 DELETE b", changes(s.events(w)))

	w = s.watch("b", "", 1)
	s.Tell(lang.Text{EN: "the watch has the filter NODELETE", ZH: "這個watch帶有過濾條件NODELETE，即不接收delete事件"})
	w.Request.Filters = []pb.WatchCreateRequest_FilterType{pb.WatchCreateRequest_NODELETE}
	expect(s, ruleEvents, labelEvents, "4 PUT b", changes(s.events(w)))

	// An event is a complete copy of the change, including the lease.
	s = longer(t)
	expect(s, ruleEvents, labelEvents, (*s.history())[6:], s.events(s.watch("a", "z", 7)))
}

// The store is at revision 7, so after a call to Events, a watcher needs revision 8 next. A watcher that starts
// in the future keeps its start revision.
func TestAWatcherAdvances(t *testing.T) {
	for _, c := range []struct{ from, next int64 }{{2, 8}, {7, 8}, {8, 8}, {10, 10}} {
		s := longer(t)
		w := s.watch("a", "", c.from)
		s.events(w)
		expect(s, ruleNext, "Next", c.next, w.Next)
	}
}

// A watcher may continue at the compact revision, which is 6 here and deleted b. It does not matter where the watch
// started. A watcher that is further behind gets an error and does not advance, even if it has missed no change of b.
func TestACompactionEndsAWatchThatIsBehind(t *testing.T) {
	s := example(t)
	s.compact(6)
	w := s.watch("b", "", 1)
	w.Next = 6
	expect(s, ruleEnded, labelEvents, "6 DELETE b", changes(s.events(w)))

	for _, next := range []int64{5, 2} {
		w.Next = next
		s.Tell(lang.Text{EN: "Events is called with Next = %d", ZH: "呼叫Events，Next = %d"}, next)
		events, returned, err := s.Events(*w)
		expect(s, ruleEnded, labelError, model.ErrCompacted, err)
		expect(s, ruleEnded, labelEvents, "none", changes(events))
		expect(s, ruleEnded, "watcher {Request Next}", *w, returned)
	}
}

// An event has a PrevKv only if the watch asks for it, the key existed before the event, and the revision before the
// event has not been compacted. In this store, a was put at revisions 2, 3 and 5. The key b was put at 4, deleted
// at 6, and put again at 7.
func TestAnEventHasThePreviousValue(t *testing.T) {
	s := longer(t)
	// This helper watches a key from the given revision, and checks the PrevKv of each event. Its third argument says
	// whether to ask for PrevKv. It also checks that no event shares memory with the history or with a later event.
	previous := func(key string, from int64, wanted bool, want ...string) {
		t.Helper()
		w := s.watch(key, "", from)
		s.Tell(lang.Text{EN: "PrevKv of the request is %t", ZH: "請求的PrevKv是%t"}, wanted)
		w.Request.PrevKv = wanted
		past := s.Timeline()
		events := s.events(w)
		expect(s, ruleEvents, lang.Text{EN: "number of events", ZH: "事件數"}, len(want), len(events))

		for i, e := range events {
			what := "(" + changes(events[i:i+1]) + ").PrevKv"
			expect(s, rulePrevious, what, want[i], strings.ReplaceAll(show(e.PrevKv), "\x00", "?"))
			s.overwrite(e.Kv, e.PrevKv)
			s.expectHistory(past)
		}
	}

	const oldA, oldB = "a=y (create 2, mod 3, version 2)", "b=x (create 4, mod 4, version 1)"
	previous("a", 2, true, "none", "a=x (create 2, mod 2, version 1)", oldA)
	previous("a", 3, false, "none", "none")
	previous("b", 6, false, "none", "none")

	s = longer(t)
	s.compact(4)
	previous("a", 5, true, oldA)
	previous("b", 4, true, "none", oldB, "none")

	s = longer(t)
	s.compact(5)
	previous("b", 6, true, oldB, "none")

	s = longer(t)
	s.compact(6)
	previous("b", 6, true, "none", "none")

	*s.history() = append(*s.history(), deleted("b", 8))
	s.Tell(lang.Text{EN: "revision 8 is added: delete b", ZH: "再填入revision 8：刪除b"})
	previous("b", 8, true, "b= (create 7, mod 7, version 1) lease 9")
}
