//go:build ignore

// This is an alternative solution to lab 2C, which `go run ./labs verify` uses to prove that the tests
// accept more than one correct answer.
package paper

// Compact replaces the log up to index with a snapshot of state. To detect that index has already been
// compacted, this version checks whether the log still has that entry.
func (s *Server) Compact(index uint64, state []byte) error {
	if s.lastApplied < index {
		return fmt.Errorf("compact up to %d: entries are applied only up to %d", index, s.lastApplied)
	}
	if e, ok := s.EntryAt(index); ok {
		s.log.compact(Snapshot{Index: e.Index, Term: e.Term, State: state})
	}
	return nil
}

// onInstallSnapshot handles a snapshot from the leader. This version queues the reply first, which is
// safe because the reply is not sent until the server's state has been saved.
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
