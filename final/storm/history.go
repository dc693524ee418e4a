package storm

import (
	"fmt"
	"sync"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
)

// An operation is one request that a client has sent.
type operation struct {
	client  int
	member  string
	request any

	// response is nil if the request failed or timed out. The outcome is then unknown. The request may
	// have been executed, may still be executed later, or may never be.
	response any

	// call and end are the times at which the request was sent and at which it returned, measured from
	// the start of the storm.
	call, end time.Duration
}

// A change holds the events of one revision. The storm watches all keys at every member, and takes the
// events from whichever of those watches reports the revision first.
type change struct {
	events []*mvccpb.Event
	seen   time.Duration
}

// A watch holds the request that created one watch, and all the responses to that request.
type watch struct {
	member    string
	request   *pb.WatchCreateRequest
	responses []*pb.WatchResponse
}

// recorded holds everything that was recorded in one round.
type recorded struct {
	operations []*operation
	changes    []change // one for each revision since the previous round, in order
	watches    []*watch
	violations []Violation // the violations that were detected during the round, before the checker ran
	compacted  int64       // the highest revision at which a compaction has been requested, in any round
}

// A history records the requests, events and violations of the storm's current round. It is safe for
// concurrent use.
type history struct {
	began time.Time

	mu sync.Mutex
	recorded
	head    int64            // the revision of the last change
	watched map[string]int64 // for each member, the last revision that its watch of all keys has reported
}

func newHistory() *history { return &history{began: time.Now(), head: 1, watched: map[string]int64{}} }

// now returns the time since the start of the storm.
func (h *history) now() time.Duration { return time.Since(h.began) }

// locked calls f with h.mu held.
func (h *history) locked(f func()) {
	h.mu.Lock()
	defer h.mu.Unlock()
	f()
}

// endRound returns the record of the current round, and starts a new one.
func (h *history) endRound() recorded {
	h.mu.Lock()
	defer h.mu.Unlock()
	round := h.recorded
	h.recorded = recorded{compacted: round.compacted}
	return round
}

// report records a violation.
func (h *history) report(v Violation) {
	h.locked(func() { h.violations = append(h.violations, v) })
}

// revisions returns the highest revision at which a compaction has been requested, and the revision of the
// last recorded change.
func (h *history) revisions() (compacted, head int64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.compacted, h.head
}

// addEvents records the events of one response from a member's watch of all keys. Every member sends the
// events of every revision, but only the first copy to arrive is added to h.changes. The checker later
// compares the other copies with the model, like the responses of any other watch.
func (h *history) addEvents(member string, events []*mvccpb.Event) {
	h.mu.Lock()
	defer h.mu.Unlock()

	known := h.head
	for _, e := range events {
		revision := e.Kv.GetModRevision()
		h.watched[member] = revision

		if revision == h.head+1 {
			h.head = revision
			h.changes = append(h.changes, change{seen: h.now()})
		}
		if revision > known && revision == h.head {
			last := &h.changes[len(h.changes)-1]
			last.events = append(last.events, e)
		}
	}
}

// checkWatched returns an error unless the member's watch of all keys has reached the given revision, and
// the history holds the events of every revision up to that one.
func (h *history) checkWatched(member string, revision int64) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	switch {
	case h.watched[member] < revision:
		return fmt.Errorf("the watch of all keys is stuck at revision %d of %d", h.watched[member], revision)
	case h.head < revision:
		return permanent{fmt.Errorf("no watch of all keys has reported revision %d", h.head+1)}
	}
	return nil
}

// revisionOf returns the revision in a response's header, or 0 if there is no header.
func revisionOf(response any) int64 {
	if r, ok := response.(interface{ GetHeader() *pb.ResponseHeader }); ok {
		return r.GetHeader().GetRevision()
	}
	return 0
}
