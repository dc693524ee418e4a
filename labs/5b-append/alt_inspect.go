//go:build ignore

// This is an alternative solution to lab 5B, which `go run ./labs verify` uses to prove that the tests
// accept more than one correct answer.
package wal

// ValidSnapshotEntries returns the snapshot records in the log that a restart can use. This version reads
// the log twice, first to find the last HardState and then to collect the snapshots.
func (c Config) ValidSnapshotEntries(dir string) (valid []walpb.Snapshot, err error) {
	var last raftpb.HardState
	for _, wanted := range []int64{StateType, SnapshotType} {
		err := c.scanFrom(dir, func(d *decoder, rec walpb.Record) error {
			if rec.Type != wanted {
				return nil
			}
			if wanted == StateType {
				return last.Unmarshal(rec.Data)
			}
			var s walpb.Snapshot
			if err := s.Unmarshal(rec.Data); err != nil {
				return err
			}
			if s.Index <= last.Commit && !d.skippedFrom(s.Index) {
				valid = append(valid, s)
			}
			return nil
		})
		if err != nil && !errors.Is(err, ErrTorn) {
			return nil, err
		}
	}
	return valid, nil
}
