package raftengine

import (
	"flag"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch02-raft/sim"
	"insideetcd/ch03-etcdraft/raft"
)

var (
	seeds = flag.Uint64("raft.seeds", testenv.Size[uint64](50, 800), "how many seeds to run")
	from  = flag.Uint64("raft.from", 0, "the first seed")
)

// TestSeeds runs raft in the simulator from chapter 2, which checks the invariants. Each cluster has
// three to five members, and a node gets new random limits every time it starts.
//
//	go test ./ch03-etcdraft/sim/raftengine -run Seeds --raft.from 4711 --raft.seeds 1 -v
func TestSeeds(t *testing.T) {
	var total sim.Stats
	engine := Engine{Tune: DrawLimits}
	for seed := *from; seed < *from+*seeds; seed++ {
		nodes := 3 + int(seed%3)
		r, err := sim.Run(engine, sim.DrawFor(engine, nodes, seed))
		require.NoError(t, err)
		if r.Failure != nil {
			t.Fatalf("%v\n%d members; again: go test ./ch03-etcdraft/sim/raftengine -run Seeds --raft.from %d --raft.seeds 1\n%+v",
				r.Failure, nodes, seed, r.Case.Rates)
		}
		total.Add(r.Stats)
	}
	t.Logf("%d seeds, no violation: %+v", *seeds, total)
	if *seeds > 100 { // a single run may have no faults
		require.Positive(t, total.Snapshots)
		require.Positive(t, total.Crashes)
	}
}

func TestTheSameSeedGivesTheSameRun(t *testing.T) {
	run := func() sim.Result {
		r, err := sim.Run(Engine{Tune: DrawLimits}, sim.DrawFor(Engine{}, 5, 11))
		require.NoError(t, err)
		return r
	}
	require.Equal(t, run().Hash, run().Hash)
}

// Regression R5: if PreVote and CheckQuorum were on at some members and off at others, as happens during
// an upgrade, a cluster could stay without a leader forever. A member with a higher term ignored the
// others, and they ignored it. Once the faults stop, a leader must be elected in time and stay in place.
func TestRegression_R5_MixedOptionsAlwaysElectALeader(t *testing.T) {
	mixed := Engine{Tune: func(c *raft.Config, cfg sim.Config) {
		c.PreVote, c.CheckQuorum = cfg.Rand.IntN(2) == 0, cfg.Rand.IntN(2) == 0
		c.ReadOnlyOption = raft.ReadOnlySafe
	}}
	for seed := range testenv.Size[uint64](20, 150) {
		plan := sim.Draw("raft", 3+int(seed%3), seed)

		// Lease reads depend on CheckQuorum, which Tune now chooses separately for each member.
		plan.Rates.LeaseRead, plan.Rates.CheckQuorum = false, false
		r, err := sim.Run(mixed, plan)
		require.NoError(t, err)
		if r.Failure != nil {
			t.Fatalf("R5: seed %d: %v", seed, r.Failure)
		}
	}
}
