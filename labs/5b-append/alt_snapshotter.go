//go:build ignore

// This is an alternative solution to lab 5B, which `go run ./labs verify` uses to prove that the tests
// accept more than one correct answer.
package snap

// LoadNewestAvailable puts the log's snapshot records in a set, instead of searching the list each time.
func (s *Snapshotter) LoadNewestAvailable(walSnaps []walpb.Snapshot) (*raftpb.Snapshot, error) {
	named := map[walpb.Snapshot]bool{}
	for _, w := range walSnaps {
		named[w] = true
	}
	return s.loadMatching(func(m raftpb.SnapshotMetadata) bool {
		return named[walpb.Snapshot{Index: m.Index, Term: m.Term}]
	})
}
