package reads

import (
	"testing"

	"insideetcd/ch02-raft/sim"
	"insideetcd/ch03-etcdraft/sim/raftengine"
	"insideetcd/labs/internal/clusters"
	"insideetcd/labs/internal/seeds"
)

// TestReadsInClusters is the checkpoint: clusters with reads, faults and changes of members, in virtual time.
func TestReadsInClusters(t *testing.T) {
	engine := raftengine.Engine{}
	seeds.Each(12, 8, func(seed uint64, tried int) {
		clusters.Play(t, engine, sim.DrawFor(engine, 3+int(seed%3), seed), tried, "3.1.5")
	})
	// No seed counts without the central rule of the lab, which a random run may miss.
	TestAReadWaitsForItsOwnRound(t)
}
