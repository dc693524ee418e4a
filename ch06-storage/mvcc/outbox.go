package mvcc

import (
	"bytes"
	"slices"
	"sync"
)

const (
	// outboxBytes limits the size of the responses waiting in one stream's outbox. A list of events
	// that consecutive responses share is counted only once.
	outboxBytes = 4 << 20

	// responseBytes is the fixed cost of each response. It counts toward outboxBytes in addition to
	// the size of the response's events.
	responseBytes = 48

	// smallOutbox is the largest capacity, in responses, at which an outbox always reuses its slice.
	// A larger slice is released when it is mostly unused.
	smallOutbox = 256
)

// An outbox holds the responses that the reader of a watch stream, called the receiver, has not taken
// yet. When the outbox is full, it refuses a response instead of blocking, so a slow receiver cannot
// slow down the writer.
//
// Invariants:
//  1. Responses are taken in the order in which they were added.
//  2. The outbox holds at most limit bytes, with two exceptions. An empty outbox accepts a response of
//     any size, because the events of a transaction cannot be split. And a response with the same events
//     as the newest one is always accepted, and shares their list. No watcher gets the same events twice,
//     so this exception adds at most responseBytes per watcher.
//  3. If a response has been refused, or a watcher's final response is waiting, the next call to
//     [outbox.take] reports needsFollowUp.
//  4. If responses are waiting and the outbox is not locked, the ready channel has been signaled.
type outbox struct {
	limit int
	ready chan struct{} // has a capacity of 1

	mu            sync.Mutex // guards the following fields
	waiting       []WatchResponse
	taken         []WatchResponse // the result of the last call to take; the receiver may still be using it
	bytes         int             // size of the waiting responses, as counted against limit
	events        int             // number of events in the waiting responses
	counted       int             // how many of those events the pendingEvents metric includes
	newest        []Event         // the list of events whose size was last added to bytes
	needsFollowUp bool            // see invariant 3
	closed        bool
}

func newOutbox(limit int) *outbox {
	return &outbox{limit: limit, ready: make(chan struct{}, 1)}
}

// hold locks the outbox until [outbox.release] is called. All the responses that are added in between
// reach the stream's receiver together, and the receiver is signaled only once.
func (o *outbox) hold() { o.mu.Lock() }

// release signals the receiver if responses are waiting, and unlocks the outbox.
func (o *outbox) release() {
	if len(o.waiting) > 0 && !o.closed {
		select {
		case o.ready <- struct{}{}:
		default: // already signaled
		}
	}
	o.count()
	o.mu.Unlock()
}

// count brings the pendingEvents metric up to date.
func (o *outbox) count() {
	pendingEvents.Add(int64(o.events - o.counted))
	o.counted = o.events
}

// add adds r to the outbox, or returns false if r does not fit. The caller must have locked
// the outbox with [outbox.hold].
func (o *outbox) add(r WatchResponse) bool {
	cost := responseBytes
	isShared := isSameList(o.newest, r.Events)
	if isShared {
		// Refusing r would save almost no memory, and its events would have to be read again.
		r.Events = o.newest
	} else {
		cost += bytesOf(r.Events)
	}
	if !isShared && len(o.waiting) > 0 && o.bytes+cost > o.limit {
		o.needsFollowUp = true
		return false
	}

	if len(r.Events) > 0 {
		o.newest = r.Events
	}
	o.needsFollowUp = o.needsFollowUp || r.CompactRevision != 0
	o.bytes += cost
	o.events += len(r.Events)
	o.waiting = append(o.waiting, r)
	return true
}

// isSameList reports whether a and b hold the same events, and are not empty. It compares the contents,
// because each watcher that is catching up has a list of its own.
func isSameList(a, b []Event) bool {
	return len(a) > 0 && slices.EqualFunc(a, b, func(x, y Event) bool { return bytes.Equal(x, y) })
}

func bytesOf(events []Event) (n int) {
	for _, e := range events {
		n += len(e)
	}
	return n
}

// take empties the outbox and returns its responses. It also reports whether the stream has to follow
// up, either by resuming watchers whose responses did not fit, or by removing a watcher whose final
// response was taken.
func (o *outbox) take() (responses []WatchResponse, needsFollowUp bool) {
	o.mu.Lock()
	defer o.mu.Unlock()

	// Reuse the slice from the previous call, unless a burst has left it much larger than needed.
	clear(o.taken)
	free := o.taken[:0]
	if cap(free) > smallOutbox && len(o.waiting) < cap(free)/4 {
		free = nil
	}
	o.taken, o.waiting = o.waiting, free
	eventsTotal.Add(int64(o.events))

	needsFollowUp = o.needsFollowUp
	o.needsFollowUp = false
	o.bytes, o.events = 0, 0
	o.newest = nil
	o.count()

	if len(o.taken) == 0 {
		return nil, needsFollowUp
	}
	return o.taken, needsFollowUp
}

// drop removes all waiting responses with the given ID, and returns how many there were.
func (o *outbox) drop(id WatchID) (dropped int) {
	o.mu.Lock()
	defer o.mu.Unlock()

	kept := o.waiting[:0]
	for _, r := range o.waiting {
		if r.WatchID != id {
			kept = append(kept, r)
			continue
		}
		o.events -= len(r.Events)
	}
	dropped = len(o.waiting) - len(kept)
	clear(o.waiting[len(kept):])
	o.waiting, o.newest = kept, nil
	o.count()
	return dropped
}

func (o *outbox) close() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.closed = true
	o.waiting, o.newest = nil, nil
	o.events, o.bytes = 0, 0
	o.count()
	close(o.ready)
}
