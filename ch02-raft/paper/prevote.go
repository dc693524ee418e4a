package paper

// This file implements PreVote (dissertation §9.6). A server first asks the others whether it could
// win an election, and starts a new term only if a majority says yes. A server that has been
// partitioned therefore rejoins with its old term, and does not force the leader to step down.

// mayHaveLeader reports whether this server is the leader, or has heard from a leader within the
// minimum election timeout. Starting up counts as hearing from a leader, because the server may have
// replied to a leader just before a crash and would not remember doing so.
func (s *Server) mayHaveLeader() bool {
	return s.role == Leader || s.sinceLeader < s.ElectionTicks
}

// disrupts reports whether a vote request should be ignored because the cluster appears to have a
// leader. A server that cannot hear the leader must not be able to depose that leader (dissertation
// §4.2.3).
//
// In effect, a server that replies to a leader promises not to vote for anyone else for the minimum
// election timeout, and lease reads depend on that promise. The exception is an election that the
// leader itself has asked for in order to transfer leadership.
func (s *Server) disrupts(request *RequestVote) bool {
	return (s.CheckQuorum || s.LeaseRead) && s.mayHaveLeader() && !request.Transfer
}

// startPreVote asks all the other servers for their pre-votes. A pre-vote request changes no persistent
// state, so the requests need not wait for the disk.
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

// onPreVote grants a pre-vote if the sender's log is up to date and this server has not heard from a
// leader within the minimum election timeout. Unlike a real vote, a pre-vote does not change the
// server's term, vote or timer.
func (s *Server) onPreVote(m Message) {
	ask := m.Body.(*PreVote)
	yes := !s.mayHaveLeader() && s.upToDate(ask.LastLogIndex, ask.LastLogTerm)
	reply := Message{From: s.ID, To: m.From, Term: s.currentTerm, Body: &PreVoteReply{VoteGranted: yes}}
	if yes {
		s.fire(RulePreVote2)
		reply.Term = m.Term // otherwise the sender might discard the reply as stale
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
