package raftlog

import (
	"testing"

	pb "insideetcd/ch03-etcdraft/raftpb"
)

// TestMutant is the test that you write. It must pass on the reference solution, and must fail an assertion
// on each mutant that README.md lists. The README also describes the helpers that you can use.
func TestMutant(t *testing.T) {
	// The entry 2/t2 is replaced by 2/t3 while it is being written.
	n := start(t, 1, 1)
	n.receiveAppend(2, 2, 1, 1, 2)
	rd := n.takeReady()
	n.receiveAppend(3, 3, 1, 1, 3)
	n.finishWrite(rd)
	n.writeReady()
	expect(n, ruleWritten, "on disk", show(entries(1, 1, 3)), show(n.stored()))

	// A late append that carries only entry 1 must not remove entry 2.
	n = start(t, 1, 1, 1)
	n.receiveAppend(2, 1, 0, 0, 1)
	n.writeReady()
	expect(n, ruleLate, "on disk", show(entries(1, 1, 1)), show(n.stored()))

	// The log has the terms 2, 2, 5, 5. The hint skips term 5, and a candidate with the same log gets the vote.
	n = start(t, 1, 2, 2, 5, 5)
	expect(n, ruleHint, "hint", 2, n.refuses(4, 2).RejectHint)
	n.receive(pb.Message{Type: pb.MsgVote, From: 2, Term: 100, Index: 4, LogTerm: 5})
	expect(n, ruleUpTo, "refused", false, n.answer(pb.MsgVoteResp).Reject)
}
