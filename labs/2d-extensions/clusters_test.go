package extensions

import (
	"testing"

	"insideetcd/ch02-raft/sim"
	"insideetcd/ch02-raft/sim/paperengine"
	"insideetcd/labs/internal/clusters"
	"insideetcd/labs/internal/seeds"
)

// TestExtensions is the lab's checkpoint. It runs whole clusters in virtual time, with PreVote, reads,
// leadership transfers and faults.
func TestExtensions(t *testing.T) {
	seeds.Each(20, 8, func(seed uint64, tried int) {
		c := sim.Draw("paper", 3+int(seed%3), seed)
		c.Rates.PreVote = true
		// The last argument is the section of the book that a failure message cites.
		clusters.Play(t, paperengine.Engine{}, c, tried, "2.5")
	})

	// Random runs may miss a bug that loses data or breaks a central rule, so also test for those directly.
	TestAPreVoteNeedsNoLeaderAndAnUpToDateLog(t)
	TestAReadNeedsALaterRound(t)
	TestAReadUsesTheCommitIndexAtItsStart(t)
}
