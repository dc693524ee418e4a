package paper

// Output is the work that a server asks its caller to do. The caller must respect this ordering:
//
//   - The messages in Send may be sent immediately, even before Save is durable. This lets a leader
//     replicate entries while it is still writing them (dissertation §10.2.1).
//   - The messages in SendAfterSave must not be sent until Save is durable, because they include
//     votes and acknowledgments of entries.
//   - Snapshot and Committed are applied to the state machine, in that order, after Save is durable.
//   - Each of the Reads may be served once all entries up to its Index have been applied.
//
// Only one Save is in progress at a time. Changes that are made while the disk is busy are batched
// into the next Save (group commit). Send and Committed are not held back in the meantime.
type Output struct {
	Save          Save
	Send          []Message
	SendAfterSave []Message
	Snapshot      *Snapshot // if not nil, replaces the contents of the state machine
	Committed     []Entry
	Reads         []ReadState

	// If Config.Explain is set, Rules lists the Raft rules that the server followed, and Values[i]
	// describes the server's state when it followed Rules[i].
	Rules  []Rule
	Values []map[string]string
}

// A Save is a change to the persistent state. The caller must make the whole change durable before
// calling [Server.Saved] or sending Output.SendAfterSave. A crash may leave only part of a Save on disk.
// However, if an entry survives, the entries before it and the Save's snapshot must survive too.
type Save struct {
	// State is nil if the term and the vote are unchanged.
	State *HardState

	// Snapshot, if not nil, replaces the stored log up to Snapshot.Index. If the log does not contain
	// the snapshot's last entry, the snapshot replaces the whole log.
	Snapshot *Snapshot

	// Entries replace everything in the stored log from Entries[0].Index onward.
	Entries []Entry
}

// HardState is a server's persistent state apart from its log (Raft paper, Figure 2).
type HardState struct {
	CurrentTerm, VotedFor uint64
}

// The taken type records which work [Server.Take] has already handed to the caller.
type taken struct {
	term, vote        uint64
	entries, snapshot uint64 // indexes of the last entry and the last snapshot handed out for saving
	applied           uint64
	saving            bool     // whether a Save is in progress
	last              position // last entry of the Save in progress
}

// Take returns the work that is ready to be done, or false if there is none. The returned slices
// belong to the caller, but entries and messages are shared with the server and must not be modified.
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

// takeSave fills in out with the changes that need saving, and with the messages and the snapshot that
// must wait until those changes are saved.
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

// Saved tells the server that the Save in progress has become durable. Only now may a leader count
// itself toward the majority for the saved entries (invariant P8 of [Server]). The leader does so only
// if the last saved entry is from the current term, because older entries may have been replaced while
// the disk was busy.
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

// Applied tells the server that the state machine has applied all entries up to index.
func (s *Server) Applied(index uint64) {
	s.lastApplied = max(s.lastApplied, index)
	s.check()
}
