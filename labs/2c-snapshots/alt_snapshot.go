//go:build ignore

// Another solution of lab 2C. `go run ./labs verify` proves that it passes, too.
package paper

// Compact asks the log whether it still has the entry.
func (s *Server) Compact(index uint64, state []byte) error {
	if s.lastApplied < index {
		return fmt.Errorf("compact up to %d: entries are applied only up to %d", index, s.lastApplied)
	}
	if e, ok := s.EntryAt(index); ok {
		s.log.compact(Snapshot{Index: e.Index, Term: e.Term, State: state})
	}
	return nil
}

// onInstallSnapshot replies first: the reply waits for the save in any case.
func (s *Server) onInstallSnapshot(m Message) {
	s.followLeader(m.From)
	r := m.Body.(*InstallSnapshot)
	index := r.Snapshot.Index
	s.reply(m, &InstallSnapshotReply{MatchIndex: max(index, s.commitIndex), Stamp: r.Stamp})
	if index <= s.commitIndex {
		return
	}
	if e, ok := s.EntryAt(index); ok && e.Term == r.Snapshot.Term {
		s.fire(RuleInstallSnapshot6)
		s.commitIndex = index
		return
	}
	s.install(r.Snapshot)
	s.fire(RuleInstallSnapshot8)
}
