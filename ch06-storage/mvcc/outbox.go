package mvcc

import "sync"

const (
	// outboxBytes is the limit for the responses that one stream keeps for its receiver. Events
	// that watchers share are counted once.
	outboxBytes = 4 << 20
	// responseBytes is the size of a response without its events.
	responseBytes = 48
	// smallOutbox is the number of responses for which unused memory is kept.
	smallOutbox = 256
)

// outbox has the responses of a stream that its receiver has not taken yet. It never blocks: a
// response that does not fit is refused. So a slow receiver puts no backpressure on the writer.
//
// Invariants:
//  1. Responses are taken in the order in which they were added.
//  2. It has at most limit bytes, or one response: a single one is always accepted, however
//     large, because a transaction is not divided.
//  3. After a refusal, and if it has the end of a watcher, the next take returns hasNews.
//  4. If it has responses and is not held, ready has been signalled.
//  5. Events that are added to an earlier response of their watcher come before everything that
//     was added after that response. But they never overtake a response without events, because
//     it says something about a revision.
type outbox struct {
	limit int
	ready chan struct{} // capacity 1

	mu            sync.Mutex // guards the following fields
	waiting       []WatchResponse
	taken         []WatchResponse // the result of the last take, which the receiver may still be using
	bytes         int             // size charged for the waiting responses
	events        int             // number of events in them
	counted       int             // how many of those the pendingEvents metric includes
	newest        []Event         // the list of events that was last charged to bytes
	needsFollowUp bool            // see invariant 3
	closed        bool

	round    uint64 // changes when slots in waiting change their meaning
	joinFrom int    // events are added only to responses in this slot or later
	joiner   joiner
}

func newOutbox(limit int) *outbox {
	return &outbox{limit: limit, ready: make(chan struct{}, 1), round: 1}
}

// hold locks the outbox until release, so that everything added in between is taken together and
// signalled once.
func (o *outbox) hold() { o.mu.Lock() }

func (o *outbox) release() {
	if len(o.waiting) > 0 && !o.closed {
		select {
		case o.ready <- struct{}{}:
		default: // already signalled
		}
	}
	o.count()
	o.mu.Unlock()
}

// count updates the gauge.
func (o *outbox) count() {
	pendingEvents.Add(int64(o.events - o.counted))
	o.counted = o.events
}

// add returns false if the response does not fit. The caller holds the outbox. last, for a
// response with events, is the slot of the newest events of the same watcher.
func (o *outbox) add(r WatchResponse, last *outboxSlot) bool {
	cost := 0
	if len(r.Events) > 0 && !isSameList(o.newest, r.Events) {
		cost = bytesOf(r.Events)
	}
	joined, isJoined := o.join(r, last)
	if !isJoined {
		cost += responseBytes
	}
	if len(o.waiting) > 0 && o.bytes+cost > o.limit {
		o.needsFollowUp = true
		return false
	}
	if len(r.Events) > 0 {
		o.newest = r.Events
	}
	o.needsFollowUp = o.needsFollowUp || r.CompactRevision != 0
	o.bytes += cost
	o.events += len(r.Events)
	if isJoined {
		o.waiting[last.at].Events = joined
		o.waiting[last.at].Revision = r.Revision
		return true
	}
	o.waiting = append(o.waiting, r)
	if len(r.Events) == 0 {
		o.joinFrom = len(o.waiting)
	} else {
		*last = outboxSlot{round: o.round, at: len(o.waiting) - 1}
	}
	return true
}

// join returns the events that wait for the watcher together with those of r, if they can be one
// response.
func (o *outbox) join(r WatchResponse, last *outboxSlot) (joined []Event, ok bool) {
	if len(r.Events) == 0 || last.round != o.round || last.at < o.joinFrom || last.at >= len(o.waiting) {
		return nil, false
	}
	return o.joiner.join(o.waiting[last.at].Events, r.Events)
}

// take empties the outbox. hasNews says that a response was refused, or that the end of a watcher
// is among the responses.
func (o *outbox) take() (responses []WatchResponse, needsFollowUp bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	clear(o.taken) // release the events
	free := o.taken[:0]
	if cap(free) > smallOutbox && len(o.waiting) < cap(free)/4 {
		free = nil // a burst is over
	}
	o.taken, o.waiting = o.waiting, free
	eventsTotal.Add(int64(o.events))
	needsFollowUp = o.needsFollowUp
	o.needsFollowUp = false
	o.bytes, o.events = 0, 0
	o.newest = nil
	o.round++
	o.joinFrom = 0
	o.joiner = joiner{}
	o.count()
	if len(o.taken) == 0 {
		return nil, needsFollowUp
	}
	return o.taken, needsFollowUp
}

// drop removes the responses that have this ID, and returns their number.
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
	o.waiting = kept
	o.round++ // the remaining responses have other slots now
	o.joinFrom = 0
	o.count()
	return dropped
}

func (o *outbox) close() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.closed = true
	o.waiting, o.newest = nil, nil
	o.events, o.bytes = 0, 0
	o.joiner = joiner{}
	o.count()
	close(o.ready)
}
