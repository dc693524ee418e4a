//go:build ignore

// This is an alternative solution to lab 2B, which `go run ./labs verify` uses to prove that the tests
// accept more than one correct answer.
package paper

// advanceCommitIndex commits the entries that a majority has stored. This version tries each index in
// turn, following Figure 2 of the Raft paper literally.
func (s *Server) advanceCommitIndex() {
	for n := s.log.last(); n > s.commitIndex && s.log.holds(n, s.currentTerm); n-- {
		copies := 0
		for _, p := range s.peers {
			if p.matchIndex >= n {
				copies++
			}
		}
		if copies >= s.majority() {
			s.commitIndex = n
			s.fire(RuleLeaders4)
			s.confirmReads()
		}
	}
}

// backUp moves nextIndex back after a follower has rejected AppendEntries. This version first computes
// the range of indexes for which it expects a rejection, and ignores rejections outside that range.
func (s *Server) backUp(p *peer, r *AppendEntriesReply) {
	lowest := p.matchIndex + 1
	if p.probing {
		lowest = max(lowest, p.nextIndex-1)
	}
	if r.PrevLogIndex < lowest || r.PrevLogIndex >= p.nextIndex {
		return
	}

	p.probing = true
	p.nextIndex = r.ConflictIndex
	if index, ok := s.log.lastOfTerm(r.ConflictTerm); ok && r.ConflictTerm > 0 {
		p.nextIndex = index + 1
	}
	p.nextIndex = max(p.nextIndex, p.matchIndex+1)
	s.sendAppend(p)
	s.fire(RuleLeaders3Conflict)
}
