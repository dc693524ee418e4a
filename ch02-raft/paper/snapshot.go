package paper

import "fmt"

// This file implements log compaction (Raft §7). Each server takes its snapshots independently. The
// leader sends its snapshot only to a follower that needs entries which have been compacted.

// Compact replaces the log up to index with a snapshot. The state argument must be the contents of the
// state machine at that index. Compact returns an error if the entry at index has not been applied yet,
// and does nothing if the entry has already been compacted.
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

// sendSnapshot sends the leader's snapshot to p. If the message is lost, p rejects the next
// heartbeat, which causes the snapshot to be sent again.
func (s *Server) sendSnapshot(p *peer) {
	s.fire(RuleLeadersSnapshot)
	p.nextIndex = s.log.first()
	p.probing = true
	s.send(p.id, &InstallSnapshot{Snapshot: s.log.snapshot, Stamp: s.stamp()})
}

// onInstallSnapshot handles a snapshot from the leader (Raft paper, Figure 13, rules 2 to 8 for the
// receiver).
func (s *Server) onInstallSnapshot(m Message) {
	request := m.Body.(*InstallSnapshot)
	snapshot := request.Snapshot
	s.followLeader(m.From)

	switch {
	case snapshot.Index <= s.commitIndex:
		// The message is outdated. This server has already committed these entries.
	case s.log.holds(snapshot.Index, snapshot.Term):
		s.fire(RuleInstallSnapshot6)
		s.commitTo(snapshot.Index) // the log has the entries, so the snapshot's contents are not needed
	default:
		s.fire(RuleInstallSnapshot8)
		s.install(snapshot)
	}
	s.reply(m, &InstallSnapshotReply{MatchIndex: s.commitIndex, Stamp: request.Stamp})
}

// install replaces the log with the snapshot, and queues the snapshot for the state machine.
func (s *Server) install(snapshot Snapshot) {
	s.log.compact(snapshot)
	s.commitIndex = snapshot.Index
	s.taken.entries = snapshot.Index
	s.taken.applied = snapshot.Index
	s.out.Snapshot = &snapshot
}

// onInstallSnapshotReply treats an InstallSnapshotReply like a successful AppendEntriesReply.
func (s *Server) onInstallSnapshotReply(m Message) {
	r := m.Body.(*InstallSnapshotReply)
	p := s.peer(m.From)
	s.noteReply(p, r.Stamp)
	s.replicated(p, r.MatchIndex)
}
