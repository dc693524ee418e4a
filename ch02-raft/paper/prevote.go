package paper

// PreVote (dissertation §9.6): a server asks first whether it could win, and begins a new term only
// then. So a server that was cut off returns with its old term, and no leader steps down because of
// it.

// mayHaveLeader reports whether this server is the leader, or heard one within the shortest
// election timeout. A start counts as hearing one: the server may have answered a leader just
// before the crash, and does not remember it.
func (s *Server) mayHaveLeader() bool {
	return s.role == Leader || s.sinceLeader < s.ElectionTicks
}

// disrupts reports whether a candidate is to be ignored: a server that cannot hear the leader must
// not depose it (dissertation §4.2.3). By answering a leader, a server promises to vote for no
// other server for the shortest election timeout. Leases rely on this promise. An election that the
// leader itself has asked for is allowed.
func (s *Server) disrupts(request *RequestVote) bool {
	return (s.CheckQuorum || s.LeaseRead) && s.mayHaveLeader() && !request.Transfer
}

// startPreVote asks all other servers. It makes no promise, so nothing has to be saved.
func (s *Server) startPreVote() {
	s.fire(RulePreVote1)
	s.becomeFollower(s.currentTerm)
	s.role = PreCandidate
	s.leader = 0
	s.resetElectionTimer()
	for i := range s.peers {
		p := &s.peers[i]
		p.voteGranted = p.id == s.ID
		if p.id != s.ID {
			s.send(p.id, &PreVote{LastLogIndex: s.log.last(), LastLogTerm: s.log.lastTerm()})
		}
	}
	s.countPreVotes()
}

// onPreVote answers as a RequestVote in the sender's next term would be answered, with one more
// condition: no leader was heard for the shortest election timeout. It changes no state of this
// server.
func (s *Server) onPreVote(m Message) {
	ask := m.Body.(*PreVote)
	yes := !s.mayHaveLeader() && s.upToDate(ask.LastLogIndex, ask.LastLogTerm)
	reply := Message{From: s.ID, To: m.From, Term: s.currentTerm, Body: &PreVoteReply{VoteGranted: yes}}
	if yes {
		s.fire(RulePreVote2)
		reply.Term = m.Term // the sender counts it in its own term
	} else {
		s.fire(RulePreVote2Refused)
	}
	s.out.SendAfterSave = append(s.out.SendAfterSave, reply)
}

// onPreVoteReply records a granted pre-vote.
func (s *Server) onPreVoteReply(m Message) {
	if m.Body.(*PreVoteReply).VoteGranted {
		s.peer(m.From).voteGranted = true
		s.countPreVotes()
	}
}

// countPreVotes starts the real election once a majority would vote for this server.
func (s *Server) countPreVotes() {
	if s.votes() >= s.majority() {
		s.fire(RulePreVote3)
		s.startElection(false)
	}
}
