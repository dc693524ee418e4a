package replication

import (
	"testing"

	"insideetcd/ch02-raft/sim"
	"insideetcd/ch02-raft/sim/paperengine"
	"insideetcd/labs/internal/clusters"
	"insideetcd/labs/internal/seeds"
)

// TestReplication is the lab's checkpoint. It runs whole clusters in virtual time, with faults and snapshots. No
// run may violate an invariant of the simulator.
func TestReplication(t *testing.T) {
	seeds.Each(20, 8, func(seed uint64, tried int) {
		// The last argument is the section of the book that a failure message cites.
		clusters.Play(t, paperengine.Engine{}, sim.Draw("paper", 3+int(seed%3), seed), tried, "2.2")
	})

	// Random runs may miss a bug that loses data or breaks a central rule, so also test for those directly.
	TestAMajorityCommits(t)
	TestFigure8(t)
	TestOnlyAConflictTruncatesTheLog(t)
	TestAFollowerCommitsOnlyWhatTheRequestCovers(t)
}
