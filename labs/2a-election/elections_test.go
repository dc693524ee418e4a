package election

import (
	"testing"

	"insideetcd/ch02-raft/sim"
	"insideetcd/ch02-raft/sim/paperengine"
	"insideetcd/labs/internal/clusters"
	"insideetcd/labs/internal/seeds"
	"insideetcd/labs/internal/servers"
)

// This file is the lab's checkpoint. It runs whole clusters in virtual time, with all kinds of faults.

// TestElections simulates one cluster for each seed. The seed determines the cluster's size, timeouts and
// faults, and the simulator checks its invariants after every event.
func TestElections(t *testing.T) {
	seeds.Each(40, 12, func(seed uint64, tried int) {
		c := clusters.Plain(sim.Draw("paper", 3+int(seed%5), seed))
		// The last argument is the section of the book that a failure message cites.
		clusters.Play(t, paperengine.Engine{}, c, tried, "2.1")
	})

	// A leader has voted for itself too. It refuses a rival from its own term, and remains the leader.
	s := start(t, 3, servers.InTerm(1))
	s.wins()
	s.refuses(ruleOneVote, newer)

	// Random runs may miss a bug that loses data or breaks a central rule, so also test for those directly.
	TestOnlyAnUpToDateLogGetsTheVote(t)
	TestOneVotePerTerm(t)
	TestAVoteIsSavedBeforeItIsSent(t)
	TestAMajorityElectsALeader(t)
	TestEachServerCountsOnce(t)
	TestASecondLeadershipResetsThePeers(t)
}
