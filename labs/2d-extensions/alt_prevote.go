//go:build ignore

// Another solution of lab 2D. `go run ./labs verify` proves that it passes, too.
package paper

// onPreVote refuses with an ordinary reply.
func (s *Server) onPreVote(m Message) {
	if ask := m.Body.(*PreVote); s.mayHaveLeader() || !s.upToDate(ask.LastLogIndex, ask.LastLogTerm) {
		s.reply(m, &PreVoteReply{})
		return
	}
	s.fire(RulePreVote2)
	grant := Message{From: s.ID, To: m.From, Term: m.Term, Body: &PreVoteReply{VoteGranted: true}}
	s.out.SendAfterSave = append(s.out.SendAfterSave, grant)
}

// startPreVote does not become a follower first.
func (s *Server) startPreVote() {
	s.role = PreCandidate
	s.leader = 0
	s.reading = reads{}
	for _, id := range s.Servers {
		s.peer(id).voteGranted = false
		if id != s.ID {
			s.send(id, &PreVote{LastLogIndex: s.log.last(), LastLogTerm: s.log.lastTerm()})
		}
	}
	s.self().voteGranted = true
	s.resetElectionTimer()
	s.fire(RulePreVote1)
	s.countPreVotes()
}
