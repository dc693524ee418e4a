package mvcctest

import (
	"fmt"
	"sort"

	"insideetcd/ch01-intro/api/mvccpb"
)

// History has all changes in their order.
//
// Invariants:
//  1. events are ordered by mod revision, those of a transaction as it made them.
//  2. The PrevKv of each is the key-value before its transaction, even if a watch may not get it.
type History struct {
	events    []*mvccpb.Event
	live      map[string]*mvccpb.KeyValue // now
	compacted int64
}

// NewHistory returns an empty history.
func NewHistory() *History { return &History{live: map[string]*mvccpb.KeyValue{}} }

// Add appends the events of one transaction. They have the same mod revision, which is above all
// earlier ones. Their previous key-values are not used but computed.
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

// HistoryOf returns the history of all events of all keys, in the order in which a watch of all
// keys gets them.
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

// Compacted records a compaction at rev. Events before the newest compaction may be missing: a
// watch that needs them may be ended, and a prev_kv may be left out.
func (h *History) Compacted(rev int64) { h.compacted = max(h.compacted, rev) }

// Rev is the revision of the newest change; 1 if there is none.
func (h *History) Rev() int64 {
	if len(h.events) == 0 {
		return 1
	}
	return h.events[len(h.events)-1].Kv.ModRevision
}

// at returns the range of the events of a revision.
func (h *History) at(rev int64) (from, to int) {
	from = sort.Search(len(h.events), func(i int) bool { return h.events[i].Kv.ModRevision >= rev })
	to = from
	for to < len(h.events) && h.events[to].Kv.ModRevision == rev {
		to++
	}
	return from, to
}

// isCreate reports whether e creates its key. Such a put has no prev_kv, even if the transaction
// deleted the key before.
func isCreate(e *mvccpb.Event) bool {
	return e.Type == mvccpb.Event_PUT && e.Kv.CreateRevision == e.Kv.ModRevision
}
