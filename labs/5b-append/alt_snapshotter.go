//go:build ignore

// This is an alternative solution to lab 5B, which `go run ./labs verify` uses to prove that the tests
// accept more than one correct answer.
package snap

// LoadNewestAvailable loads the newest snapshot that matches one of the log's snapshot records. This
// version puts the records in a set, instead of searching the list for each snapshot.
func (s *Snapshotter) LoadNewestAvailable(walSnaps []walpb.Snapshot) (*raftpb.Snapshot, error) {
	named := map[walpb.Snapshot]bool{}
	for _, w := range walSnaps {
		named[w] = true
	}
	return s.loadMatching(func(m raftpb.SnapshotMetadata) bool {
		return named[walpb.Snapshot{Index: m.Index, Term: m.Term}]
	})
}
