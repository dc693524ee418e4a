package mvcc

import (
	"bytes"
	"fmt"

	"insideetcd/ch06-storage/interval"
)

// A watchState determines how a watcher gets its next events. The transitions are:
//
//	Watch: start now or later              Watch: start in the past
//	           │                                       │
//	     ┌─────▼────┐      has seen everything   ┌─────▼────┐
//	     │  synced  │◀───────────────────────────│ unsynced │
//	     └─────┬────┘                            └──▲────┬──┘
//	its stream │              the receiver has taken│    │ its stream
//	is full    │  ┌────────┐  what was there        │    │ is full
//	           └─▶│ victim ├────────────────────────┘    │
//	              └────▲───┘                             │
//	                   └─────────────────────────────────┘
type watchState uint8

const (
	// A watcher in state gone has been canceled, either by its client or by a compaction.
	gone watchState = iota

	// A synced watcher is up to date, and is sent its events as each transaction ends.
	synced

	// An unsynced watcher needs past events, which the sync loop reads from the backend.
	unsynced

	// A victim is a watcher whose stream was full. It buffers no events and remembers only the next
	// revision that it needs, so it costs nothing while it waits for the receiver.
	victim
)

// A watcher watches one interval of keys on behalf of one stream. Its mutable fields are guarded by
// WatchableStore.mu. The exception is the batch field, which the sync loop owns while the watcher is
// unsynced. See [watchState] for the states.
//
// Invariants:
//  1. The watcher has been sent all of its events before minRev, once each and in order, and none
//     from minRev on. To keep commits cheap, minRev is not updated while the watcher is synced. The
//     effective minRev of a synced watcher is at least the hub's revision plus one.
//  2. minRev never decreases, and is never below the start revision that the client requested
//     (regressions W2, W3).
//  3. An event is put on the stream only after all of the watcher's earlier events. As long as any
//     earlier event is missing, the watcher is unsynced or a victim.
type watcher struct {
	id       WatchID
	seq      uint64 // numbers all watchers in the order of their creation
	stream   *watchStream
	iv       interval.Interval
	prevKV   bool
	noPut    bool
	noDelete bool

	state  watchState
	minRev int64      // the next revision that the watcher needs (invariant 1)
	batch  eventBatch // events collected for its next response
	slot   int        // its index in its watcherSet, or in its stream's victims
}

// wants reports whether the watcher should get an event at revision rev. The caller has already
// checked that the key is in the watcher's interval.
func (w *watcher) wants(rev int64, isDelete bool) bool {
	if isDelete {
		return rev >= w.minRev && !w.noDelete
	}
	return rev >= w.minRev && !w.noPut
}

// moveTo records that the watcher has been sent everything before minRev. The caller must call
// [watchHub.detach] first, because the hub keeps the watchers that are catching up sorted by minRev.
func (w *watcher) moveTo(minRev int64) {
	if minRev < w.minRev {
		panic(fmt.Sprintf("mvcc: watcher %d would fall back from revision %d to %d (invariant 2)",
			w.id, w.minRev, minRev))
	}
	w.minRev = minRev
}

// An eventBatch collects the events for one response. As long as the events are adjacent in the
// transaction's list of events, the batch stores only their index range, so that watchers can share
// that list.
type eventBatch struct {
	from, to int
	copied   []Event // used instead of the range if the events are not adjacent
}

// add adds list[i] to the batch, where list holds all events of the transaction.
func (b *eventBatch) add(i int, list []Event) {
	switch {
	case b.copied != nil:
		b.copied = append(b.copied, list[i])
	case b.to == 0:
		b.from, b.to = i, i+1
	case b.to == i:
		b.to++
	default:
		b.copied = append(append([]Event(nil), list[b.from:b.to]...), list[i])
	}
}

// isEmpty reports whether the batch has no events.
func (b *eventBatch) isEmpty() bool { return b.to == 0 && b.copied == nil }

// take returns the batch's events and empties the batch. The list argument must be the one that was
// passed to [eventBatch.add], if any.
func (b *eventBatch) take(list []Event) []Event {
	events := b.copied
	if events == nil {
		events = list[b.from:b.to:b.to]
	}
	*b = eventBatch{}
	return events
}

// cloneInterval returns a copy of iv that shares no memory with it.
func cloneInterval(iv interval.Interval) interval.Interval {
	if iv.IsPoint() {
		return interval.Point(bytes.Clone(iv.Begin()))
	}
	if end, isBounded := iv.End(); isBounded {
		return interval.New(bytes.Clone(iv.Begin()), bytes.Clone(end))
	}
	return interval.New(bytes.Clone(iv.Begin()), []byte{0})
}
