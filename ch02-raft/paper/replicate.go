package paper

// This file implements the leader's side of log replication (Raft §5.3). The follower's side is in
// append.go.
//
// The leader sends entries as soon as it has them, and advances nextIndex on the assumption that
// they will arrive. If some are lost, the follower rejects the next message, which at the latest is
// the next heartbeat. The leader then probes with empty messages to find the last entry that both
// logs share, and resumes from there. No separate retransmission timer is needed.

const (
	maxEntries = 64  // maximum number of entries in one message
	maxWindow  = 512 // number of unacknowledged entries at which sending to a follower pauses
)

// A refusal is an error that Propose or Read returns. It is a string type so that the errors can be
// constants.
type refusal string

func (r refusal) Error() string { return string(r) }

// These errors mean that the server rejected a request, which therefore had no effect.
const (
	ErrNotLeader    = refusal("paper: not the leader")
	ErrNoLeader     = refusal("paper: no leader known")
	ErrTransferring = refusal("paper: leadership is being transferred")
	ErrBusy         = refusal("paper: too many reads are waiting")
)

// Propose appends a command to the leader's log and sends it to the followers (Raft paper, Figure 2,
// rules 2 and 3 for leaders). A nil error does not guarantee that the command will be committed. The
// caller can be sure only once the command appears in Output.Committed.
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

// appendToLog adds an entry in the current term. The leader's own matchIndex does not advance until
// the entry has been saved (invariant P8 of [Server]).
func (s *Server) appendToLog(command []byte) {
	s.log.append(Entry{Index: s.log.last() + 1, Term: s.currentTerm, Command: command})
}

// tickLeader sends heartbeats once every HeartbeatTicks. If CheckQuorum is set, tickLeader also makes
// the leader step down after losing contact with a majority.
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

// lostMajority reports whether an election timeout has passed without replies from a majority
// (dissertation §6.2). A leader in that situation cannot serve its clients, and may already have been
// replaced.
func (s *Server) lostMajority() bool {
	s.self().heardAt = s.clock
	heard := reachedByMajority(s, func(p *peer) int64 { return p.heardAt })
	return s.clock-heard >= int64(s.ElectionTicks)
}

// heartbeat starts a new round of heartbeats (see reads.go) by sending AppendEntries to every
// follower, whether or not there are entries to send.
func (s *Server) heartbeat() {
	s.election.elapsed = 0 // a leader uses this timer for its heartbeats
	s.reading.round++
	for i := range s.peers {
		if p := &s.peers[i]; p.id != s.ID {
			s.sendAppend(p)
		}
	}
	s.confirmReads()
}

// mayStream reports whether the leader has more entries for p, and may send them without waiting for
// earlier entries to be acknowledged.
func (s *Server) mayStream(p *peer) bool {
	return !p.probing && p.nextIndex <= s.log.last() && p.nextIndex-p.matchIndex <= maxWindow
}

// sendAppend sends p the entries starting at p.nextIndex (Raft paper, Figure 2, rule 3 for leaders).
// If some of those entries have been compacted, sendAppend sends the snapshot instead (Raft §7).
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

// onAppendEntriesReply updates a follower's nextIndex and matchIndex according to that follower's reply
// (Raft paper, Figure 2, rule 3 for leaders).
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

// replicated records that follower p has saved all entries up to index. Replies can arrive out of
// order, so matchIndex is never moved backward.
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

// backUp moves nextIndex back after a follower has rejected AppendEntries. The basic algorithm goes
// back one entry per rejection. Instead, backUp uses the optimization from the end of §5.3 of the Raft
// paper, and skips a whole term of the follower's log at a time.
func (s *Server) backUp(p *peer, r *AppendEntriesReply) {
	stale := r.PrevLogIndex <= p.matchIndex || r.PrevLogIndex >= p.nextIndex
	if stale || p.probing && r.PrevLogIndex != p.nextIndex-1 {
		return // r is the reply to an outdated request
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

// advanceCommitIndex commits the highest entry that a majority has saved, provided that the entry
// belongs to the current term (Raft §5.3, §5.4.2; Figure 2, rule 4 for leaders).
//
// An entry from an earlier term can be stored on a majority and still be overwritten by a later
// leader, as Figure 8 shows. Such an entry is therefore committed only indirectly, along with the first
// entry of the current term.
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
