package mvcctest

import (
	"fmt"
	"testing"

	"insideetcd/ch01-intro/api/mvccpb"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

func put(key, value string, created, rev, version int64) *mvccpb.Event {
	return &mvccpb.Event{Kv: &mvccpb.KeyValue{
		Key: []byte(key), Value: []byte(value), CreateRevision: created, ModRevision: rev, Version: version,
	}}
}

func del(key string, rev int64) *mvccpb.Event {
	return &mvccpb.Event{Type: mvccpb.Event_DELETE, Kv: &mvccpb.KeyValue{Key: []byte(key), ModRevision: rev}}
}

func withPrev(e, prev *mvccpb.Event) *mvccpb.Event {
	return &mvccpb.Event{Type: e.Type, Kv: e.Kv, PrevKv: prev.Kv}
}

// All examples use this history:
//
//	2: put a=1, put b=1    3: put a=2    4: delete a, put c=1    5: put b=2
var (
	a2, b2 = put("a", "1", 2, 2, 1), put("b", "1", 2, 2, 1)
	a3     = put("a", "2", 2, 3, 2)
	a4, c4 = del("a", 4), put("c", "1", 4, 4, 1)
	b5     = put("b", "2", 2, 5, 2)
)

func history(t *testing.T) *History {
	h, err := HistoryOf([]*mvccpb.Event{a2, b2, a3, a4, c4, b5})
	require.NoError(t, err)
	return h
}

func events(rev int64, list ...*mvccpb.Event) Response { return Response{Revision: rev, Events: list} }
func progress(rev int64) Response                      { return Response{Revision: rev} }

var everything = Watch{Key: []byte{0}, RangeEnd: []byte{0}, StartRev: 2}

// Check must find no violation in any of these streams.
//
// The history is a2 b2 a3 a4 c4 b5, where a3 stands for the change of key a at revision 3, and a4 is the only
// deletion. events(3, a3) is a response at revision 3 that carries a3. Watch.Through is the revision up to which
// all events must have arrived.
func TestGoodStreams(t *testing.T) {
	from := func(rev int64) Watch {
		w := everything
		w.StartRev = rev
		return w
	}
	for _, c := range []struct {
		name   string
		watch  Watch
		stream []Response
	}{
		{"one transaction per response", everything,
			[]Response{events(2, a2, b2), events(3, a3), events(4, a4, c4), events(5, b5)}},
		{"all in one", everything, []Response{events(5, a2, b2, a3, a4, c4, b5)}},
		{"progress in between and for all watches", everything, []Response{
			progress(1), events(3, a2, b2, a3), progress(3),
			{WatchID: AllWatches, Revision: 3}, events(5, a4, c4, b5), progress(5),
		}},
		{"nothing yet", everything, nil},
		{"resumed", from(4), []Response{progress(3), events(4, a4, c4)}},
		{"from the future", from(9), []Response{}},
		{"one key", Watch{Key: []byte("b"), StartRev: 2, Through: 5}, []Response{events(5, b2, b5)}},
		{"a range", Watch{Key: []byte("b"), RangeEnd: []byte("d"), StartRev: 2, Through: 5},
			[]Response{events(2, b2), events(4, c4), events(5, b5)}},
		{"without puts", Watch{Key: []byte("a"), NoPut: true, StartRev: 2, Through: 5}, []Response{events(4, a4)}},
		{"without deletions", Watch{Key: []byte("a"), NoDelete: true, StartRev: 2, Through: 5},
			[]Response{events(2, a2), events(3, a3), progress(5)}},
		{"with prev_kv", Watch{Key: []byte("a"), PrevKV: true, StartRev: 2, Through: 5},
			[]Response{events(2, a2), events(3, withPrev(a3, a2)), events(4, withPrev(a4, a3))}},
		{"responses for another watch are ignored", everything,
			[]Response{{WatchID: 7, Revision: 1, Events: []*mvccpb.Event{b5, a2}}}},
	} {
		require.Empty(t, Check(history(t), c.watch, c.stream), c.name)
	}
}

// After a compaction at revision 4, a watch that needs earlier events may end without them, and an event at 4
// may lack its prev_kv. An event at 5 must still have its prev_kv.
//
// The history is a2 b2 a3 a4 c4 b5, where a3 stands for the change of key a at revision 3, and a4 is the only
// deletion. Watch.Through is the revision up to which all events must have arrived. The watch named everything
// covers all keys from revision 2.
func TestCompactionExcusesMissingEvents(t *testing.T) {
	h := history(t)
	h.Compacted(4)
	ended := Response{CompactRevision: 4, Revision: 5}
	require.Empty(t, Check(h, Watch{Key: []byte("a"), StartRev: 2, Through: 5}, []Response{ended}))
	require.Empty(t, Check(h, everything, []Response{events(2, a2, b2), ended}))
	require.Empty(t, Check(h, Watch{Key: []byte("a"), PrevKV: true, StartRev: 4, Through: 5}, []Response{events(4, a4)}), "what was before 4 is compacted")
	forAll := Response{WatchID: AllWatches, Revision: 5}
	require.Empty(t, Check(h, everything, []Response{events(2, a2, b2), ended, forAll}),
		"progress for all watches does not apply to one that has ended")

	prevB := Watch{Key: []byte("b"), PrevKV: true, StartRev: 5, Through: 5}
	require.Empty(t, Check(h, prevB, []Response{events(5, withPrev(b5, b2))}))
	violations := Check(h, prevB, []Response{events(5, b5)})
	require.Len(t, violations, 1, "the value at revision 4 is not compacted, so prev_kv is required")
	require.Equal(t, Faithful, violations[0].Guarantee)
}

// Each stream breaks one guarantee. Check must report that guarantee and no other.
//
// The history is a2 b2 a3 a4 c4 b5, where a3 stands for the change of key a at revision 3, and a4 is the only
// deletion. events(3, a3) is a response at revision 3 that carries a3. Watch.Through is the revision up to which
// all events must have arrived.
func TestEachGuaranteeCanBeBroken(t *testing.T) {
	keyA := Watch{Key: []byte("a"), StartRev: 2}
	keyZ := Watch{Key: []byte("z"), StartRev: 2} // This key has no events.
	prevA := Watch{Key: []byte("a"), StartRev: 2, PrevKV: true}
	other := put("a", "other", 2, 3, 2)
	for _, c := range []struct {
		guarantee Guarantee
		name      string
		watch     Watch
		stream    []Response
	}{
		{Ordered, "revisions go back", everything, []Response{events(5, a2, b2, a3, b5), events(5, a4, c4)}},
		{Ordered, "changes of a transaction are exchanged", everything, []Response{events(2, b2, a2)}},
		{Ordered, "a response is older than its event", everything, []Response{events(2, a2, b2, a3)}},
		{Ordered, "progress goes back", everything, []Response{events(3, a2, b2, a3), progress(2)}},
		{Ordered, "progress goes back behind progress", keyZ, []Response{progress(5), progress(3)}},
		{Ordered, "more after the end", keyA, []Response{{CompactRevision: 4}, events(4, a4)}},
		{Unique, "the same again", everything, []Response{events(2, a2, b2), events(2, a2, b2)}},
		{Unique, "twice in one response", keyA, []Response{events(3, a2, a3, a3)}},
		{Reliable, "a gap", everything, []Response{events(2, a2, b2), events(4, a4, c4)}},
		{Reliable, "half a transaction", everything, []Response{events(2, a2), events(3, a3)}},
		{Reliable, "the end is missing although there was time", Watch{Key: []byte("a"), StartRev: 2, Through: 4},
			[]Response{events(3, a2, a3)}},
		{Reliable, "silence", Watch{Key: []byte("a"), StartRev: 2, Through: 4}, nil},
		{Atomic, "a transaction in two responses", everything, []Response{events(2, a2), events(2, b2)}},
		{Resumable, "the beginning is missing", everything, []Response{events(3, a3)}},
		{Resumable, "begins too early", Watch{Key: []byte("a"), StartRev: 3}, []Response{events(3, a2, a3)}},
		{Resumable, "ended although what it needs is there", keyA, []Response{events(3, a2, a3), {CompactRevision: 4}}},
		{Resumable, "ended although progress was behind the compaction", keyZ,
			[]Response{progress(4), {CompactRevision: 4}}},
		{Resumable, "ended by a later compaction than there was", keyA, []Response{{CompactRevision: 5}}},
		{Resumable, "ended by a compaction that never was", keyA, []Response{{CompactRevision: 5}}},
		{Bookmarkable, "progress before the events", keyA, []Response{events(2, a2), progress(4), events(4, a3, a4)}},
		{Bookmarkable, "progress for the stream skips an event", keyA,
			[]Response{events(2, a2), {WatchID: AllWatches, Revision: 3}}},
		{Bookmarkable, "events after progress", keyA, []Response{progress(3), events(3, a2, a3)}},
		{Bookmarkable, "a piece of history has the newest revision", keyA, []Response{events(4, a2), events(4, a3, a4)}},
		{Faithful, "another value", keyA, []Response{events(3, a2, other)}},
		{Faithful, "it never happened", keyA, []Response{events(3, a2, del("a", 3))}},
		{Faithful, "another key", keyA, []Response{events(2, a2, b2)}},
		{Faithful, "a filter was overlooked", Watch{Key: []byte("a"), StartRev: 2, NoDelete: true},
			[]Response{events(4, a2, a3, a4)}},
		{Faithful, "prev_kv that was not requested", keyA, []Response{events(3, a2, withPrev(a3, a2))}},
		{Faithful, "no prev_kv", prevA, []Response{events(3, a2, a3)}},
		{Faithful, "prev_kv of a created key", prevA, []Response{events(2, withPrev(a2, b2))}},
		{Faithful, "prev_kv of another time", prevA, []Response{events(4, a2, withPrev(a3, a2), withPrev(a4, a2))}},
	} {
		h := history(t)

		// These cases use a history that has been compacted at revision 4.
		if c.name == "more after the end" ||
			c.guarantee == Resumable && c.name != "ended by a compaction that never was" {
			h.Compacted(4)
		}
		violations := Check(h, c.watch, c.stream)
		require.NotEmpty(t, violations, "%s: %s", c.guarantee, c.name)
		for _, v := range violations {
			require.Equal(t, c.guarantee, v.Guarantee, "%s: %v", c.name, v)
		}
	}
}

// The stream reports progress to revision 3 before it has sent a3, the event at that revision. Check reports
// this twice: at the progress response (index 1), and again when the event arrives (index 2).
func TestPrematureProgressIsReportedTwice(t *testing.T) {
	stream := []Response{events(2, a2), progress(3), events(3, a3)}
	violations := Check(history(t), Watch{Key: []byte("a"), StartRev: 2}, stream)
	require.Len(t, violations, 2, "%v", violations)
	require.Equal(t, []any{Bookmarkable, 1}, []any{violations[0].Guarantee, violations[0].At})
	require.Equal(t, []any{Bookmarkable, 2}, []any{violations[1].Guarantee, violations[1].At})
}

// An event that creates a key has no prev_kv, even if the same transaction deleted the key first. Here a3 is a
// put at revision 3, and a4 deletes the key at revision 4.
func TestACreatedKeyHasNoPrevKV(t *testing.T) {
	again := put("a", "3", 4, 4, 1) // It is created and modified at revision 4, with version 1.
	h, err := HistoryOf([]*mvccpb.Event{a2, a3, a4, again})
	require.NoError(t, err)
	prevA := Watch{Key: []byte("a"), StartRev: 4, PrevKV: true, Through: 4}
	require.Empty(t, Check(h, prevA, []Response{events(4, withPrev(a4, a3), again)}))
	violations := Check(h, prevA, []Response{events(4, withPrev(a4, a3), withPrev(again, a3))})
	require.Len(t, violations, 1)
	require.Equal(t, Faithful, violations[0].Guarantee)
}

// The stream has the events of revisions 2 and 4, but skips the put of key a at revision 3. The message says
// "response -1" because the missing event is found only at the end.
func TestAViolationExplainsItself(t *testing.T) {
	violations := Check(history(t), everything, []Response{events(2, a2, b2), events(4, a4, c4)})
	require.Equal(t, `watch 0, response -1: not reliable: left out: PUT "a" at 3`, fmt.Sprint(violations[0]))
}

// Each call to Add is one transaction, so its events must share one revision, which must be above all earlier
// ones. A name such as a3 stands for the change of key a at revision 3.
func TestHistoryRejectsOutOfOrderRevisions(t *testing.T) {
	h := NewHistory()
	require.NoError(t, h.Add())
	require.NoError(t, h.Add(a3))
	require.ErrorContains(t, h.Add(a2), "revision 2 is added after revision 3")
	require.ErrorContains(t, h.Add(a4, b5), "revisions 4 and 5")
	_, err := HistoryOf([]*mvccpb.Event{a3, a2, a4})
	require.Error(t, err)
}

// TestADroppedOrDoubledEventIsAlwaysFound sends a random history in responses of random size,
// with one event missing or repeated.
func TestADroppedOrDoubledEventIsAlwaysFound(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		h := NewHistory()
		var transactions [][]*mvccpb.Event
		for rev := range int64(rapid.IntRange(1, 8).Draw(t, "transactions")) {
			rev += 2
			txn := []*mvccpb.Event{}
			for i := range rapid.IntRange(1, 3).Draw(t, "changes") {
				txn = append(txn, put(fmt.Sprint(i), fmt.Sprint(rev), 2, rev, rev-1))
			}
			require.NoError(t, h.Add(txn...))
			transactions = append(transactions, txn)
		}
		w := everything
		w.Through = h.Rev()
		stream := []Response{}
		for len(transactions) > 0 {
			n := rapid.IntRange(1, len(transactions)).Draw(t, "in one response")
			r := Response{}
			for _, txn := range transactions[:n] {
				r.Events = append(r.Events, txn...)
				r.Revision = txn[0].Kv.ModRevision
			}
			stream = append(stream, r)
			if rapid.Bool().Draw(t, "progress") {
				stream = append(stream, progress(r.Revision))
			}
			transactions = transactions[n:]
		}
		require.Empty(t, Check(h, w, stream))
		at := rapid.SampledFrom(stream).Filter(func(r Response) bool { return len(r.Events) > 0 }).Draw(t, "response")
		i := rapid.IntRange(0, len(at.Events)-1).Draw(t, "event")
		spoiled := []Response{}
		doubled := rapid.Bool().Draw(t, "doubled")
		for _, r := range stream {
			if len(r.Events) > 0 && r.Events[0] == at.Events[0] {
				list := append([]*mvccpb.Event{}, r.Events[:i]...)
				if doubled {
					list = append(list, r.Events[i])
				}
				r.Events = append(list, r.Events[i+1-b2i(doubled):]...)
			}
			spoiled = append(spoiled, r)
		}
		require.NotEmpty(t, Check(h, w, spoiled))
	})
}

func b2i(b bool) int {
	if b {
		return 1
	}
	return 0
}
