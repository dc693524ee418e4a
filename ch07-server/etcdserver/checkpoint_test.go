package etcdserver

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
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
