package paper

// Log replication (§5.3): the leader's side. The follower's is in append.go.
//
// The leader sends entries as soon as it has them and assumes that they arrive (nextIndex). A
// follower that lacks some reports it in reply to the next message, at the latest the next
// heartbeat. Then the leader looks for the last entry that both have, with empty messages
// (probing), and continues from there. There is no other state, and no other timer.

const (
	maxEntries = 64  // in one message
	maxWindow  = 512 // entries sent and not answered, to one follower
)

// refusal is an error of Propose and Read.
type refusal string

func (r refusal) Error() string { return string(r) }

// The errors of a request that the server cannot carry out. Nothing was done.
const (
	ErrNotLeader    = refusal("paper: not the leader")
	ErrNoLeader     = refusal("paper: no leader known")
	ErrTransferring = refusal("paper: leadership is being transferred")
	ErrBusy         = refusal("paper: too many reads are waiting")
)

// Propose appends a command to the leader's log and sends it to the followers (Rules for Servers,
// leaders 2 and 3). A nil error does not mean that the command is committed: it is when it appears
// in Output.Committed.
func (s *Server) Propose(command []byte) error {
	switch {
	case s.role != Leader:
		return ErrNotLeader
	case s.transfer.to != 0:
		return ErrTransferring
	case command == nil:
		command = []byte{} // nil marks the leader's own empty entry
	}
	s.fire(RuleLeaders2)
	s.appendToLog(command)
	for i := range s.peers {
		if p := &s.peers[i]; p.id != s.ID && s.mayStream(p) {
			s.sendAppend(p)
		}
	}
	s.check()
	return nil
}

// appendToLog adds an entry of the leader's term. The leader counts itself in matchIndex
// later, when the entry is saved (P8).
func (s *Server) appendToLog(command []byte) {
	s.log.append(Entry{Index: s.log.last() + 1, Term: s.currentTerm, Command: command})
}

// tickLeader sends heartbeats, and steps down if there is no majority (CheckQuorum).
func (s *Server) tickLeader() {
	s.tickTransfer()
	if s.CheckQuorum && s.lostMajority() {
		s.fire(RuleCheckQuorum)
		s.becomeFollower(s.currentTerm)
		return
	}
	if s.election.elapsed >= s.HeartbeatTicks {
		s.heartbeat()
	}
}

// lostMajority reports whether no majority has answered for an election timeout (dissertation
// §6.2). Then the leader cannot serve its clients, and the others may have elected a new one.
func (s *Server) lostMajority() bool {
	s.self().heardAt = s.clock
	heard := reachedByMajority(s, func(p *peer) int64 { return p.heardAt })
	return s.clock-heard >= int64(s.ElectionTicks)
}

// heartbeat sends AppendEntries to all followers, with the entries that they lack, or without any.
// It begins a new round.
func (s *Server) heartbeat() {
	s.election.elapsed = 0 // a leader's timer counts towards its heartbeats
	s.reading.round++
	for i := range s.peers {
		if p := &s.peers[i]; p.id != s.ID {
			s.sendAppend(p)
		}
	}
	s.confirmReads()
}

// mayStream reports whether there are entries to send, and they may be sent before earlier ones are
// acknowledged.
func (s *Server) mayStream(p *peer) bool {
	return !p.probing && p.nextIndex <= s.log.last() && p.nextIndex-p.matchIndex <= maxWindow
}

// sendAppend sends AppendEntries from nextIndex on (leaders 3), or the snapshot if the entry before
// nextIndex is compacted (§7).
func (s *Server) sendAppend(p *peer) {
	prev := p.nextIndex - 1
	prevTerm, ok := s.log.term(prev)
	if !ok {
		s.sendSnapshot(p)
		return
	}
	var entries []Entry
	if s.mayStream(p) {
		entries = s.log.from(p.nextIndex, maxEntries)
	}
	if len(entries) > 0 {
		s.fire(RuleLeaders3)
	}
	p.nextIndex += uint64(len(entries))
	s.send(p.id, &AppendEntries{
		PrevLogIndex: prev,
		PrevLogTerm:  prevTerm,
		Entries:      entries,
		Stamp:        s.stamp(),
		LeaderCommit: s.commitIndex,
	})
}

// onAppendEntriesReply updates nextIndex and matchIndex (leaders 3).
func (s *Server) onAppendEntriesReply(m Message) {
	r := m.Body.(*AppendEntriesReply)
	p := s.peer(m.From)
	s.noteReply(p, r.Stamp)
	if r.Success {
		s.replicated(p, r.MatchIndex)
	} else {
		s.backUp(p, r)
	}
}

// replicated records that the follower has everything up to index on disk. Replies may arrive in
// another order, so matchIndex only grows.
func (s *Server) replicated(p *peer, index uint64) {
	if index > s.log.last() || index < p.matchIndex {
		return
	}
	s.fire(RuleLeaders3Success)
	p.matchIndex = index
	if index+1 >= p.nextIndex {
		p.nextIndex = index + 1
		p.probing = false
	}
	s.advanceCommitIndex()
	s.finishTransfer(p)
	if s.mayStream(p) {
		s.sendAppend(p)
	}
}

// backUp decreases nextIndex after a follower's log did not agree with the leader's at
// PrevLogIndex. The paper's basic rule goes back by one entry; here one reply skips a whole term of
// the follower's log (end of §5.3).
func (s *Server) backUp(p *peer, r *AppendEntriesReply) {
	stale := r.PrevLogIndex <= p.matchIndex || r.PrevLogIndex >= p.nextIndex
	if stale || p.probing && r.PrevLogIndex != p.nextIndex-1 {
		return // the reply to an old message
	}
	s.fire(RuleLeaders3Conflict)
	next := r.ConflictIndex
	if index, ok := s.log.lastOfTerm(r.ConflictTerm); ok && index < r.PrevLogIndex && r.ConflictTerm != 0 {
		next = index + 1
	}
	p.nextIndex = max(p.matchIndex+1, next)
	p.probing = true
	s.sendAppend(p)
}

// advanceCommitIndex commits what a majority has saved, if it is of the current term
// (leaders 4; §5.3, §5.4.2). An entry of an earlier term can be on a majority and still be
// replaced by a later leader (Figure 8): it is committed with the first one of this term.
func (s *Server) advanceCommitIndex() {
	n := reachedByMajority(s, func(p *peer) uint64 { return p.matchIndex })
	if n <= s.commitIndex {
		return
	}
	if term, _ := s.log.term(n); term != s.currentTerm {
		s.fire(RuleLeaders4OldTerm)
		return
	}
	s.fire(RuleLeaders4)
	s.commitIndex = n
	s.confirmReads()
}
