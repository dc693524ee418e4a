//go:build ignore

// This is an alternative solution to lab 3A, which `go run ./labs verify` uses to prove that the tests
// accept more than one correct answer.
package raft

import pb "insideetcd/ch03-etcdraft/raftpb"

// refuseAppend rejects an append message that does not match the log. This version does not call the logger.
func (r *raft) refuseAppend(m pb.Message) {
	answer := pb.Message{Type: pb.MsgAppResp, To: m.From, Index: m.Index, Reject: true}
	answer.RejectHint = r.raftLog.findConflictByTerm(m.Index, m.LogTerm)
	answer.LogTerm, _ = r.raftLog.term(answer.RejectHint)
	r.send(answer)
}
