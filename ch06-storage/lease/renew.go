package lease

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
)

// Renew implements [Lessor]. A renewal can succeed only inside core.renew, while mu is held. Revoke
// needs the same lock to remove a lease, so a client is never told that a revoked lease was renewed
// (regression L2).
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

// tryRenew makes one attempt to renew a lease. The cleared argument says whether the caller has
// already cleared the lease's checkpoint. If tryRenew returns errExpired, it also returns a channel
// that will be closed when it is worth trying again.
//
// A live lease is extended even if the leadership is unconfirmed, because the lease could otherwise expire
// while its renewal waits for a quorum. That is safe, since a TTL is only a minimum. It is the response that
// must wait. The retry extends the lease again, so the client can count the TTL from the response.
func (s *lessor) tryRenew(id ID, cleared bool) (ttlSeconds int64, changed <-chan struct{}, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := s.cfg.Now()

	ttlSeconds, err = s.core.renew(id, now, cleared)
	if !s.mayRenew(now) {
		return 0, nil, errUnconfirmed
	}
	if errors.Is(err, errExpired) {
		changed = s.waitFor(id)
	}
	return ttlSeconds, changed, err
}

// waitFor returns a channel that is closed when the lease is revoked or the leader changes. The
// caller must hold mu.
func (s *lessor) waitFor(id ID) <-chan struct{} {
	if s.waiting[id] == nil {
		s.waiting[id] = make(chan struct{})
	}
	return s.waiting[id]
}

// clearCheckpointAndRenew clears the lease's checkpoint on all members, and then renews the lease. A
// checkpoint records the time left before the renewal. If the checkpoint were not cleared, the next
// leader would trust it and expire the lease sooner than promised.
func (s *lessor) clearCheckpointAndRenew(ctx context.Context, id ID) (int64, <-chan struct{}, error) {
	units := int64(1)
	s.mu.Lock()
	if s.core.hasPlaceholder(id) {
		units = math.MaxInt64 // so that only one renewal clears all the placeholders
	}
	s.mu.Unlock()

	if err := s.checkpointing.Acquire(ctx, units); err != nil {
		return 0, nil, context.Cause(ctx)
	}
	defer s.checkpointing.Release(units)

	s.mu.Lock()
	cp, ids := s.checkpointer, s.core.toClear(id)
	s.mu.Unlock()

	if cp != nil {
		if err := cp.clear(ctx, ids); err != nil {
			return 0, nil, fmt.Errorf("lease: cannot renew lease %x: clearing its checkpoint: %w", uint64(id), err)
		}

		// On a slow disk, the last confirmation has run out by now. Starting over would mean clearing again.
		if err := s.confirm(ctx); err != nil {
			return 0, nil, err
		}
	}
	return s.tryRenew(id, true)
}

// clear clears the checkpoints of the given leases. It proposes all batches concurrently, so that they can
// share a sync.
func (cp Checkpointer) clear(ctx context.Context, ids []ID) error {
	var batches errgroup.Group
	for batch := range slices.Chunk(ids, checkpointsPerRequest) {
		r := &pb.LeaseCheckpointRequest{}
		for _, id := range batch {
			r.Checkpoints = append(r.Checkpoints, &pb.LeaseCheckpoint{ID: int64(id)})
		}
		batches.Go(func() error { return cp(ctx, r) })
	}
	return batches.Wait()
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

// changeTerm is called when the lessor's role changes. The method cancels any work that the lessor
// started as the leader, and wakes up waiting calls to Renew. Those calls then fail if this member has
// lost the leadership, and may succeed if it has just become the leader. The caller must hold mu.
func (s *lessor) changeTerm() {
	s.endTerm()
	// A confirmation is valid only in its own term.
	s.confirmedUntil = time.Time{}
	for id, waiting := range s.waiting {
		close(waiting)
		delete(s.waiting, id)
	}
}

// Leadership tells the lessor whether this member is still the leader. Finding out requires a quorum,
// because a leader that was paused or cut off believes that it is in charge until it hears from its
// successor. The server implements this interface with Raft.
type Leadership interface {
	// ConfirmLeadership returns nil once a quorum has confirmed that this member is the leader. A
	// confirmation from before the call does not count. The method must return promptly when ctx is done.
	ConfirmLeadership(ctx context.Context) error
}

// errUnconfirmed means that the renewal must be retried after a successful ConfirmLeadership.
var errUnconfirmed = errors.New("leadership must be confirmed first")

// A renewal promises that the lease will live for another TTL, even if the leader changes. Suppose
// that another leader is elected just after we begin to confirm our leadership. That leader never hears
// of the renewals that we accept afterward, but it gives every lease the full TTL plus an extension
// (the extend argument of Promote). A renewal is therefore safe if the time since the start of the last
// confirmation is less than that extension. So one confirmation per election timeout covers all
// renewals (regressions L1 and L2).
//
// etcd 3.4.23 does not confirm renewals at all. The first fix, in a later 3.4 release, confirmed
// every one of them, which was slow.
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

// mayRenew reports whether a renewal that was made at the time now may be acknowledged without confirming
// the leadership again. The caller must have held mu since it made the renewal.
func (s *lessor) mayRenew(now time.Time) bool {
	return s.leadership == nil || !s.core.primary || now.Before(s.confirmedUntil)
}

// confirm checks with a quorum that this member is still the leader, on behalf of all waiting
// renewals. A nil result means only that the caller should retry its renewal. If the member has lost
// the leadership in the meantime, the retry fails.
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

// recordConfirmation handles the result, err, of a leadership check that started at the given time.
// If the check succeeded, renewals need no further check until s.extend after that time. The result
// is ignored if term is done, which means that the leadership has changed in the meantime.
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
