package storm

import (
	"fmt"
	"sync"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
)

// operation is a request of a client. Without a response it may have been executed, or will be, or never is.
type operation struct {
	client            int
	member            string
	request, response any
	call, end         time.Duration // since the storm began
}

// change is one revision, as the first watch has reported it.
type change struct {
	events []*mvccpb.Event
	seen   time.Duration
}

// watch is all that one watch has received.
type watch struct {
	member    string
	request   *pb.WatchCreateRequest
	responses []*pb.WatchResponse
}

// recorded is one round.
type recorded struct {
	operations []*operation
	changes    []change // without gaps, from the end of the round before
	watches    []*watch
	violations []Violation // that needed no model
	compacted  int64       // the highest compaction that was ever requested
}

// history records the current round. It is safe for concurrent use.
type history struct {
	began time.Time

	mu sync.Mutex
	recorded
	head     int64            // the revision of the last change
	followed map[string]int64 // up to which each member has reported all changes
}

func newHistory() *history { return &history{began: time.Now(), head: 1, followed: map[string]int64{}} }

func (h *history) now() time.Duration { return time.Since(h.began) }

func (h *history) with(f func()) {
	h.mu.Lock()
	defer h.mu.Unlock()
	f()
}

// take ends the round.
func (h *history) take() (round recorded) {
	h.with(func() { round, h.recorded = h.recorded, recorded{compacted: h.compacted} })
	return round
}

func (h *history) report(v Violation) { h.with(func() { h.violations = append(h.violations, v) }) }

func (h *history) revisions() (compacted, head int64) {
	h.with(func() { compacted, head = h.compacted, h.head })
	return compacted, head
}

// hear takes the events that a watch of all keys has got from a member.
func (h *history) hear(member string, events []*mvccpb.Event) {
	h.mu.Lock()
	defer h.mu.Unlock()
	known := h.head
	for _, e := range events {
		revision := e.Kv.GetModRevision()
		if h.followed[member] = revision; revision == h.head+1 {
			h.head, h.changes = revision, append(h.changes, change{seen: h.now()})
		}
		if revision > known && revision == h.head {
			last := &h.changes[len(h.changes)-1]
			last.events = append(last.events, e)
		}
	}
}

func (h *history) hasFollowed(member string, revision int64) (err error) {
	h.with(func() {
		if h.followed[member] < revision {
			err = fmt.Errorf("its watch of all keys is silent after revision %d of %d", h.followed[member], revision)
		} else if h.head < revision {
			err = final{fmt.Errorf("no watch of all keys has reported revision %d", h.head+1)}
		}
	})
	return err
}

// revisionOf returns the revision in the header of a response; 0 if there is none.
func revisionOf(response any) int64 {
	if r, ok := response.(interface{ GetHeader() *pb.ResponseHeader }); ok {
		return r.GetHeader().GetRevision()
	}
	return 0
}
