package paper

// Output is what a server wants done. The order is the contract:
//
//   - Send may leave at once, also BEFORE Save is durable: a leader's entries travel while it
//     writes them (dissertation §10.2.1).
//   - SendAfterSave MUST NOT leave before Save is durable: votes, and replies that acknowledge
//     entries.
//   - Snapshot, then Committed are applied AFTER Save is durable.
//   - Reads may be answered AFTER everything up to their Index is applied.
//
// One Save is under way at a time: what arrives while the disk is busy is written together in the
// next one (group commit). Send and Committed do not wait for that.
type Output struct {
	Save          Save
	Send          []Message
	SendAfterSave []Message
	Snapshot      *Snapshot // replaces the state machine's state
	Committed     []Entry
	Reads         []ReadState
	Rules         []Rule              // that fired, with Config.Explain,
	Values        []map[string]string // and for each the values that it saw
}

// Save is a change of the persistent state, durable as a whole: Saved and SendAfterSave wait for
// all of it. A crash may leave any part of a save, but no entry without those before it, and no
// entry without the snapshot that comes with it.
type Save struct {
	State    *HardState // nil: unchanged
	Snapshot *Snapshot  // replaces the log up to its Index, or all of it if the log does not hold its last entry
	Entries  []Entry    // replace the log from the first of them on
}

// HardState is the persistent state of Figure 2, without the log.
type HardState struct {
	CurrentTerm, VotedFor uint64
}

// taken records what Take has already returned.
type taken struct {
	term, vote        uint64
	entries, snapshot uint64 // up to this index
	applied           uint64
	saving            bool     // a Save is under way,
	last              position // and this is its last entry
}

// Take returns what is to be done now; false if there is nothing. Its slices belong to the caller.
// Entries and messages are shared with the server, and must not be changed.
func (s *Server) Take() (Output, bool) {
	out := Output{Send: s.out.Send, Reads: s.out.Reads}
	s.out.Send, s.out.Reads = nil, nil
	if !s.taken.saving {
		s.takeSave(&out)
	}
	if upTo := min(s.commitIndex, s.taken.entries); s.taken.applied < upTo {
		s.fire(RuleAllServers1)
		out.Committed = s.log.from(s.taken.applied+1, int(upTo-s.taken.applied))
		s.taken.applied = upTo
	}
	out.Rules, out.Values = s.out.Rules, s.out.Values
	s.out.Rules, s.out.Values = nil, nil
	return out, !out.isEmpty()
}

// takeSave adds what is to be saved, and everything that waits for it.
func (s *Server) takeSave(out *Output) {
	t := &s.taken
	if t.term != s.currentTerm || t.vote != s.votedFor {
		t.term, t.vote = s.currentTerm, s.votedFor
		out.Save.State = &HardState{CurrentTerm: t.term, VotedFor: t.vote}
	}
	if t.snapshot != s.log.snapshot.Index {
		t.snapshot = s.log.snapshot.Index
		snapshot := s.log.snapshot
		out.Save.Snapshot = &snapshot
	}
	if last := s.log.last(); t.entries < last {
		out.Save.Entries = s.log.from(t.entries+1, int(last-t.entries))
		t.entries = last
	}
	out.SendAfterSave, out.Snapshot = s.out.SendAfterSave, s.out.Snapshot
	s.out.SendAfterSave, s.out.Snapshot = nil, nil
	t.saving = !out.Save.isEmpty()
	t.last = position{}
	if n := len(out.Save.Entries); n > 0 {
		last := out.Save.Entries[n-1]
		t.last = position{index: last.Index, term: last.Term}
	}
}

func (o *Output) isEmpty() bool {
	return o.Save.isEmpty() && o.Snapshot == nil &&
		len(o.Send)+len(o.SendAfterSave)+len(o.Committed)+len(o.Reads)+len(o.Rules) == 0
}

func (s *Save) isEmpty() bool { return s.State == nil && s.Snapshot == nil && len(s.Entries) == 0 }

// Saved reports that the Save under way is durable. Only now the leader counts itself (P8). Entries
// of its own term have only one version, so the durable entries are those of its log.
func (s *Server) Saved() {
	saved := s.taken.last
	s.taken.saving = false
	if s.role != Leader || saved.term != s.currentTerm {
		return
	}
	if self := s.self(); saved.index > self.matchIndex {
		self.matchIndex = saved.index
		s.advanceCommitIndex()
	}
	s.check()
}

// Applied reports that the state machine holds everything up to index.
func (s *Server) Applied(index uint64) {
	s.lastApplied = max(s.lastApplied, index)
	s.check()
}
