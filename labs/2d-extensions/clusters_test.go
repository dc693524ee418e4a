package extensions

import (
	"testing"

	"insideetcd/ch02-raft/paper"
	"insideetcd/ch02-raft/sim"
	"insideetcd/ch02-raft/sim/paperengine"
	"insideetcd/labs/internal/clusters"
	"insideetcd/labs/internal/seeds"
	"insideetcd/labs/internal/servers"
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
	TestALeaseReadNeedsNoRound(t)
	TestATransferTargetCatchesUpFirst(t)

	// The remaining cases each involve the functions of several tasks.
	//
	// A pre-candidate answers a pre-vote and obeys TimeoutNow just as a follower does.
	s := start(t, 3, withPreVote)
	s.Ticks(servers.Timeout)
	expect(s, ruleGrant, labelReply, "granted", s.preVote(2, 2, 2).Body)
	s.Receive(2, 2, &paper.TimeoutNow{})
	s.expectElection(ruleAtOnce, "last 2/t2 transfer")

	// Three of four servers are a majority. Read 7 needs round 2, and read 8 needs round 3. The leader has moved on to
	// round 4 by the time that server 2 replies to round 3 and server 3 to round 2.
	s = leader(t, 4)
	s.read(7)
	s.read(8)
	s.Ticks(2 * s.HeartbeatTicks)
	s.Acknowledge(2, 3, 3)
	expect(s, ruleRound, labelAnswered, "[]", s.answered())
	s.Acknowledge(3, 3, 2)
	expect(s, ruleRound, labelAnswered, "[read 7 at index 3]", s.answered())
}
