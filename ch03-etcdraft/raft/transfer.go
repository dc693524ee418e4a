package raft

import (
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch03-etcdraft/tracker"
)

// This file implements leadership transfer (Raft thesis §3.10). The leader stops accepting proposals,
// brings the target's log up to date, and then tells the target to start an election immediately. If
// the target has not taken over within an election timeout, the leader resumes normal operation.

// handleTransferLeader starts a leadership transfer to m.From, replacing any transfer in progress. If
// m.From is the leader itself, the transfer in progress is simply canceled, although a target that has
// already been told to campaign will still do so.
func (r *raft) handleTransferLeader(m pb.Message) error {
	target := m.From
	if target == r.id && r.leadTransferee != None {
		r.logger.Infof("%x cancels the leadership transfer to %x at term %d", r.id, r.leadTransferee, r.Term)
		r.leadTransferee = None
		return nil
	}

	pr := r.prs.Progress[target]
	if pr == nil || pr.IsLearner || target == r.id || target == r.leadTransferee {
		r.logger.Debugf("%x ignores a request to transfer leadership to %x", r.id, target)
		return nil
	}

	r.logger.Infof("%x starts a leadership transfer to %x at term %d", r.id, target, r.Term)
	r.electionElapsed = 0
	r.leadTransferee = target
	if !r.maybeSendTimeoutNow(target, pr) && !pr.IsPaused() {
		r.sendAppend(target, pr)
	}
	return nil
}

// maybeSendTimeoutNow tells the target of a leadership transfer to campaign, provided that the target
// has the leader's entire log. The result reports whether the MsgTimeoutNow was sent.
func (r *raft) maybeSendTimeoutNow(target uint64, pr *tracker.Progress) bool {
	if pr.Match != r.raftLog.lastIndex() {
		return false
	}

	r.logger.Infof("%x tells %x to take over at term %d", r.id, target, r.Term)
	r.readOnly.endLease()
	r.send(pb.Message{To: target, Type: pb.MsgTimeoutNow})
	return true
}

// forwardTransfer forwards a transfer request to the leader. It leaves m.From alone, because in this
// type of message that field names the target rather than the sender.
func (r *raft) forwardTransfer(m pb.Message) error {
	if r.lead == None {
		r.logger.Infof("%x has no leader at term %d: the transfer is dropped", r.id, r.Term)
		return nil
	}
	m.To = r.lead
	r.send(m)
	return nil
}
