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

// A member's own snapshot only sums up its log. A snapshot from the leader or from a restored backup
// holds a state that the log does not lead to. The checks in this file keep a server from mixing the two.

// ErrLostSnapshot means that the member cannot start without a snapshot whose file it has lost.
var ErrLostSnapshot = errors.New("a snapshot file is missing or damaged, and the log cannot replace it")

// CheckFallback returns an error that wraps [ErrLostSnapshot] if one of the valid snapshots is newer
// than f.Snapshot, and was not made from f.Entries.
//
// If the entry at its index has another term, the snapshot came from the leader, and replaced entries
// that were never committed. If it has term 1, in which no leader is elected, it came from a restore,
// whose keys are in no entry. In both cases, a new member that is sent the entries would get wrong keys.
func (f Found) CheckFallback(valid []walpb.Snapshot) error {
	for _, s := range valid {
		if s.Index <= f.Snapshot.Metadata.Index {
			continue
		}
		isLast := func(e raftpb.Entry) bool { return e.Index == s.Index && e.Term == s.Term }
		if s.Term == 1 || !slices.ContainsFunc(f.Entries, isLast) {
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
