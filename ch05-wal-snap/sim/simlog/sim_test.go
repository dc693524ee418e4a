package simlog

import (
	"flag"
	"fmt"
	"strings"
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
//	go test ./ch05-wal-snap/sim/simlog -run Seeds --wal.from 4711 --wal.seeds 1 -v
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
			t.Fatalf("%v\n%d members; again: go test ./ch05-wal-snap/sim/simlog -run Seeds --wal.from %d --wal.seeds 1\n%+v", r.Failure, nodes, seed, r.Case.Rates)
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

// Again and again, the power fails on all servers while they are writing, and each disk may keep any subset of the
// unsynced sectors. Every server must start again without help, and must still have what it acknowledged.
func TestAllServersLosePowerInTheMiddleOfAWrite(t *testing.T) {
	var counts Counts
	engine := On(raftengine.Engine{}, &counts)
	c := sim.Case{Engine: engine.Name(), Nodes: 3, Seed: 1, Rates: sim.Rates{
		Ticks: 1000, ElectionTicks: 5, HeartbeatTicks: 1, TimeoutTicks: 5, CompactEvery: 10, KeepEvery: 1,
		DelayMin: 100, DelayMax: 200, SyncMin: 1000, SyncMax: 2000, LoseTail: true, Torn: true,
	}}
	key := strings.Repeat("k", 1500) // makes an entry span several sectors
	for at := int64(20 * sim.Tick); at < c.Rates.Ticks*sim.Tick; at += 20 * sim.Tick {
		c.Actions = append(c.Actions, sim.Action{At: at, Kind: sim.Put, Key: key})
		for node := range uint64(c.Nodes) {
			// After 500 microseconds, every server has received the entry, but none has synced it.
			c.Actions = append(c.Actions, sim.Action{At: at + 500, Kind: sim.Crash, Node: node + 1, For: sim.Tick})
		}
	}

	r, err := sim.Run(engine, c)
	require.NoError(t, err)
	require.Nil(t, r.Failure)
	require.Positive(t, counts.Sum().Repaired, "no log was torn: the test does not cover it")
}
