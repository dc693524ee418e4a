package durable

import (
	"fmt"
	"io"

	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/snap"
	"insideetcd/ch05-wal-snap/wal/walpb"
)

// Save appends entries and a HardState to the log, and syncs the log as described for [wal.WAL.Save].
// If the HardState commits the index of a recorded snapshot, Save also allows the segments that the
// snapshot replaces to be purged.
func (l *Log) Save(st raftpb.HardState, entries []raftpb.Entry) error {
	if !l.saving.CompareAndSwap(false, true) {
		panic("durable: two saves at the same time: the order of their entries is undefined")
	}
	defer l.saving.Store(false)

	l.mu.Lock()
	defer l.mu.Unlock()
	if err := l.wal.Save(st, entries); err != nil {
		return err
	}
	if st != (raftpb.HardState{}) {
		l.commit = st.Commit
	}
	return l.release()
}

// SaveSnapshot calls SaveSnapshotFile and then RecordSnapshot. If the snapshot came from the leader,
// the HardState in the same Ready must be saved afterward.
func (l *Log) SaveSnapshot(snapshot raftpb.Snapshot) error {
	file, err := l.SaveSnapshotFile(snapshot)
	if err != nil {
		return err
	}
	return l.RecordSnapshot(file)
}

// A SnapshotFile is proof that a snapshot's file is on disk. [Log.RecordSnapshot] requires one, so
// that the log never records a snapshot before its file exists (invariant D1 of [Log]).
type SnapshotFile struct{ record walpb.Snapshot }

// SaveSnapshotFile writes a snapshot to its file. It may run concurrently with Save.
func (l *Log) SaveSnapshotFile(snapshot raftpb.Snapshot) (SnapshotFile, error) {
	if err := l.snapshotter.SaveSnap(snapshot); err != nil {
		return SnapshotFile{}, fmt.Errorf("save snapshot %d: %w", snapshot.Metadata.Index, err)
	}
	return SnapshotFile{recordOf(snapshot)}, nil
}

// RecordSnapshot records a snapshot in the log, so that a restart can begin from it. It is harmless
// to record a snapshot after a newer one.
func (l *Log) RecordSnapshot(file SnapshotFile) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := l.wal.SaveSnapshot(file.record); err != nil {
		return fmt.Errorf("record snapshot %d in the log: %w", file.record.Index, err)
	}
	if file.record.Index > l.recorded.Index {
		l.recorded = file.record
	}
	return l.release()
}

// release unlocks the segments that the newest recorded snapshot replaces, so that they can be
// purged. It does nothing until a saved HardState has committed the snapshot's index.
//
// That HardState is always on disk by then. If it was saved before the snapshot was recorded, it was
// synced along with the snapshot's record. Otherwise Save synced it (invariant 6 of [wal.WAL]).
func (l *Log) release() error {
	if l.recorded.Index == l.valid.Index || l.commit < l.recorded.Index {
		return nil
	}
	if err := l.wal.ReleaseLockTo(l.recorded.Index); err != nil {
		return err
	}
	l.valid = l.recorded
	return nil
}

// The remaining methods handle the database that accompanies a snapshot from the leader, and appear
// in the order in which they are used. See db.go in package snap for the whole procedure.

// SaveDBFrom saves the database for the snapshot at index. See [snap.Snapshotter.SaveDBFrom].
func (l *Log) SaveDBFrom(r io.Reader, index uint64) (int64, error) {
	return l.snapshotter.SaveDBFrom(r, index)
}

// HasDB returns nil if a database has been received for the snapshot at index, and an error
// otherwise.
func (l *Log) HasDB(index uint64) error {
	_, err := l.snapshotter.DBFilePath(index)
	return err
}

// HoldDB locks the database that was received with the snapshot at index, until the database is
// installed. HoldDB must be called before SaveSnapshot, because Purge may remove an unlocked database.
func (l *Log) HoldDB(index uint64) (*snap.HeldDB, error) { return l.snapshotter.HoldDB(index) }

// RecoverDB makes sure that the named database is at least as new as the snapshot that LoadSnapshot
// returned, and reports whether it had to replace the database. It must be called before Load, while
// the database is closed.
func (l *Log) RecoverDB(snapshot raftpb.Snapshot, consistentIndex uint64, name string) (bool, error) {
	return l.snapshotter.RecoverDB(snapshot, consistentIndex, name)
}
