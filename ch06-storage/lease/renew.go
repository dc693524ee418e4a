package lease

import (
	"context"
	"errors"
	"fmt"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
)

// Renew succeeds only in core.renew, under mu, under which Revoke removes leases too: at that
// moment the lease exists, has not expired, and gets a new expiry (regression L2).
func (s *lessor) Renew(ctx context.Context, id ID) (int64, error) {
	for {
		ttlSeconds, changed, err := s.tryRenew(id, false)
		if errors.Is(err, errCheckpointed) {
			ttlSeconds, changed, err = s.clearCheckpointAndRenew(ctx, id)
		}
		if errors.Is(err, errUnconfirmed) {
			if err := s.confirm(ctx); err != nil {
				return 0, err
			}
			continue
		}
		if !errors.Is(err, errExpired) {
			if err == nil {
				renewedTotal.Inc()
			}
			return ttlSeconds, err
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return 0, context.Cause(ctx)
		}
	}
}

// tryRenew renews once. After errExpired, changed is closed when the caller should try again.
func (s *lessor) tryRenew(id ID, cleared bool) (ttlSeconds int64, changed <-chan struct{}, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := s.cfg.Now()
	if !s.mayRenew(now) {
		return 0, nil, errUnconfirmed
	}
	ttlSeconds, err = s.core.renew(id, now, cleared)
	if errors.Is(err, errExpired) {
		changed = s.waitFor(id)
	}
	return ttlSeconds, changed, err
}

// waitFor needs mu.
func (s *lessor) waitFor(id ID) <-chan struct{} {
	if s.waiting[id] == nil {
		s.waiting[id] = make(chan struct{})
	}
	return s.waiting[id]
}

// clearCheckpointAndRenew first clears the checkpoint of the lease on all members. Otherwise the
// next primary would end the lease earlier than the renewal promises.
func (s *lessor) clearCheckpointAndRenew(ctx context.Context, id ID) (int64, <-chan struct{}, error) {
	s.checkpointing.RLock()
	defer s.checkpointing.RUnlock()
	s.mu.Lock()
	cp := s.checkpointer
	s.mu.Unlock()
	if cp != nil {
		err := cp(ctx, &pb.LeaseCheckpointRequest{Checkpoints: []*pb.LeaseCheckpoint{{ID: int64(id)}}})
		if err != nil {
			return 0, nil, fmt.Errorf("lease: cannot renew lease %x: clearing its checkpoint: %w", uint64(id), err)
		}
	}
	return s.tryRenew(id, true)
}

func (s *lessor) Promote(extend time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.stopped {
		return
	}
	s.changeTerm()
	s.term, s.endTerm = context.WithCancel(context.Background())
	s.extend = extend
	s.core.promote(s.cfg.Now(), extend)
}

func (s *lessor) Demote() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.changeTerm()
	s.core.demote()
}

// changeTerm ends what the primary has under way; the caller holds mu. Waiting renewals try
// again: they fail, or succeed if there was a promotion.
func (s *lessor) changeTerm() {
	s.endTerm()
	s.confirmedUntil = time.Time{} // a new confirmation also waits until entries of other leaders are applied
	for id, waiting := range s.waiting {
		close(waiting)
		delete(s.waiting, id)
	}
}

// Leadership says whether this member is the leader. Only a quorum knows: a leader that was
// paused, or cut off, believes that it leads until it hears of its successor. The server
// implements it with raft.
type Leadership interface {
	// ConfirmLeadership returns nil if a quorum has confirmed, AFTER the call began, that this
	// member is the leader, and if everything committed until then is applied. It must return
	// when ctx is done.
	ConfirmLeadership(ctx context.Context) error
}

// errUnconfirmed: renew again after Leadership.ConfirmLeadership has returned nil.
var errUnconfirmed = errors.New("leadership must be confirmed first")

// A renewal promises that the lease lives for its TTL from now on, even if the leader changes. If
// another leader is elected right after a confirmation began, it does not know of later renewals.
// But it gives every lease its TTL plus extend, from its promotion on (Promote). So renewals within
// extend after the beginning of a confirmation are safe, and one confirmation in an election
// timeout is enough for all renewals (regressions L1, L2). 3.4.23 confirms no renewal; the first
// fix, in a later 3.4, confirmed each one, which was slow.
//
//	confirmation begins      another leader is promoted, at the earliest
//	        │                       │
//	   ─────●───────────────────────●──────────────────────────────────────────▶ time
//	        │◀── renewals until here: extend ──▶│
//	                                ╰────── TTL + extend: its leases live this long ──────▶

func (s *lessor) SetLeadership(ls Leadership) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.leadership = ls
	s.confirmedUntil = time.Time{}
}

// mayRenew reports whether the leadership is confirmed for a renewal. The caller holds mu, and
// MUST renew before it releases mu: the process may be paused at any moment.
func (s *lessor) mayRenew(now time.Time) bool {
	return s.leadership == nil || !s.core.primary || now.Before(s.confirmedUntil)
}

// confirm confirms the leadership, once for all renewals that wait for it. After nil, renew
// again: if the lessor was demoted in the meantime, that returns the error.
func (s *lessor) confirm(ctx context.Context) error {
	select {
	case s.confirming <- struct{}{}:
		defer func() { <-s.confirming }()
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	began := s.cfg.Now()
	s.mu.Lock()
	ls, term, isDone := s.leadership, s.term, s.mayRenew(began)
	s.mu.Unlock()
	if isDone {
		return nil
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer context.AfterFunc(term, func() { cancel(ErrNotPrimary) })()
	return s.recordConfirmation(began, term, ls.ConfirmLeadership(ctx))
}

// recordConfirmation records the result of a confirmation that began at began. It is ignored if
// the term has ended since.
func (s *lessor) recordConfirmation(began time.Time, term context.Context, err error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if term.Err() != nil {
		return nil
	}
	if err != nil {
		return err
	}
	s.confirmedUntil = began.Add(s.extend)
	if took := s.cfg.Now().Sub(began); took >= s.extend {
		return fmt.Errorf("lease: not renewed: confirming the leadership took %v, but a new leader would extend leases by only %v",
			took, s.extend)
	}
	return nil
}

func (s *lessor) ConfirmExpired(ctx context.Context, id ID) (bool, error) {
	s.mu.Lock()
	ls := s.leadership
	s.mu.Unlock()
	if ls != nil {
		if err := ls.ConfirmLeadership(ctx); err != nil {
			return false, err
		}
	}
	return s.IsExpired(id), nil
}
