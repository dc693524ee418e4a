package raft

import (
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch03-etcdraft/tracker"
)

// Leadership transfer (Raft thesis §3.10): the leader accepts no more proposals, sends the target
// all entries and tells it to campaign at once. If that does not succeed within an election
// timeout, the leader continues.

// handleTransferLeader begins a transfer to m.From, and ends an earlier one. A transfer to the
// leader itself only ends the earlier one; a target that was already told to campaign does so in
// any case.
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

// tryHandOver tells the target to campaign, once it has the whole log.
func (r *raft) maybeSendTimeoutNow(target uint64, pr *tracker.Progress) bool {
	if pr.Match != r.raftLog.lastIndex() {
		return false
	}
	r.logger.Infof("%x tells %x to take over at term %d", r.id, target, r.Term)
	r.readOnly.endLease()
	r.send(pb.Message{To: target, Type: pb.MsgTimeoutNow})
	return true
}

// forwardTransfer sends the request to the leader. From is the target, not this node.
func (r *raft) forwardTransfer(m pb.Message) error {
	if r.lead == None {
		r.logger.Infof("%x has no leader at term %d: the transfer is dropped", r.id, r.Term)
		return nil
	}
	m.To = r.lead
	r.send(m)
	return nil
}
