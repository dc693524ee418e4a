package simlog

import (
	"flag"
	"fmt"
	"runtime"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch02-raft/sim"
	"insideetcd/ch02-raft/sim/paperengine"
	"insideetcd/ch03-etcdraft/sim/raftengine"
)

var repeatedSeeds = flag.Int("wal.again", 4, "how many seeds of each simulator to repeat on a busy processor")

// A seed that fails must fail again on any machine and at any time, so a run must not depend on how
// goroutines are scheduled. This test repeats some runs while all processors are busy.
//
//	go test ./ch05-wal-snap/sim/simlog -run Busy --wal.again 1000
func TestTheSameSeedGivesTheSameRunOnABusyProcessor(t *testing.T) {
	testenv.Long(t)
	production := raftengine.Engine{Tune: raftengine.DrawLimits}
	runs := func() (results []string) {
		for seed := 90; seed < 90+*repeatedSeeds; seed++ {
			var counts Counts

			// The third engine keeps its log on simulated disks. The field Calls of its counts is a hash of all
			// calls to those disks.
			for _, engine := range []sim.Engine{paperengine.Engine{}, production, On(production, &counts)} {
				r, err := sim.Run(engine, sim.DrawFor(engine, 3+seed%3, uint64(seed)))
				require.NoError(t, err)
				require.Nil(t, r.Failure)
				results = append(results, fmt.Sprintf("%s, seed %d: trace %016x, disks %016x",
					engine.Name(), seed, r.Hash, counts.Sum().Calls))
			}
		}
		return results
	}
	calm := runs()
	stop := loadProcessor()
	defer stop()
	require.Equal(t, calm, runs(), "the same seed gives the same run")
}

// loadProcessor keeps all processors busy until stop is called.
func loadProcessor() (stop func()) {
	var stopped atomic.Bool
	for range runtime.GOMAXPROCS(0) {
		go func() {
			for !stopped.Load() {
			}
		}()
	}
	return func() { stopped.Store(true) }
}
