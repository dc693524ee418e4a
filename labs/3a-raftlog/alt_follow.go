//go:build ignore

// Another solution of lab 3A. `go run ./labs verify` proves that it passes, too.
package raft

import pb "insideetcd/ch03-etcdraft/raftpb"

// refuseAppend logs nothing.
func (r *raft) refuseAppend(m pb.Message) {
	answer := pb.Message{Type: pb.MsgAppResp, To: m.From, Index: m.Index, Reject: true}
	answer.RejectHint = r.raftLog.findConflictByTerm(m.Index, m.LogTerm)
	answer.LogTerm, _ = r.raftLog.term(answer.RejectHint)
	r.send(answer)
}
