package simlog

import (
	"flag"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch02-raft/sim"
	"insideetcd/ch03-etcdraft/sim/raftengine"
)

var (
	seeds = flag.Uint64("wal.seeds", testenv.Size[uint64](10, 200), "how many seeds to run")
	from  = flag.Uint64("wal.from", 0, "the first seed")
	limit = flag.Duration("wal.for", 10*time.Minute, "stop after this time")
)

// TestSeeds runs the raft of chapter 3 on the real log and checks the simulator's invariants.
//
//	go test ./ch05-wal-snap/sim/simlog -run Seeds -wal.from 4711 -wal.seeds 1 -v
func TestSeeds(t *testing.T) {
	var counts Counts
	engine := On(raftengine.Engine{Tune: raftengine.DrawLimits}, &counts)
	var total sim.Stats
	begun, lastReport, seed := time.Now(), time.Now(), *from
	for ; seed < *from+*seeds && time.Since(begun) < *limit; seed++ {
		nodes := 3 + int(seed%3)
		r, err := sim.Run(engine, sim.DrawFor(engine, nodes, seed))
		require.NoError(t, err)
		if r.Failure != nil {
			t.Fatalf("%v\n%d members; again: go test ./ch05-wal-snap/sim/simlog -run Seeds -wal.from %d -wal.seeds 1\n%+v", r.Failure, nodes, seed, r.Case.Rates)
		}
		total.Add(r.Stats)
		if time.Since(lastReport) > 10*time.Second {
			lastReport = time.Now()
			fmt.Printf("%d seeds, %d crashes, no violation\n", seed-*from+1, counts.Sum().Crashes)
		}
	}
	t.Logf("%d seeds, no violation, acknowledged entries lost: 0; disks: %+v; runs: %+v", seed-*from, counts.Sum(), total)

	// With this many seeds, every kind of fault and recovery should have occurred at least once.
	if *seeds >= 200 {
		counts := counts.Sum()
		for what, n := range map[string]int64{
			"power cuts":                            counts.PowerCuts,
			"kills":                                 counts.Kills,
			"failed syncs":                          counts.FailedSyncs,
			"interrupted writes":                    counts.Interrupted,
			"repairs":                               counts.Repaired,
			"snapshots":                             counts.Snapshots,
			"saves between the steps of a snapshot": counts.Late,
			"crashes between the steps of a snapshot": counts.BetweenSteps,
			"crashes in a restart":                    counts.Restarts,
			"installed snapshots":                     total.Snapshots,
		} {
			require.Positive(t, n, "no run had %s: the test does not cover it", what)
		}

		// A crash must also have preceded every kind of disk call at which a fault can be injected.
		for i, op := range moments {
			require.Positive(t, counts.Moments[i], "no crash came before a %s: the test does not cover it", op)
		}
	}
}
