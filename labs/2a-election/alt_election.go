//go:build ignore

// This is an alternative solution to lab 2A, which `go run ./labs verify` uses to prove that the tests
// accept more than one correct answer.
package paper

// electionTimeout starts a pre-vote or an election. This version uses if-else instead of an early return.
func (s *Server) electionTimeout() {
	if s.role == Candidate {
		s.fire(RuleCandidates4)
	} else {
		s.fire(RuleFollowers2)
	}
	if s.PreVote {
		s.startPreVote()
	} else {
		s.startElection(false)
	}
}

// onRequestVote responds to a request for a vote. This version checks each reason for refusing first,
// and grants the vote if none applies.
func (s *Server) onRequestVote(m Message) {
	request := m.Body.(*RequestVote)
	if s.votedFor != 0 && s.votedFor != m.From {
		s.reply(m, &RequestVoteReply{})
		return
	}
	if s.votedFor == 0 && s.disrupts(request) || !s.upToDate(request.LastLogIndex, request.LastLogTerm) {
		s.reply(m, &RequestVoteReply{})
		return
	}

	s.resetElectionTimer()
	s.votedFor = m.From
	s.fire(RuleRequestVote2)
	s.reply(m, &RequestVoteReply{VoteGranted: true})
}

// onRequestVoteReply records a vote, and makes the server the leader if it now has a majority. This
// version recounts all the votes each time.
func (s *Server) onRequestVoteReply(m Message) {
	p := s.peer(m.From)
	p.voteGranted = p.voteGranted || m.Body.(*RequestVoteReply).VoteGranted

	marks := 0
	for _, p := range s.peers {
		if p.voteGranted {
			marks++
		}
	}
	if 2*marks > len(s.peers) {
		s.fire(RuleCandidates2)
		s.becomeLeader()
	}
}

// becomeLeader makes the server the leader. This version builds a new list of peers, and appends the
// new term's empty entry before it changes the server's role.
func (s *Server) becomeLeader() {
	next := s.log.last() + 1
	peers := make([]peer, 0, len(s.peers))
	for _, p := range s.peers {
		peers = append(peers, peer{id: p.id, nextIndex: next, heardAt: s.clock})
	}
	s.peers = peers
	s.termStart = next

	s.appendToLog(nil)
	s.role, s.leader = Leader, s.ID
	s.fire(RuleLeaders1)
	s.heartbeat()
}
