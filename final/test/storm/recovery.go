package storm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/v3rpc/rpctypes"
)

// awaitRecovery checks the rules about progress, which the package comment lists. If the cluster is stuck, it
// returns an error in addition to recording the violation.
func (r *round) awaitRecovery(ctx context.Context) error {
	one := r.members[:1]
	longestTTL := seconds(max(longTTL, r.LeaseTTL, r.leases.ttl, r.heldLeases.ttl))
	for _, step := range []struct {
		rule    string
		members []*member
		check   func(context.Context, *member) error
		grace   time.Duration // extra time, in addition to the limit
	}{
		{"health", r.members, r.retried(getOnce), 0}, // a read must not need a write to get going
		{"health", r.members, r.awaitService, 0},
		{"watch", one, r.awaitWatchers, 0},
		{"hash", one, r.retried(r.compareHashes), 0},
		{"renewal", one, r.retried(r.leases.checkAlive), 0},
		{"renewal", one, r.retried(r.heldLeases.checkAlive), 0},
		{"lock", one, r.retried(r.queue.release), 0},
		{"expiry", r.members, r.awaitExpiry, longestTTL},
		{"compaction", r.members, r.retried(r.checkCompacted), 2 * r.Retention},
		{"lock", r.members, r.awaitLock, 0},
	} {
		limited, cancel := r.withLimit(ctx, r.limit+step.grace)
		var isBroken atomic.Bool
		var all sync.WaitGroup
		for _, m := range step.members {
			all.Go(func() {
				if err := step.check(limited, m); err != nil {
					isBroken.Store(true)
					r.reportStuck(Violation{Rule: step.rule, Member: m.Name}, "at %v: %v", r.history.now(), err)
				}
			})
		}
		all.Wait()
		cancel()

		// Differing hashes and lost leases are violations, but they do not keep the cluster from working.
		if isBroken.Load() && step.rule != "hash" && step.rule != "renewal" {
			return errors.New("the cluster has not recovered")
		}
	}
	return nil
}

// awaitMajority checks that the cluster works without a member that is lost, while it is still lost.
func (r *round) awaitMajority(ctx context.Context, lost *member) {
	limited, cancel := r.withLimit(ctx, r.limit+silentFailover)
	defer cancel()

	m := r.members[(slices.Index(r.members, lost)+1)%len(r.members)]
	err := r.awaitService(limited, m)
	if err == nil && r.queue != nil && !r.queue.usesService { // the service may be waiting on the lost member
		err = r.retried(r.queue.release)(limited, m)
	}
	if err != nil && ctx.Err() == nil {
		r.reportStuck(Violation{Rule: "majority", Member: m.Name},
			"at %v, without %s: %v", r.history.now(), lost.Name, err)
	}
}

// checkLatency reports the first slow request that was sent since the given time, other than a wait for a lock.
func (s *storm) checkLatency(since time.Duration) {
	var operations []*operation
	s.history.locked(func() { operations = s.history.operations })
	for _, op := range operations {
		took := op.end - op.call
		if op.call >= since && took > 3*time.Second && methodOf(op.request) != "Lock" {
			s.reportStuck(Violation{Rule: "latency", Member: op.member},
				"%v took %v in a round without faults", op, took)
			return
		}
	}
}

// withLimit is like [context.WithTimeout], for the time limit of a rule about progress. It calls s.Stuck just
// before the time is up, while the goroutines that serve the stuck requests still exist.
func (s *storm) withLimit(ctx context.Context, limit time.Duration) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	timer := time.AfterFunc(limit-time.Millisecond, s.Stuck)
	return ctx, func() {
		timer.Stop()
		cancel()
	}
}

// reportStuck records a violation of a rule about progress.
func (s *storm) reportStuck(v Violation, format string, args ...any) {
	s.history.report(v, format, args...)
	s.Stuck()
}

// retried returns a function that repeats check until it succeeds. If the member has failed, it gives up. If the
// cluster is out of space, it does what an operator would do.
func (s *storm) retried(check func(context.Context, *member) error) func(context.Context, *member) error {
	return func(ctx context.Context, m *member) error {
		return eventually(ctx, time.Hour, func(attempt context.Context) error {
			if err := s.cluster.Err(m.Name); err != nil {
				return permanent{err}
			}
			err := check(attempt, m)
			if errors.Is(err, rpctypes.ErrNoSpace) {
				return errors.Join(err, s.makeSpace(attempt, m))
			}
			return err
		})
	}
}

// awaitService waits until a member has served a request of every kind.
func (s *storm) awaitService(ctx context.Context, m *member) error {
	var lease clientv3.LeaseID
	grant := func(ctx context.Context, m *member) error {
		granted, err := m.Grant(ctx, longTTL)
		if err == nil {
			lease = granted.ID
		}
		return err
	}
	txn := func(ctx context.Context, m *member) error {
		return errorOf(m.Txn(ctx).Then(clientv3.OpPut("calm", s.uniqueValue())).Commit())
	}

	for _, request := range []struct {
		name string
		send func(context.Context, *member) error
	}{
		{"put", s.putOnce},
		{"transaction", txn},
		{"get", getOnce},
		{"delete", func(ctx context.Context, m *member) error { return errorOf(m.Delete(ctx, "calm")) }},
		{"member list", func(ctx context.Context, m *member) error { return errorOf(m.MemberList(ctx)) }},
		{"lease grant", grant},
		{"lease renewal", func(ctx context.Context, m *member) error { return s.renew(ctx, m, lease) }},
		{"lease lookup", func(ctx context.Context, m *member) error { return s.lookUp(ctx, m, lease) }},
		{"lease revocation", func(ctx context.Context, m *member) error { return revoke(ctx, m, lease) }},
		{"v2 put", s.putV2},
	} {
		if err := s.retried(request.send)(ctx, m); err != nil {
			return fmt.Errorf("%s: %w", request.name, err)
		}
	}
	return nil
}

func getOnce(ctx context.Context, m *member) error { return errorOf(m.Get(ctx, "calm")) }

func (s *storm) putOnce(ctx context.Context, m *member) error {
	return errorOf(m.Put(ctx, "calm", s.uniqueValue()))
}

// putV2 sets a key through the v2 API, unless the storm does not use that API.
func (s *storm) putV2(ctx context.Context, m *member) error {
	if !slices.Contains(s.Clients, "v2") {
		return nil
	}
	return errorOf(s.sendV2(ctx, m, http.MethodPut))
}

// awaitWatchers writes all of the clients' keys, and waits until every watcher has received that change. If the
// members send progress notifications, the watchers also have to learn of a later revision.
func (s *storm) awaitWatchers(ctx context.Context, m *member) error {
	var revision int64
	err := s.retried(func(ctx context.Context, m *member) error {
		var puts []clientv3.Op
		for n := range keyCount {
			puts = append(puts, clientv3.OpPut(keyNumber(n), s.uniqueValue()))
		}
		response, err := m.Txn(ctx).Then(puts...).Commit()
		revision = revisionOf((*pb.TxnResponse)(response))
		return err
	})(ctx, m)
	if err == nil && s.NotifiesProgress {
		revision++
		err = s.retried(s.putOnce)(ctx, m)
	}
	if err != nil {
		return err
	}
	names := s.watcherNames()
	return eventually(ctx, s.limit, func(context.Context) error { return s.history.checkWatched(names, revision) })
}

// compareHashes makes a change through one member, and checks that all members have the same history up to
// that change. Hashes are comparable only once all members have applied the same compaction. Until then,
// compareHashes returns an error that is not marked as permanent, so that the caller tries again.
func (s *storm) compareHashes(ctx context.Context, writer *member) error {
	put, err := writer.Put(ctx, "calm", s.uniqueValue())
	if err != nil {
		return err
	}

	revision := put.Header.Revision
	membersByHash := map[uint32][]string{}
	compacted := map[int64]bool{}
	for _, m := range s.members {
		if err := getOnce(ctx, m); err != nil { // wait until the member has applied the change
			return fmt.Errorf("%s: %w", m.Name, err)
		}
		r, err := m.maintenance().HashKV(ctx, &pb.HashKVRequest{Revision: revision})
		if err != nil {
			return fmt.Errorf("%s: %w", m.Name, err)
		}
		membersByHash[r.Hash] = append(membersByHash[r.Hash], m.Name)
		compacted[r.CompactRevision] = true
	}

	s.settledTerm.Store(put.Header.RaftTerm)

	compactedAt := slices.Sorted(maps.Keys(compacted))
	if len(compactedAt) > 1 {
		return fmt.Errorf("the members have compacted at different revisions: %v", compactedAt)
	}
	if len(membersByHash) > 1 {
		const format = "the hashes differ at revision %d (compacted at %d): %v"
		return permanent{fmt.Errorf(format, revision, compactedAt[0], membersByHash)}
	}
	return nil
}

// awaitExpiry ends the last renewals, and waits until a member has no more leases.
func (r *round) awaitExpiry(ctx context.Context, m *member) error {
	r.leases.stop()
	r.heldLeases.stop()
	return r.retried(checkLeasesExpired)(ctx, m)
}

// checkCompacted returns an error if automatic compaction is on, but has not reached the start of the round.
func (r *round) checkCompacted(ctx context.Context, m *member) error {
	if r.Retention == 0 || r.firstRevision < 3 {
		return nil
	}
	_, err := m.Get(ctx, "calm", clientv3.WithRev(r.firstRevision-2))
	if errors.Is(err, rpctypes.ErrCompacted) {
		return nil
	}
	return cmp.Or(err, fmt.Errorf("revision %d has not been compacted", r.firstRevision-2))
}

// followAutoCompaction keeps telling the history how far an automatic compaction may have gone by now. The
// members keep each revision for at least the retention period, so the revision that was the newest between a
// quarter and half of a period ago is a safe bound.
func (s *storm) followAutoCompaction(ctx context.Context) (stop func()) {
	if s.Retention == 0 {
		return func() {}
	}
	h := s.history
	return repeat(ctx, []func(context.Context){func(ctx context.Context) {
		_, head := h.revisions()
		sleep(ctx, s.Retention/4)
		h.locked(func() { h.compacted = max(h.compacted, head) })
	}})
}

// awaitLock has a member's client take its turn at the lock. An attempt may use up the whole time limit,
// because a second attempt would hide that the first one was never woken.
func (s *storm) awaitLock(limited context.Context, m *member) error {
	if !slices.Contains(s.Clients, "lock") {
		return nil
	}
	return s.retried(func(context.Context, *member) error { return takeTurn(limited, m) })(limited, m)
}

// A permanent wraps an error to tell [eventually] that retrying will not help.
type permanent struct{ error }

// eventually calls try until it succeeds or returns a permanent error. It gives up with the last error
// after the time limit, or when ctx is done.
func eventually(ctx context.Context, limit time.Duration, try func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()

	var last error
	for pause := 20 * time.Millisecond; ; pause = min(2*pause, 300*time.Millisecond) {
		attempt, cancel := context.WithTimeout(ctx, 5*time.Second)
		err := try(attempt)
		cancel()
		if err == nil || errors.As(err, new(permanent)) {
			return err
		}

		if last == nil || ctx.Err() == nil { // an attempt that the limit has cut short says little
			last = err
		}
		sleep(ctx, pause)
		if ctx.Err() != nil {
			return fmt.Errorf("the time is up: %w", last)
		}
	}
}
