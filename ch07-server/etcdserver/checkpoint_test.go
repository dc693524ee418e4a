package etcdserver

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch06-storage/lease"
)

// Regression L3: after a restart, the new leader gives every lease its full TTL again. With persistent
// checkpoints, it continues from the last checkpoint instead. Each leader change then extends a lease only
// by the time since that checkpoint, plus an election timeout.
func TestALeaseCheckpointOutlivesARestart(t *testing.T) {
	const ttl, changes = 1000, 3
	for _, persist := range []bool{false, true} {
		t.Run(fmt.Sprintf("persist %t", persist), func(t *testing.T) {
			cfg := config(t.TempDir())
			cfg.EnableLeaseCheckpoint, cfg.LeaseCheckpointPersist = true, persist
			cfg.LeaseCheckpointInterval = 20 * time.Second
			synctest.Test(t, func(t *testing.T) {
				s := started(t, cfg)
				grant(t, s, 7, ttl)
				for n := 1; n <= changes; n++ {
					// The last checkpoint in these 90 seconds is made after 80. The tolerance grows with n, because
					// each restart extends the lease a little.
					time.Sleep(90 * time.Second)
					require.InDelta(t, ttl-n*80, s.machine.Lessor().Lookup(7).RemainingTTL, float64(3*n), "checkpoint")
					s.Stop()
					s = started(t, cfg)
					if !persist {
						require.InDelta(t, ttl, timeToLive(t, s, 7).TTL, 2, "the lease must get its full TTL again")
						return
					}
					require.InDelta(t, ttl-n*80, timeToLive(t, s, 7).TTL, float64(3*n),
						"the lease must continue from its checkpoint")
				}
			})
		})
	}
}

// Regression L10: a member that restarts loses the checkpoints that it has not persisted, while the other members
// still have them. If it then renews a lease as the leader, it must clear their checkpoint all the same. The member
// may also be restarting in order to begin persisting checkpoints.
func TestRegression_L10_ARestartedLeaderClearsTheCheckpointsOfOthers(t *testing.T) {
	configure := func(cfg ServerConfig) ServerConfig {
		cfg.EnableLeaseCheckpoint, cfg.LeaseCheckpointInterval = true, 20*time.Second
		return cfg
	}
	for _, persist := range []bool{false, true} {
		inClusterOf(t, 3, configure, func(t *testing.T, c *testCluster, members []*EtcdServer) {
			leader, followers := leaderOf(members)
			grant(t, leader, 7, 30)
			putWithLease(t, leader, "lock", 7)
			time.Sleep(21 * time.Second) // the checkpoint says that 10 seconds are left
			require.InDelta(t, 10, followers[1].machine.Lessor().Lookup(7).RemainingTTL, 1,
				"a checkpoint reaches the followers through the log")
			put(t, followers[0], "k", "v") // After this write, a restart does not apply the checkpoint again.

			cfg := followers[0].Cfg
			cfg.LeaseCheckpointPersist = persist
			c.stop(cfg.Name)
			restarted := c.start(cfg)
			<-restarted.ReadyNotify()
			require.NoError(t, leader.MoveLeader(t.Context(), restarted.ID()))
			ttl, err := restarted.LeaseRenew(t.Context(), 7)
			require.NoError(t, err)
			require.EqualValues(t, 30, ttl)

			require.NoError(t, restarted.MoveLeader(t.Context(), followers[1].ID()))
			time.Sleep(29 * time.Second)
			require.NotEqual(t, "<none>", get(t, leader, "lock"),
				"L10: a lease must live as long as its renewal promised")
		})
	}
}

// A client's stream renews its leases one at a time. After a restart, the long leases must not need a commit
// each, or the short lease behind them would expire.
func TestAShortLeaseSurvivesBehindManyLongOnesAfterARestart(t *testing.T) {
	const short = 2001 // the leases before it are long
	for _, persist := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			cfg := NewInProcess().Config(t.TempDir(), "m1", "m1")
			cfg.EnableLeaseCheckpoint, cfg.LeaseCheckpointPersist = true, persist
			s := started(t, cfg)
			for id := int64(1); id < short; id++ {
				grant(t, s, id, 600)
			}
			grant(t, s, short, 5)
			s.Stop()

			cfg.UnsafeNoFsync = false
			s = started(t, cfg)
			onSync(s, func() error {
				time.Sleep(5 * time.Millisecond)
				return nil
			})
			for id := range lease.ID(short) {
				_, err := s.LeaseRenew(t.Context(), id+1)
				require.NoError(t, err, "lease %d, persist %t", id+1, persist)
			}
		})
	}
}

// Unless checkpoints are enabled, an idle lease adds no entries to the log.
func TestLeaseCheckpointsAreOffByDefault(t *testing.T) {
	cfg := config(t.TempDir())
	cfg.LeaseCheckpointInterval = 20 * time.Second
	synctest.Test(t, func(t *testing.T) {
		s := started(t, cfg)
		grant(t, s, 7, 1000)
		time.Sleep(5 * time.Second) // wait for the entries that follow the start
		before := s.AppliedIndex()
		time.Sleep(90 * time.Second)
		require.Equal(t, before, s.AppliedIndex())
		require.Zero(t, s.machine.Lessor().Lookup(7).RemainingTTL)
	})
}
