package extensions

import (
	"testing"

	"insideetcd/ch02-raft/paper"
	"insideetcd/labs/internal/servers"
)

// TestMutant is the test that you write. It must pass on the reference solution, and must fail an assertion
// on each mutant that README.md lists. The README also describes the helpers that you can use.
func TestMutant(t *testing.T) {
	// Pre-votes from different attempts must not add up to a majority.
	s := start(t, 5, withPreVote)
	for from := uint64(2); from <= 3; from++ {
		s.Ticks(servers.Timeout)
		s.Receive(from, 2, &paper.PreVoteReply{VoteGranted: true})
	}
	expect(s, ruleCount, "role", paper.PreCandidate, s.Status().Role)

	// The new leader refuses a pre-vote. Its read waits for round 2, and uses the index of its empty entry, 3.
	s = start(t, 3)
	s.Lead()
	expect(s, ruleGrant, "reply", "refused", s.preVote(3, 3, 3).Body)
	s.read(7)
	s.Acknowledge(2, 3, 1)
	expect(s, ruleRound, "answered", "[]", s.answered())
	s.Acknowledge(2, 3, 2)
	expect(s, ruleIndex, "answered", "[read 7 at index 3]", s.answered())
}
