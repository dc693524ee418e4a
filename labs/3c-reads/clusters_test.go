package reads

import (
	"testing"

	"insideetcd/ch02-raft/sim"
	"insideetcd/ch03-etcdraft/sim/raftengine"
	"insideetcd/labs/internal/clusters"
	"insideetcd/labs/internal/seeds"
)

// TestReadsInClusters is the lab's checkpoint. It runs whole clusters in virtual time, with reads, faults and
// membership changes.
func TestReadsInClusters(t *testing.T) {
	engine := raftengine.Engine{}
	seeds.Each(12, 8, func(seed uint64, tried int) {
		// The last argument is the section of the book that a failure message cites.
		clusters.Play(t, engine, sim.DrawFor(engine, 3+int(seed%3), seed), tried, "3.1.5")
	})

	// Random runs may miss a bug that loses data or breaks a central rule, so also test for those directly.
	TestAFollowerReportsTheAnswers(t)
	TestANewLeaderWaitsForItsCommit(t)
	TestAReadWaitsForItsOwnRound(t)
	TestAReadNeedsAQuorumOfVoters(t)
	TestALeaseBeginsWithItsRound(t)
}
