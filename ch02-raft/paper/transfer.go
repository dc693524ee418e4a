package paper

// Leadership transfer (dissertation §3.10): the leader takes no new commands, brings the chosen
// server's log up to date, and asks it to start an election at once. Its log is up to date and no
// other server campaigns, so it wins. If it does not, the leader accepts commands again after an
// election timeout.

// handover is a transfer under way; to 0: none.
type transferState struct {
	to    uint64 // the target, or 0 if there is no transfer
	ticks int    // time since the transfer began
	sent  bool   // whether TimeoutNow has been sent
}

// Transfer asks the leader to hand over to another server. A server that is not the leader ignores
// it, and so does a leader if the server is itself or not of this cluster.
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

// finishTransfer sends TimeoutNow once the chosen server has the whole log. From then on the leader
// must not use its lease in this term: voters accept an election that the leader has asked for.
func (s *Server) finishTransfer(p *peer) {
	if s.transfer.to != p.id || s.transfer.sent || p.matchIndex < s.log.last() {
		return
	}
	s.fire(RuleTransfer2)
	s.transfer.sent = true
	s.reading.noLease = true
	s.send(p.id, &TimeoutNow{})
}

// tickTransfer gives up after an election timeout.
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
