package compactor

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch06-storage/mvcc"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

var quiet = slog.New(slog.DiscardHandler)

// cluster is a fake cluster for a compactor. Its revision is a function of the time since the start, and it
// records each compaction in the form "time: revision".
type cluster struct {
	start time.Time

	mu        sync.Mutex
	rev       func(age time.Duration) int64
	respond   func(ctx context.Context) error
	compacted []string
}

func (c *cluster) Rev() int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.rev(time.Since(c.start))
}

func (c *cluster) Compact(ctx context.Context, r *pb.CompactionRequest) (*pb.CompactionResponse, error) {
	c.mu.Lock()
	c.compacted = append(c.compacted, fmt.Sprintf("%v: %d", time.Since(c.start), r.Revision))
	respond := c.respond
	c.mu.Unlock()
	return &pb.CompactionResponse{}, respond(ctx)
}

// writes sets the function that computes the revision from now on.
func (c *cluster) writes(rev func(age time.Duration) int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.rev = rev
}

// stays keeps the revision at rev, as if all writes had stopped.
func (c *cluster) stays(rev int64) { c.writes(func(time.Duration) int64 { return rev }) }

// fails makes all later compactions return err, which may be nil.
func (c *cluster) fails(err error) { c.respondWith(func(context.Context) error { return err }) }

func (c *cluster) respondWith(respond func(ctx context.Context) error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.respond = respond
}

// after lets d pass and returns the compactions in that time.
func (c *cluster) after(d time.Duration) []string {
	synctest.Sleep(d) // virtual
	c.mu.Lock()
	defer c.mu.Unlock()
	recorded := c.compacted
	c.compacted = nil
	return recorded
}

// perMinute simulates one put per minute, so that a revision shows the time at which it was current.
func perMinute(age time.Duration) int64 { return 1 + int64(age/time.Minute) }

// scenario starts a compactor on a fake cluster in virtual time, and then calls fn.
func scenario(t *testing.T, policy Policy, rev func(time.Duration) int64, fn func(*testing.T, *cluster, *Compactor)) {
	synctest.Test(t, func(t *testing.T) {
		c := &cluster{start: time.Now(), rev: rev}
		c.fails(nil)
		k := New(quiet, policy, c, c)
		k.Run()
		defer k.Stop()
		synctest.Wait()
		fn(t, c, k)
	})
}

// With a retention of one hour, the compactor compacts hourly, at a revision that it sampled about an hour before.
// The table, from the package comment, maps minutes to revisions. The compaction at 1h uses the first sample
// (revision 1). The one at 2h uses the newest sample that is more than an hour old (revision 170, from minute 54).
func TestTheExampleInThePackageComment(t *testing.T) {
	table := map[time.Duration]int64{0: 1, 6: 20, 12: 35, 54: 170, 60: 200, 66: 210, 120: 400}
	rev := func(age time.Duration) (rev int64) {
		for at := range table {
			if at*time.Minute <= age {
				rev = max(rev, table[at])
			}
		}
		return rev
	}
	scenario(t, Policy{Period: time.Hour}, rev, func(t *testing.T, c *cluster, _ *Compactor) {
		require.Equal(t, []string{"1h0m0s: 1", "2h0m0s: 170"}, c.after(125*time.Minute))
	})
}

// With a retention of 24 hours, the compactor first runs after 24 hours, and then every hour. The revision starts
// at 1, grows by one per minute, and is sampled every six minutes. "25h0m0s: 55" is a compaction at 25h up to
// revision 55, which is the newest sample that is more than 24 hours old.
func TestALongRetentionIsCompactedHourly(t *testing.T) {
	scenario(t, Policy{Period: 24 * time.Hour}, perMinute, func(t *testing.T, c *cluster, _ *Compactor) {
		require.Empty(t, c.after(24*time.Hour-1), "nothing may be compacted before the retention period has passed")
		require.Equal(t, []string{"24h0m0s: 1"}, c.after(1))
		require.Equal(t, []string{"25h0m0s: 55", "26h0m0s: 115", "27h0m0s: 175"}, c.after(3*time.Hour))
	})
}

// A compaction keeps at least the retention period's worth of history, and not much more. The revision grows by one
// per millisecond, so the revision of a compaction shows how much history it left.
func TestHistoryIsKeptForAtLeastTheRetention(t *testing.T) {
	retentions := []time.Duration{
		2 * time.Second, time.Minute, 50 * time.Minute, time.Hour, 61 * time.Minute, 90 * time.Minute, 24 * time.Hour,
	}
	for _, retention := range retentions {
		step := min(retention, time.Hour) / 10 // the time between two samples of the revision
		perMilli := func(age time.Duration) int64 { return 1 + age.Milliseconds() }
		scenario(t, Policy{Period: retention}, perMilli, func(t *testing.T, c *cluster, _ *Compactor) {
			compactions := c.after(retention * 5)
			require.GreaterOrEqual(t, len(compactions), 4)
			for i, text := range compactions {
				var at string
				var rev int64
				_, err := fmt.Sscanf(text, "%s %d", &at, &rev)
				require.NoError(t, err)
				now, err := time.ParseDuration(at[:len(at)-1])
				require.NoError(t, err)
				history := now - time.Duration(rev-1)*time.Millisecond
				require.GreaterOrEqual(t, history, retention, "retention %v, compaction %s", retention, text)
				if i > 0 {
					require.LessOrEqual(t, history, retention+2*step, "retention %v, compaction %s", retention, text)
				}
			}
		})
	}
}

// A failed compaction is retried at the next sample of the revision, six minutes later, instead of after an hour.
// Each expected string is the time of an attempt and its revision. An attempt uses the newest sample that is more
// than ten hours old, or else the first sample. At 10h12m, that is revision 7, from minute 6.
func TestAFailedCompactionIsTriedAgainSoon(t *testing.T) {
	scenario(t, Policy{Period: 10 * time.Hour}, perMinute, func(t *testing.T, c *cluster, _ *Compactor) {
		c.fails(errors.New("etcdserver: no leader"))
		require.Equal(t, []string{"10h0m0s: 1", "10h6m0s: 1", "10h12m0s: 7"}, c.after(10*time.Hour+15*time.Minute))
		c.fails(nil)
		require.Equal(t, []string{"10h18m0s: 13", "11h18m0s: 73"}, c.after(65*time.Minute),
			"one hour after the success")
	})
}

// ErrCompacted means that someone else has done the work, so the compactor must not retry. Writes stop after an
// hour, at revision 61. A compactor that kept retrying every five or six minutes would make several more attempts
// in the next 40 minutes.
func TestAlreadyCompactedCountsAsSuccess(t *testing.T) {
	errs := map[string]error{"unwrapped": mvcc.ErrCompacted, "wrapped": fmt.Errorf("at entry 7: %w", mvcc.ErrCompacted)}
	for name, err := range errs {
		t.Run(name, func(t *testing.T) {
			for _, policy := range []Policy{{Period: time.Hour}, {Revisions: 1}} {
				scenario(t, policy, perMinute, func(t *testing.T, c *cluster, _ *Compactor) {
					c.fails(err)
					c.writes(func(age time.Duration) int64 { return perMinute(min(age, time.Hour)) })
					first := c.after(time.Hour)
					require.NotEmpty(t, first, policy)
					c.stays(61)
					require.LessOrEqual(t, len(c.after(40*time.Minute)), 1,
						"%v: the compaction must not be retried early", policy)
				})
			}
		})
	}
}

// The same revision is never compacted twice. Revision 2 appears just after hour 10, so hour 12 is the first hourly
// check at which it is older than the retention period. Each expected string is the time of a compaction and its
// revision.
func TestAnIdleClusterIsCompactedOnce(t *testing.T) {
	idle := func(time.Duration) int64 { return 1 }
	scenario(t, Policy{Period: time.Hour}, idle, func(t *testing.T, c *cluster, _ *Compactor) {
		require.Equal(t, []string{"1h0m0s: 1"}, c.after(10*time.Hour))
		c.stays(2)
		require.Equal(t, []string{"12h0m0s: 2"}, c.after(10*time.Hour))
	})
}

// The server pauses the compactor on a follower, and resumes it on a leader. A new leader compacts at its next
// sample, within six minutes, using the revisions that it recorded as a follower. This behavior was observed in a
// cluster of three etcd 3.4.23 members.
//
// "5h6m0s: 241" is a compaction at that time, up to revision 241. That revision was sampled at 4h, which makes it
// the newest sample that is more than an hour old.
func TestNewLeaderCompactsImmediately(t *testing.T) {
	scenario(t, Policy{Period: time.Hour}, perMinute, func(t *testing.T, c *cluster, k *Compactor) {
		k.Pause()
		require.Empty(t, c.after(5*time.Hour+time.Minute), "a follower does not compact")
		k.Resume()
		require.Equal(t, []string{"5h6m0s: 241"}, c.after(30*time.Minute), "what it recorded at 4h as a follower")
		k.Pause()
		require.Empty(t, c.after(time.Hour), "a former leader must stop compacting")
		k.Resume()
		require.Equal(t, []string{"6h36m0s: 331"}, c.after(10*time.Minute))
	})
}

// Every five minutes, the compactor discards all but the last 10 revisions, unless nothing was written or it is
// paused. Each expected string is the time of a compaction and its revision.
func TestRevisionModeCompactsEveryFiveMinutes(t *testing.T) {
	scenario(t, Policy{Revisions: 10}, perMinute, func(t *testing.T, c *cluster, k *Compactor) {
		require.Empty(t, c.after(10*time.Minute-1), "there are not enough revisions yet")
		require.Equal(t, []string{"10m0s: 1", "15m0s: 6"}, c.after(5*time.Minute+1))
		c.stays(16)
		require.Empty(t, c.after(time.Hour), "nothing was written")

		c.writes(perMinute)
		c.fails(errors.New("etcdserver: request timed out"))
		require.Equal(t, []string{"1h20m0s: 71", "1h25m0s: 76"}, c.after(10*time.Minute),
			"each retry must use the latest revision")
		c.fails(nil)
		k.Pause()
		require.Empty(t, c.after(time.Hour))
		k.Resume()
		require.Equal(t, []string{"2h30m0s: 141"}, c.after(5*time.Minute))
	})
}

// The first compaction, at 1h and revision 1, blocks until its context is canceled. If Stop did not cancel it, Stop
// would never return. Calling Stop again is harmless.
func TestStopCancelsACompactionInProgress(t *testing.T) {
	scenario(t, Policy{Period: time.Hour}, perMinute, func(t *testing.T, c *cluster, k *Compactor) {
		c.respondWith(func(ctx context.Context) error { <-ctx.Done(); return ctx.Err() })
		require.Equal(t, []string{"1h0m0s: 1"}, c.after(3*time.Hour))
		k.Stop()
		k.Stop()
		k.Run()
		require.Empty(t, c.after(3*time.Hour), "a stopped compactor must not restart")
	})
}

// The fake cluster panics if the compactor asks for its revision, so the test needs no assertion.
func TestACompactorStoppedBeforeRunDoesNothing(t *testing.T) {
	closed := func(time.Duration) int64 { panic("the store is closed") }
	synctest.Test(t, func(t *testing.T) {
		c := &cluster{rev: closed}
		k := New(quiet, Policy{Revisions: 1}, c, c)
		k.Stop()
		k.Run()
		k.Stop()
	})
}

// The function scenario has already called Run. A second call must not cause a second compaction.
func TestRunStartsOnlyOneGoroutine(t *testing.T) {
	scenario(t, Policy{Period: time.Hour}, perMinute, func(t *testing.T, c *cluster, k *Compactor) {
		k.Run()
		require.Len(t, c.after(time.Hour), 1)
	})
}

func TestACompactorWithoutAPolicyDoesNothing(t *testing.T) {
	scenario(t, Policy{}, perMinute, func(t *testing.T, c *cluster, k *Compactor) {
		k.Pause()
		k.Resume()
		require.Empty(t, c.after(1000*time.Hour))
	})
}

// With a retention period of one nanosecond, etcd 3.4.23 compacts in a tight loop. Ours waits 10 ms between
// compactions, and uses the revision from the start of that wait. The revision here starts at 1 and grows by one
// every nanosecond, so it is 10000001 after 10 ms.
func TestATinyRetentionDoesNotSpin(t *testing.T) {
	everyTime := func(age time.Duration) int64 { return 1 + int64(age) }
	scenario(t, Policy{Period: time.Nanosecond}, everyTime, func(t *testing.T, c *cluster, _ *Compactor) {
		require.Equal(t, []string{"10ms: 1", "20ms: 10000001"}, c.after(25*time.Millisecond))
	})
}
