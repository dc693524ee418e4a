package paper

// This file implements leader election (Raft §5.2), including the restriction on which candidates may
// win (Raft §5.4.1). The functions appear in the order in which an election uses them.

// timer is the election timer, in ticks. The timeout is chosen at random so that two servers rarely
// campaign at the same time.
type timer struct{ elapsed, timeout int }

// resetElectionTimer restarts the election timer with a new random timeout. This happens when a server
// starts, hears from the leader of its current term, grants a vote, begins an election or a pre-vote,
// or steps down as leader.
//
// Rejecting a vote, receiving a stale message and merely learning of a later term do not restart the
// timer. Otherwise a server that cannot win could keep the others from ever campaigning.
func (s *Server) resetElectionTimer() {
	s.election = timer{timeout: s.ElectionTicks + s.Rand.IntN(s.ElectionTicks)}
}

// electionTimeout begins a campaign when the election timer expires (Raft paper, Figure 2, rule 2 for
// followers and rule 4 for candidates).
func (s *Server) electionTimeout() {
	rule := RuleFollowers2
	if s.role == Candidate {
		rule = RuleCandidates4
	}
	s.fire(rule)

	if s.PreVote {
		s.startPreVote()
		return
	}
	s.startElection(false)
}

// becomeFollower makes the server a follower in the given term. The term may be the current one, for
// example when a candidate loses or a leader steps down.
func (s *Server) becomeFollower(term uint64) {
	if term > s.currentTerm {
		s.currentTerm = term
		s.votedFor = 0
		s.leader = 0
	}
	if s.role == Leader {
		s.leader = 0
		s.resetElectionTimer()
	}

	s.role = Follower
	s.reading = reads{}
	s.transfer = transferState{}
}

// becomeCandidate starts a new term, in which the server votes for itself (Raft paper, Figure 2, rule 1
// for candidates).
func (s *Server) becomeCandidate() {
	s.becomeFollower(s.currentTerm + 1)
	s.role = Candidate
	s.votedFor = s.ID
	s.resetElectionTimer()
	for i := range s.peers {
		s.peers[i].voteGranted = s.peers[i].id == s.ID
	}
}

// startElection makes the server a candidate and asks all the others for their votes. The requests
// are sent only after the new term and the server's own vote are on disk. Otherwise the server could
// forget its vote in a crash, and then vote for someone else in a term that it had already won.
func (s *Server) startElection(transfer bool) {
	s.fire(RuleCandidates1)
	s.becomeCandidate()

	request := &RequestVote{LastLogIndex: s.log.last(), LastLogTerm: s.log.lastTerm(), Transfer: transfer}
	for i := range s.peers {
		if to := s.peers[i].id; to != s.ID {
			s.sendAfterSave(to, request)
		}
	}
	s.countVotes()
}

// onRequestVote handles a request for this server's vote (Raft paper, Figure 2, rule 2 for the
// receiver of RequestVote). A server casts one vote per term, for the first candidate whose log is at
// least as up to date as the server's own. The vote must be on disk before the reply is sent, because a
// server that forgot its vote in a crash could vote a second time.
func (s *Server) onRequestVote(m Message) {
	request := m.Body.(*RequestVote)
	free := s.votedFor == m.From || s.votedFor == 0 && !s.disrupts(request)
	granted := free && s.upToDate(request.LastLogIndex, request.LastLogTerm)

	if granted {
		s.fire(RuleRequestVote2)
		s.votedFor = m.From
		s.resetElectionTimer()
	} else if free {
		s.fire(RuleRequestVote2OldLog)
	} else {
		s.fire(RuleRequestVote2Voted)
	}
	s.reply(m, &RequestVoteReply{VoteGranted: granted})
}

// upToDate reports whether a log that ends with the given entry is at least as up to date as this
// server's log (Raft §5.4.1). The log whose last entry has the later term wins, and if the terms are
// equal, the longer log wins. This rule ensures that every future leader has all committed entries.
func (s *Server) upToDate(lastLogIndex, lastLogTerm uint64) bool {
	if lastLogTerm != s.log.lastTerm() {
		return lastLogTerm > s.log.lastTerm()
	}
	return lastLogIndex >= s.log.last()
}

// onRequestVoteReply records a vote. A duplicated reply is counted only once.
func (s *Server) onRequestVoteReply(m Message) {
	if m.Body.(*RequestVoteReply).VoteGranted {
		s.peer(m.From).voteGranted = true
		s.countVotes()
	}
}

// countVotes makes the candidate the leader once it has a majority of the votes (Raft paper, Figure 2,
// rule 2 for candidates).
func (s *Server) countVotes() {
	if s.votes() >= s.majority() {
		s.fire(RuleCandidates2)
		s.becomeLeader()
	}
}

func (s *Server) votes() (n int) {
	for i := range s.peers {
		if s.peers[i].voteGranted {
			n++
		}
	}
	return n
}

// becomeLeader makes the server the leader. The new leader assumes that every follower's log matches
// its own, so each nextIndex starts just past the end of the log. No follower has confirmed that
// assumption yet, so each matchIndex starts at 0.
//
// The new leader also appends an empty entry. Committing that entry commits all the entries from
// earlier terms that precede it, without having to wait for a client's command (Raft §5.4.2, §8).
func (s *Server) becomeLeader() {
	s.role = Leader
	s.leader = s.ID
	s.reading = reads{}
	s.transfer = transferState{}
	for i := range s.peers {
		p := &s.peers[i]
		*p = peer{id: p.id, nextIndex: s.log.last() + 1, heardAt: s.clock, acked: Stamp{SentAt: never}}
	}

	s.fire(RuleLeaders1)
	s.termStart = s.log.last() + 1
	s.appendToLog(nil)
	s.heartbeat()
}
