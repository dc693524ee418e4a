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
	TestTheLeaderCountsOnlyWhatItHasSaved(t)
	TestFigure8(t)
	TestThePreviousEntryMustMatch(t)
	TestOnlyAConflictTruncatesTheLog(t)
	TestAFollowerCommitsOnlyWhatTheRequestCovers(t)
	TestCommittedEntriesStay(t)

	// This case involves two tasks. Server 2 has saved entry 1, and that copy still counts while the leader is probing
	// because server 2 has refused a later request.
	s := leader(t, 5)
	s.Write()
	s.Acknowledge(2, 1, 1)
	s.refuse(2, 2, 0)
	s.Acknowledge(3, 1, 1)
	s.expectCommit(ruleMajority, 1)
}
