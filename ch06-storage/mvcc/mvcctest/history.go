package mvcctest

import (
	"fmt"
	"sort"

	"insideetcd/ch01-intro/api/mvccpb"
)

// A History records every change that was made to a store, in order.
//
// Invariants:
//  1. The events are sorted by mod revision, and within a transaction by the order of the changes.
//  2. Each event's PrevKv is the key-value from before its transaction, even if a real watch would
//     not receive that value.
type History struct {
	events    []*mvccpb.Event
	live      map[string]*mvccpb.KeyValue // the keys that exist after the last event
	compacted int64                       // revision of the latest compaction
}

// NewHistory returns an empty history.
func NewHistory() *History { return &History{live: map[string]*mvccpb.KeyValue{}} }

// Add appends the events of one transaction. They must all have the same mod revision, which must be
// greater than that of all earlier events. Add ignores the PrevKv fields of its arguments, and works
// out the previous values itself.
func (h *History) Add(events ...*mvccpb.Event) error {
	if len(events) == 0 {
		return nil
	}
	rev := events[0].GetKv().GetModRevision()
	if rev <= h.Rev() {
		return fmt.Errorf("mvcctest: revision %d is added after revision %d", rev, h.Rev())
	}

	before := len(h.events)
	for _, e := range events {
		if e.GetKv().GetModRevision() != rev {
			return fmt.Errorf("mvcctest: one transaction has the revisions %d and %d", rev, e.GetKv().GetModRevision())
		}
		known := &mvccpb.Event{Type: e.Type, Kv: e.Kv}
		if !isCreate(e) {
			known.PrevKv = h.live[string(e.Kv.Key)]
		}
		h.events = append(h.events, known)
	}

	for _, e := range h.events[before:] {
		if e.Type == mvccpb.Event_DELETE {
			delete(h.live, string(e.Kv.Key))
		} else {
			h.live[string(e.Kv.Key)] = e.Kv
		}
	}
	return nil
}

// HistoryOf builds a history from a complete list of events, such as a watch on all keys would
// receive.
func HistoryOf(events []*mvccpb.Event) (*History, error) {
	h := NewHistory()
	for len(events) > 0 {
		n := sort.Search(len(events), func(i int) bool {
			return events[i].GetKv().GetModRevision() > events[0].GetKv().GetModRevision()
		})
		if err := h.Add(events[:n]...); err != nil {
			return nil, err
		}
		events = events[n:]
	}
	return h, nil
}

// Compacted records a compaction at rev. From then on, Check allows a watch that needs an earlier
// revision to be canceled, and a prev_kv from an earlier revision to be missing.
func (h *History) Compacted(rev int64) { h.compacted = max(h.compacted, rev) }

// Rev returns the revision of the newest change, or 1 if there is none.
func (h *History) Rev() int64 {
	if len(h.events) == 0 {
		return 1
	}
	return h.events[len(h.events)-1].Kv.ModRevision
}

// at returns the range of positions in h.events, [from, to), that holds the events at revision rev.
func (h *History) at(rev int64) (from, to int) {
	from = sort.Search(len(h.events), func(i int) bool { return h.events[i].Kv.ModRevision >= rev })
	to = from
	for to < len(h.events) && h.events[to].Kv.ModRevision == rev {
		to++
	}
	return from, to
}

// isCreate reports whether e creates its key. Such a put has no prev_kv, even if the key existed
// until the same transaction deleted it.
func isCreate(e *mvccpb.Event) bool {
	return e.Type == mvccpb.Event_PUT && e.Kv.CreateRevision == e.Kv.ModRevision
}
