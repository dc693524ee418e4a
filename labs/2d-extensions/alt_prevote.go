//go:build ignore

// This is an alternative solution to lab 2D, which `go run ./labs verify` uses to prove that the tests
// accept more than one correct answer.
package paper

// onPreVote responds to a pre-vote request. This version uses s.reply to refuse, and builds the message
// by hand only when it grants the pre-vote.
func (s *Server) onPreVote(m Message) {
	if ask := m.Body.(*PreVote); s.mayHaveLeader() || !s.upToDate(ask.LastLogIndex, ask.LastLogTerm) {
		s.reply(m, &PreVoteReply{})
		return
	}

	s.fire(RulePreVote2)
	grant := Message{From: s.ID, To: m.From, Term: m.Term, Body: &PreVoteReply{VoteGranted: true}}
	s.out.SendAfterSave = append(s.out.SendAfterSave, grant)
}

// startPreVote asks the other servers whether they would vote for this server. This version resets the
// necessary fields directly, instead of becoming a follower first.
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
