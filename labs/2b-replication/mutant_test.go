package replication

import (
	"testing"

	"insideetcd/ch02-raft/paper"
)

// TestMutant is the test that you write. It must pass on the reference solution, and must fail an assertion
// on each mutant that README.md lists. The README also describes the helpers that you can use.
func TestMutant(t *testing.T) {
	// The leader of term 2 has two entries of term 1. A majority for those commits nothing.
	s := leader(t, 3, 1, 1)
	s.Acknowledge(3, 2, 1)
	s.expectCommit(ruleOwnTerm, 0)
	// Server 2 refuses the request that follows entry 2, because its log ends at 1.
	s.refuse(2, 2, 0)
	expect(s, ruleSkip, "nextIndex", 2, s.nextIndex())

	// A request that covers only entry 1 must neither remove nor commit the entries 2 and 3.
	s = start(t, 3, 1, 1, 1)
	s.Receive(2, leaderTerm, &paper.AppendEntries{Entries: []paper.Entry{{Index: 1, Term: 1}}, LeaderCommit: 3})
	expect(s, ruleCut, "terms of the log", "[1 1 1]", s.terms())
	s.expectCommit(ruleFollow, 1)
}
