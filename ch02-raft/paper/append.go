package paper

// This file implements the follower's side of log replication (Raft §5.3).

// followLeader is called when a message arrives from the leader of the current term. It restarts the
// election timer, and turns a candidate back into a follower (Raft §5.2; Figure 2, rule 2 for
// followers and rule 3 for candidates).
func (s *Server) followLeader(leader uint64) {
	if s.role != Follower {
		s.fire(RuleCandidates3)
		s.becomeFollower(s.currentTerm)
	}

	s.leader = leader
	s.sinceLeader = 0
	s.resetElectionTimer()
}

// onAppendEntries handles an AppendEntries request (Raft paper, Figure 2, rules 2 to 5 for the
// receiver). The request's entries must be on disk before the reply is sent, because the leader counts
// the reply toward the majority that commits those entries.
func (s *Server) onAppendEntries(m Message) {
	a := m.Body.(*AppendEntries)
	s.followLeader(m.From)

	if a.PrevLogIndex >= s.log.snapshot.Index && !s.log.holds(a.PrevLogIndex, a.PrevLogTerm) {
		s.fire(RuleAppendEntries2)
		s.reply(m, s.conflict(a))
		return
	}
	if !s.store(a.Entries) {
		return
	}

	match := a.PrevLogIndex + uint64(len(a.Entries))
	s.commitTo(min(a.LeaderCommit, match))
	s.reply(m, &AppendEntriesReply{Success: true, MatchIndex: match, Stamp: a.Stamp})
}

// conflict builds the reply to an AppendEntries request that does not match this server's log. If the
// log is too short, the reply tells the leader to retry from the end of the log. Otherwise the reply
// tells the leader to retry from the first uncommitted entry of the conflicting term.
func (s *Server) conflict(a *AppendEntries) *AppendEntriesReply {
	r := &AppendEntriesReply{PrevLogIndex: a.PrevLogIndex, ConflictIndex: s.log.last() + 1, Stamp: a.Stamp}
	if term, ok := s.log.term(a.PrevLogIndex); ok && a.PrevLogIndex > s.log.snapshot.Index {
		r.ConflictTerm = term
		r.ConflictIndex = max(s.log.firstOfTerm(a.PrevLogIndex), s.commitIndex+1)
	}
	return r
}

// store adds entries to the log, replacing any existing entries that conflict with them (Raft paper,
// Figure 2, rules 3 and 4 for the receiver of AppendEntries).
//
// The log is truncated only if there is a real conflict. Otherwise a delayed message could remove
// entries that a newer message had already delivered. Entries covered by the snapshot are skipped,
// since they are committed and must therefore match the leader's (Raft §5.4.3). If asked to replace a
// committed entry, which no correct leader would do, store returns false (invariant P4 of [Server]).
func (s *Server) store(entries []Entry) (ok bool) {
	for i, e := range entries {
		if e.Index < s.log.snapshot.Index || s.log.holds(e.Index, e.Term) {
			continue
		}
		if e.Index <= s.commitIndex {
			return false
		}

		if e.Index <= s.log.last() {
			s.fire(RuleAppendEntries3)
			s.cutFrom(e.Index)
		}
		s.fire(RuleAppendEntries4)
		s.log.append(entries[i:]...)
		return true
	}
	return true
}

// cutFrom discards the entry at index and all later entries. They must all be uncommitted.
func (s *Server) cutFrom(index uint64) {
	if index <= s.commitIndex {
		s.panicInvariant("P4: entry %d to be cut off, committed up to %d", index, s.commitIndex)
	}
	if s.role == Leader {
		s.panicInvariant("P5: entry %d to be cut off at a leader", index)
	}

	s.log.cutFrom(index)
	s.taken.entries = min(s.taken.entries, index-1)
}

// commitTo advances commitIndex to index (Raft paper, Figure 2, rule 5 for the receiver of
// AppendEntries). The caller must know that the log matches the leader's log up to index. Entries that
// are not known to match may be left over from an old leader.
func (s *Server) commitTo(index uint64) {
	if index > s.commitIndex {
		s.fire(RuleAppendEntries5)
		s.commitIndex = index
	}
}
