package paper

// Leader election, §5.2, and which candidate may win it, §5.4.1. Each function is one step of an
// election, in the order in which they happen.

// timer of an election: it expires after a random time, so that two servers rarely campaign at
// once.
type timer struct{ elapsed, timeout int }

// resetElectionTimer restarts the timer when a server hears the leader OF ITS OWN TERM, when it
// grants a vote, when it starts a campaign (also a pre-vote), when a leader becomes a follower
// (leaders have no such timer), and at the start. A message of an old term, a refused vote or a
// higher term alone does not restart it: a server that only disturbs must not keep others from
// campaigning.
func (s *Server) resetElectionTimer() {
	s.election = timer{timeout: s.ElectionTicks + s.Rand.IntN(s.ElectionTicks)}
}

// electionTimeout begins a campaign (Rules for Servers, followers 2 and candidates 4).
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

// becomeFollower returns to the follower's role: in a new term, or in the same one if a candidate
// lost or a leader stepped down.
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

// becomeCandidate begins a new term, and the server votes for itself (Rules for Servers, candidates
// 1).
func (s *Server) becomeCandidate() {
	s.becomeFollower(s.currentTerm + 1)
	s.role = Candidate
	s.votedFor = s.ID
	s.resetElectionTimer()
	for i := range s.peers {
		s.peers[i].voteGranted = s.peers[i].id == s.ID
	}
}

// startElection campaigns: RequestVote to all others. The requests leave after the new term and the
// server's own vote are on disk. Otherwise the server could forget its vote in a crash, and vote
// for another server in a term that it has won.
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

// onRequestVote is RequestVote RPC, receiver 2: one vote a term, for the first candidate whose log
// is at least as up-to-date as this server's. The vote is on disk BEFORE the reply leaves: a server
// that forgets its vote gives a second one.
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

// upToDate compares logs by their last entries (§5.4.1): the later term wins; in the same
// term, the longer log. It keeps every committed entry in the log of every future leader.
func (s *Server) upToDate(lastLogIndex, lastLogTerm uint64) bool {
	if lastLogTerm != s.log.lastTerm() {
		return lastLogTerm > s.log.lastTerm()
	}
	return lastLogIndex >= s.log.last()
}

// onRequestVoteReply records a vote. It counts once, however often the reply arrives.
func (s *Server) onRequestVoteReply(m Message) {
	if m.Body.(*RequestVoteReply).VoteGranted {
		s.peer(m.From).voteGranted = true
		s.countVotes()
	}
}

// countVotes makes the candidate the leader once it has a majority (candidates 2).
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

// becomeLeader begins the leadership. The leader assumes that all logs equal its own (nextIndex),
// and does not know yet what they hold (matchIndex). It appends an empty entry: once this is
// committed, all entries of earlier terms are known to be committed too (§5.4.2, §8).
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
