package paper

// This file implements leadership transfer (dissertation §3.10). The leader stops accepting commands,
// brings the target's log up to date, and tells the target to start an election immediately. The
// target normally wins, because it has the whole log and campaigns before anyone else. If it has not
// won after an election timeout, the leader resumes accepting commands.

// transferState describes a leadership transfer in progress.
type transferState struct {
	to    uint64 // the target, or 0 if there is no transfer
	ticks int    // time since the transfer began
	sent  bool   // whether TimeoutNow has been sent
}

// Transfer starts transferring leadership to another server. It does nothing if s is not the leader,
// if the target is not another member of the cluster, or if the same transfer is already in progress.
func (s *Server) Transfer(to uint64) {
	p := s.peer(to)
	if s.role != Leader || p == nil || to == s.ID || to == s.transfer.to {
		return
	}

	s.fire(RuleTransfer1)
	s.transfer = transferState{to: to}
	s.finishTransfer(p)
	if !s.transfer.sent {
		s.sendAppend(p)
	}
	s.check()
}

// finishTransfer sends TimeoutNow if p is the target of a leadership transfer and has the whole log.
// After that, the leader must not rely on its lease for the rest of the term, because the other
// servers will vote in p's election even though they have just heard from the leader.
func (s *Server) finishTransfer(p *peer) {
	if s.transfer.to != p.id || s.transfer.sent || p.matchIndex < s.log.last() {
		return
	}

	s.fire(RuleTransfer2)
	s.transfer.sent = true
	s.reading.noLease = true
	s.send(p.id, &TimeoutNow{})
}

// tickTransfer abandons a transfer that has not completed within an election timeout.
func (s *Server) tickTransfer() {
	if s.transfer.to == 0 {
		return
	}
	s.transfer.ticks++
	if s.transfer.ticks >= s.ElectionTicks {
		s.transfer = transferState{}
	}
}

// onTimeoutNow starts an election, without a pre-vote.
func (s *Server) onTimeoutNow(Message) {
	s.fire(RuleTransfer3)
	s.startElection(true)
}
