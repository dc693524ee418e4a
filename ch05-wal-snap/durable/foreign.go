package durable

import (
	"errors"
	"fmt"
	"slices"

	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/snap"
	"insideetcd/ch05-wal-snap/wal"
	"insideetcd/ch05-wal-snap/wal/walpb"
)

// A member's own snapshot can be rebuilt by replaying its log. A snapshot from the leader or from a
// restored backup cannot. A server uses the checks in this file to tell the two kinds apart.

// ErrLostSnapshot means that the member cannot start without a snapshot whose file it has lost.
var ErrLostSnapshot = errors.New("a snapshot file is missing or damaged, and the log cannot replace it")

// CheckFallback returns an error that wraps [ErrLostSnapshot] if one of the valid snapshots is newer
// than f.Snapshot, and was not made from f.Entries.
//
// A snapshot that matches no entry came from the leader, and may have replaced entries that were never
// committed. A snapshot of term 1, in which no leader is elected, is assumed to come from a restore,
// whose keys are in no entry. In both cases, a new member that is sent the entries would get wrong keys.
func (f Found) CheckFallback(valid []walpb.Snapshot) error {
	for _, s := range valid {
		if s.Index <= f.Snapshot.Metadata.Index {
			continue
		}
		matches := func(e raftpb.Entry) bool { return e.Index == s.Index && e.Term == s.Term }
		if s.Term == 1 || !slices.ContainsFunc(f.Entries, matches) {
			return fmt.Errorf("%w: %s", ErrLostSnapshot, snap.FileName(s.Term, s.Index))
		}
	}
	return nil
}

// LastRecordedIndex returns the highest index of any snapshot that the log records, valid or not. It
// reads the whole log, and must be called after Load.
func (l *Log) LastRecordedIndex() (index uint64, err error) {
	err = l.files().Scan(l.WALDir(), func(_ wal.Location, rec walpb.Record) error {
		if rec.Type != wal.SnapshotType {
			return nil
		}
		var s walpb.Snapshot
		err := s.Unmarshal(rec.Data)
		index = max(index, s.Index)
		return err
	})
	return index, err
}
