package replication

import (
	"testing"

	"insideetcd/ch02-raft/sim"
	"insideetcd/ch02-raft/sim/paperengine"
	"insideetcd/labs/internal/clusters"
	"insideetcd/labs/internal/seeds"
)

// TestReplication is the checkpoint: whole clusters, with faults and snapshots, in virtual time.
func TestReplication(t *testing.T) {
	seeds.Each(20, 8, func(seed uint64, tried int) {
		clusters.Play(t, paperengine.Engine{}, sim.Draw("paper", 3+int(seed%3), seed), tried, "2.2")
	})
	// No seed counts without the central rule of the lab, which a random run may miss.
	TestFigure8(t)
}
