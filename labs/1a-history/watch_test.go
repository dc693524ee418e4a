package history

import (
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
	expect(s, ruleEvents, labelEvents, "4 PUT c, 4 PUT b, 6 DELETE b", changes(s.events(s.watch("b", "z", 1))))

	w := s.watch("b", "", 1)
	s.Tell(lang.Text{EN: "the watch has the filter NOPUT", ZH: "這個watch帶有過濾條件NOPUT，即不接收put事件"})
	w.Request.Filters = []pb.WatchCreateRequest_FilterType{pb.WatchCreateRequest_NOPUT}
	expect(s, ruleEvents, labelEvents, "6 DELETE b", changes(s.events(w)))
}

// The store is at revision 6, so after a call to Events, a watcher needs revision 7 next. A watcher that starts
// in the future keeps its start revision.
func TestAWatcherAdvances(t *testing.T) {
	for _, c := range []struct{ from, next int64 }{{2, 7}, {6, 7}, {7, 7}, {9, 9}} {
		s := example(t)
		w := s.watch("a", "", c.from)
		s.events(w)
		expect(s, ruleNext, "Next", c.next, w.Next)
	}
}

// A watch may start at the compact revision, which is 6 here and deleted b. A watch that starts at 5 gets an error
// and does not advance.
func TestACompactionEndsAWatchThatIsBehind(t *testing.T) {
	s := example(t)
	s.compact(6)
	expect(s, ruleEnded, labelEvents, "6 DELETE b", changes(s.events(s.watch("a", "z", 6))))

	events, w, err := s.Events(*s.watch("a", "z", 5))
	expect(s, ruleEnded, labelError, model.ErrCompacted, err)
	expect(s, ruleEnded, labelEvents, "none", changes(events))
	expect(s, ruleEnded, "Next", 5, w.Next)
}

// An event has a PrevKv only if the watch asks for it, the key existed before the event, and the revision before the
// event has not been compacted. In the example store, a was put at revisions 2, 3 and 5, and b was put at 4 and
// deleted at 6.
func TestAnEventHasThePreviousValue(t *testing.T) {
	s := example(t)
	// This helper watches a key from the given revision, and returns the PrevKv of the first event. Its last
	// argument says whether to ask for PrevKv. It also checks that the event shares no memory with the history.
	previous := func(key string, from int64, wanted bool) string {
		t.Helper()
		w := s.watch(key, "", from)
		s.Tell(lang.Text{EN: "PrevKv of the request is %t", ZH: "請求的PrevKv是%t"}, wanted)
		w.Request.PrevKv = wanted
		events := s.events(w)
		expect(s, ruleEvents, lang.Text{EN: "there are events", ZH: "是否有事件"}, true, len(events) > 0)

		text, past := show(events[0].PrevKv), s.Timeline()
		s.Tell(lang.Text{EN: "the client overwrites the bytes of the first event", ZH: "客戶端改寫了第一個事件中的位元組"})
		clear(events[0].Kv.Value)
		clear(events[0].PrevKv.GetValue())
		s.expectHistory(past)
		return text
	}

	what := lang.Text{EN: "PrevKv of the first event", ZH: "第一個事件的PrevKv"}
	expect(s, rulePrevious, what, "none", previous("a", 3, false))
	expect(s, rulePrevious, what, "none", previous("a", 2, true))
	expect(s, rulePrevious, what, "a=x (create 2, mod 2, version 1)", previous("a", 3, true))

	s.compact(5)
	expect(s, rulePrevious, what, "none", previous("a", 5, true))
	expect(s, rulePrevious, what, "b=x (create 4, mod 4, version 1)", previous("b", 6, true))
}
