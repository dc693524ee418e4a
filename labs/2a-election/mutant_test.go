package election

import (
	"testing"

	"insideetcd/ch02-raft/paper"
	"insideetcd/labs/internal/servers"
)

// TestMutant is the test that you write. It must pass on the reference solution, and must fail an assertion
// on each mutant that README.md lists. The README also describes the helpers that you can use.
func TestMutant(t *testing.T) {
	// The server's log has the terms 1 and 3.
	s := start(t, 3, servers.WithLog(1, 3))
	granted, _ := s.answer(2, 4, &paper.RequestVote{LastLogIndex: 9, LastLogTerm: 2})
	expect(s, ruleUpTo, "a longer log with an older last term gets the vote", false, granted)

	s = start(t, 4, servers.InTerm(1))
	s.campaigns(1)
	s.vote(2, true)
	expect(s, ruleWin, "role with 2 of 4 votes", paper.Candidate, s.Status().Role)
	s.vote(2, true)
	expect(s, ruleOnce, "role after the same vote again", paper.Candidate, s.Status().Role)

	// The vote that is granted just before the timeout must reset the timer.
	s = start(t, 3)
	s.Ticks(timeout - 1)
	s.answer(2, 1, &paper.RequestVote{})
	s.Ticks(1)
	expect(s, ruleTimer, "role", paper.Follower, s.Status().Role)
}
