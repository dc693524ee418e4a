package paper

import "fmt"

// Log compaction (§7). Each server makes its own snapshots; the leader sends its own to a follower
// that needs compacted entries.

// Compact replaces the log up to index, which must be applied, by the state of the state machine at
// that index. An index that is already compacted is no error, and changes nothing.
func (s *Server) Compact(index uint64, state []byte) error {
	if index > s.lastApplied {
		return fmt.Errorf("paper: cannot compact up to %d: entries are applied only up to %d", index, s.lastApplied)
	}
	if index <= s.log.snapshot.Index {
		return nil
	}
	term, _ := s.log.term(index)
	s.log.compact(Snapshot{Index: index, Term: term, State: state})
	return nil
}

// sendSnapshot sends the state instead of entries. If it is lost, the reply to the next heartbeat
// shows this, and it is sent again.
func (s *Server) sendSnapshot(p *peer) {
	s.fire(RuleLeadersSnapshot)
	p.nextIndex = s.log.first()
	p.probing = true
	s.send(p.id, &InstallSnapshot{Snapshot: s.log.snapshot, Stamp: s.stamp()})
}

// onInstallSnapshot is InstallSnapshot RPC, receiver 2 to 8 (Figure 13).
func (s *Server) onInstallSnapshot(m Message) {
	request := m.Body.(*InstallSnapshot)
	snapshot := request.Snapshot
	s.followLeader(m.From)
	switch {
	case snapshot.Index <= s.commitIndex:
		// An old message: this server already has these entries.
	case s.log.holds(snapshot.Index, snapshot.Term):
		s.fire(RuleInstallSnapshot6)
		s.commitTo(snapshot.Index) // the log has the entries, so the state is not needed
	default:
		s.fire(RuleInstallSnapshot8)
		s.install(snapshot)
	}
	s.reply(m, &InstallSnapshotReply{MatchIndex: s.commitIndex, Stamp: request.Stamp})
}

// install replaces the log by the snapshot, and hands the state to the state machine in Output.
func (s *Server) install(snapshot Snapshot) {
	s.log.compact(snapshot)
	s.commitIndex = snapshot.Index
	s.taken.entries = snapshot.Index
	s.taken.applied = snapshot.Index
	s.out.Snapshot = &snapshot
}

// onInstallSnapshotReply does the same as a successful reply to AppendEntries.
func (s *Server) onInstallSnapshotReply(m Message) {
	r := m.Body.(*InstallSnapshotReply)
	p := s.peer(m.From)
	s.noteReply(p, r.Stamp)
	s.replicated(p, r.MatchIndex)
}
