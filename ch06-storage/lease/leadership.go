package lease

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// Leadership says whether this member is the leader. Only a quorum knows: a leader that was
// paused, or cut off, believes to be the leader until it hears of its successor. The server
// implements it with raft.
type Leadership interface {
	// ConfirmLeadership returns nil if a quorum has confirmed, AFTER the call began, that this
	// member is the leader, and if everything committed until then is applied. It must return
	// when ctx is done.
	ConfirmLeadership(ctx context.Context) error
}

// errUnconfirmed: renew again after Leadership.ConfirmLeadership has returned nil.
var errUnconfirmed = errors.New("leadership is to be confirmed first")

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
		return fmt.Errorf("lease: not renewed: to confirm the leadership took %v, longer than the %v for which a next leader would make up", took, s.extend)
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
