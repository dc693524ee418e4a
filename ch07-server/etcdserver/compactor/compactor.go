package compactor

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch06-storage/mvcc"
)

// A RevGetter returns the current revision. It is implemented by [mvcc.KV].
type RevGetter interface{ Rev() int64 }

// A Compactable compacts the history on all members by proposing an entry. It is implemented by
// etcdserver.EtcdServer.
type Compactable interface {
	Compact(ctx context.Context, r *pb.CompactionRequest) (*pb.CompactionResponse, error)
}

// A schedule decides when to compact, and at which revision. It has no clock or goroutine of its own.
type schedule interface {
	// interval returns how long to wait between two calls to the record method.
	interval() time.Duration

	// record notes the current revision. It is called at the start and then once per interval.
	record(current int64)

	// due returns the revision to compact at, if it is time to compact. It is called just before
	// each call to the record method, unless the compactor is paused.
	due(now time.Time, current int64) (rev int64, ok bool)

	// done notes that the compaction at rev has succeeded.
	done(rev int64, now time.Time)
}

// A Compactor compacts the history in the background, according to a [Policy]. Its methods are safe
// for concurrent use. None of them blocks, except that Stop waits for the goroutine to exit.
type Compactor struct {
	lg     *slog.Logger
	policy Policy
	rg     RevGetter
	c      Compactable

	paused atomic.Bool
	ctx    context.Context // canceled by Stop
	cancel context.CancelFunc
	once   sync.Once
	wg     sync.WaitGroup
}

// New returns a compactor that is not paused, so a member that is not the leader must call Pause. If
// the policy is not enabled, the compactor does nothing. If lg is nil, slog.Default() is used.
func New(lg *slog.Logger, policy Policy, rg RevGetter, c Compactable) *Compactor {
	if lg == nil {
		lg = slog.Default()
	}
	k := &Compactor{lg: lg, policy: policy, rg: rg, c: c}
	k.ctx, k.cancel = context.WithCancel(context.Background())
	return k
}

// Run starts the background goroutine. It does nothing if Run or Stop has been called before.
func (k *Compactor) Run() {
	if !k.policy.Enabled() {
		return
	}
	k.once.Do(func() {
		k.lg.Info("compacting automatically", "policy", k.policy.String())
		k.wg.Go(func() { k.loop(k.schedule(time.Now())) })
	})
}

// Stop cancels any compaction in progress, and waits for the background goroutine to exit.
func (k *Compactor) Stop() {
	k.cancel()
	k.once.Do(func() {}) // from here on Run does nothing
	k.wg.Wait()
}

// Pause suspends compactions. The compactor keeps recording revisions while it is paused.
func (k *Compactor) Pause() { k.paused.Store(true) }

// Resume undoes Pause. A compaction that became due in the meantime runs within one interval.
func (k *Compactor) Resume() { k.paused.Store(false) }

func (k *Compactor) schedule(now time.Time) schedule {
	if k.policy.Period > 0 {
		return newPeriodic(k.policy.Period, now)
	}
	return &revision{keep: k.policy.Revisions}
}

func (k *Compactor) loop(s schedule) {
	for {
		s.record(k.rg.Rev())
		select {
		case <-k.ctx.Done():
			return
		case <-time.After(s.interval()):
		}
		if !k.paused.Load() {
			k.compactIfDue(s)
		}
	}
}

// compactIfDue compacts the history if the schedule calls for it. If the revision has already been
// compacted, that counts as success. After any other error, the next call tries again.
func (k *Compactor) compactIfDue(s schedule) {
	start := time.Now()
	rev, ok := s.due(start, k.rg.Rev())
	if !ok {
		return
	}

	_, err := k.c.Compact(k.ctx, &pb.CompactionRequest{Revision: rev})
	now := time.Now()
	switch {
	case err == nil || errors.Is(err, mvcc.ErrCompacted):
		s.done(rev, now)
		k.lg.Info("compacted automatically", "revision", rev, "policy", k.policy.String(), "took", now.Sub(start))
	case k.ctx.Err() == nil:
		k.lg.Warn("automatic compaction failed, trying again later",
			"revision", rev, "policy", k.policy.String(), "retry_in", s.interval(), "error", err)
	}
}
