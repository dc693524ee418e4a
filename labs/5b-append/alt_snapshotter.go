//go:build ignore

// Another solution of lab 5B. `go run ./labs verify` proves that it passes, too.
package snap

// LoadNewestAvailable uses a set.
func (s *Snapshotter) LoadNewestAvailable(walSnaps []walpb.Snapshot) (*raftpb.Snapshot, error) {
	named := map[walpb.Snapshot]bool{}
	for _, w := range walSnaps {
		named[w] = true
	}
	return s.loadMatching(func(m raftpb.SnapshotMetadata) bool { return named[walpb.Snapshot{Index: m.Index, Term: m.Term}] })
}
