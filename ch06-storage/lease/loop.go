package lease

import (
	"context"
	"math"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
)

const (
	// tickInterval is how often the background goroutine looks for expired leases. Noticing an
	// expiry up to one interval late is acceptable, because a TTL is only a minimum.
	tickInterval = 500 * time.Millisecond
	// offersPerTick is how many expired leases are handed to the server per tick, so that the total
	// per second is revokeRate.
	offersPerTick = int(revokeRate * tickInterval / time.Second)
	// checkpointsPerRequest is the most checkpoints that go into one Raft entry, which limits the
	// entry's size.
	checkpointsPerRequest = 1000
)

func (s *lessor) ExpiredLeasesC() <-chan []*Lease { return s.expiredC }

// An offer is a list of expired leases for the server to revoke. The offer is valid only while this
// member remains the leader. The context in the term field is canceled when the leadership ends.
type offer struct {
	leases []*Lease
	term   context.Context
}

// runLoop is the lessor's background goroutine. It periodically sends checkpoints, and offers expired
// leases to the server for revocation. The loop makes a new offer only after the server has received
// the previous one, and withdraws a pending offer if this member stops being the leader. The server may
// receive an offer just before the leadership ends, which is why the server must call ConfirmExpired.
func (s *lessor) runLoop() {
	defer close(s.done)
	ticker := time.NewTicker(tickInterval)
	defer ticker.Stop()

	var next offer
	for {
		var out chan<- []*Lease
		var withdrawn <-chan struct{}
		if len(next.leases) > 0 {
			out, withdrawn = s.expiredC, next.term.Done()
		}

		select {
		case <-ticker.C:
			if len(next.leases) == 0 {
				next = s.nextOffer()
			}
			s.sendCheckpoints()
		case out <- next.leases:
			next = offer{}
		case <-withdrawn:
			next = offer{}
		case <-s.stop:
			return
		}
	}
}

func (s *lessor) Expired() []*Lease { return s.nextOffer().leases }

func (s *lessor) nextOffer() offer {
	s.mu.Lock()
	defer s.mu.Unlock()
	return offer{leases: s.core.expired(s.cfg.Now(), offersPerTick), term: s.term}
}

// sendCheckpoints proposes all the checkpoints that are due, one batch at a time. If a batch fails,
// its leases get new checkpoints after one checkpoint interval.
func (s *lessor) sendCheckpoints() {
	for {
		n, err := s.sendCheckpointBatch()
		if err != nil {
			s.lg.Warn("failed to commit lease checkpoints", "leases", n, "error", err)
			return
		}
		if n < checkpointsPerRequest {
			return
		}
	}
}

func (s *lessor) sendCheckpointBatch() (n int, err error) {
	_ = s.checkpointing.Acquire(context.Background(), math.MaxInt64) // fails only if the context is done
	defer s.checkpointing.Release(math.MaxInt64)
	r, cp, term := s.nextCheckpoints()
	if r == nil || cp == nil {
		return 0, nil
	}
	return len(r.Checkpoints), cp(term, r)
}

func (s *lessor) DueCheckpoints() *pb.LeaseCheckpointRequest {
	r, _, _ := s.nextCheckpoints()
	return r
}

// nextCheckpoints returns the checkpoints that are due, the Checkpointer to send them with, and a
// context that is done when this member stops being the leader. All three are nil if nothing is due.
func (s *lessor) nextCheckpoints() (*pb.LeaseCheckpointRequest, Checkpointer, context.Context) {
	s.mu.Lock()
	defer s.mu.Unlock()
	due := s.core.dueCheckpoints(s.cfg.Now(), checkpointsPerRequest)
	if len(due) == 0 {
		return nil, nil, nil
	}
	r := &pb.LeaseCheckpointRequest{Checkpoints: make([]*pb.LeaseCheckpoint, len(due))}
	for i, c := range due {
		r.Checkpoints[i] = &pb.LeaseCheckpoint{ID: int64(c.id), Remaining_TTL: c.remaining}
	}
	return r, s.checkpointer, s.term
}
