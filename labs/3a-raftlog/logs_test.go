package raftlog

import (
	"testing"

	"insideetcd/ch02-raft/sim"
	"insideetcd/ch03-etcdraft/sim/raftengine"
	"insideetcd/labs/internal/clusters"
	"insideetcd/labs/internal/seeds"
)

// The checkpoint: whole clusters, with everything that can go wrong, in virtual time.

// TestLogs asks drawn logs for hints, and runs clusters of a seed's own size, with its own
// timeouts and faults; the simulator looks at its invariants after every event.
func TestLogs(t *testing.T) {
	seeds.Each(40, 12, func(seed uint64, tried int) {
		drawnHints(t, seed)
		c := clusters.Plain(sim.Draw("raft", 3+int(seed%3), seed))
		clusters.Play(t, raftengine.Engine{}, c, tried, "3.1")
	})
	// No seed counts without the central rule of the lab, which a random run may miss.
	TestALateAppendTruncatesNothing(t)
}
