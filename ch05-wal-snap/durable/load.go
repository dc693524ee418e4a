package durable

import (
	"errors"
	"fmt"

	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/snap"
	"insideetcd/ch05-wal-snap/wal"
	"insideetcd/ch05-wal-snap/wal/walpb"
)

// Found is the state from which a member starts. Entries follow the snapshot without a gap. If
// the snapshot came from the leader, the entries that it replaced are not included.
type Found struct {
	Metadata  []byte          // that the log was created with
	Snapshot  raftpb.Snapshot // index 0: none
	HardState raftpb.HardState
	Entries   []raftpb.Entry
}

// LastIndex returns the last index in the log, or the snapshot's index.
func (f Found) LastIndex() uint64 {
	if n := len(f.Entries); n > 0 {
		return f.Entries[n-1].Index
	}
	return f.Snapshot.Metadata.Index
}

// NeverUsed reports whether the log has no state of raft: the member stopped during its first
// write and has promised nothing. If there are entries, the member writes them again when it
// begins.
func (f Found) NeverUsed() bool {
	return f.Snapshot.Metadata.Index == 0 && f.HardState == (raftpb.HardState{})
}

// Exist reports whether there is a log. Call Load if there is one, otherwise Create.
func (l *Log) Exist() bool { return l.files().Exist(l.WALDir()) }

// Create creates a log. metadata says to which member it belongs. If there is a snapshot, the log
// has been lost, and with it the member's votes and acknowledged entries; then Create returns an
// error.
func (l *Log) Create(metadata []byte) error {
	s, err := l.snapshotter.Load()
	if err == nil {
		return fmt.Errorf("%w: %s has a snapshot of index %d, but there is no log in %s", wal.ErrLostEntries, l.SnapDir(), s.Metadata.Index, l.WALDir())
	}
	if !errors.Is(err, snap.ErrNoSnapshot) {
		return err
	}
	w, err := l.files().Create(l.WALDir(), metadata)
	if err != nil {
		return fmt.Errorf("cannot create the write-ahead log: %w", err)
	}
	l.setWAL(w)
	return nil
}

// LoadSnapshot returns the newest valid snapshot; its index is 0 if there is none. It MUST be
// called BEFORE Load. The owner's database has to match the snapshot by then (RecoverDB).
func (l *Log) LoadSnapshot() (raftpb.Snapshot, error) {
	if err := l.snapshotter.RemoveLeftovers(); err != nil {
		return raftpb.Snapshot{}, err
	}
	named, err := l.files().ValidSnapshotEntries(l.WALDir())
	if err != nil {
		return raftpb.Snapshot{}, l.unreadable(err)
	}
	snapshot, err := l.snapshotter.LoadNewestAvailable(named)
	if errors.Is(err, snap.ErrNoSnapshot) {
		return raftpb.Snapshot{}, nil
	}
	if err != nil {
		return raftpb.Snapshot{}, err
	}
	return *snapshot, nil
}

// Load reads the log after the snapshot that LoadSnapshot returned, and opens it for saving.
// consistentIndex is the index of the last entry in the owner's database, 0 without a database.
// If it, or HardState.Commit, is larger than the last index, synced entries are missing; then
// Load returns an error and does not change the log. After an error no file stays open.
//
// Entries in the database were committed, even if the HardState that said so was not synced; so
// the returned HardState.Commit is at least consistentIndex. Otherwise a new leader could wait
// for ever: for a majority to confirm entries, while one of these members waits for a snapshot of
// them.
func (l *Log) Load(snapshot raftpb.Snapshot, consistentIndex uint64) (Found, error) {
	found, w, err := l.read(snapshot, l.files().Open, consistentIndex)
	if errors.Is(err, wal.ErrTorn) {
		found, w, err = l.repair(snapshot, consistentIndex)
	}
	if err != nil {
		return Found{}, err
	}
	l.setWAL(w)
	l.commit = found.HardState.Commit
	l.recorded = recordOf(snapshot)
	l.valid = l.recorded

	found.HardState.Commit = max(found.HardState.Commit, consistentIndex)
	return found, nil
}

type opener func(string, walpb.Snapshot) (*wal.WAL, error)

// read opens the log after the snapshot, and leaves it open if it is complete.
func (l *Log) read(snapshot raftpb.Snapshot, open opener, consistentIndex uint64) (Found, *wal.WAL, error) {
	w, err := open(l.WALDir(), recordOf(snapshot))
	if err != nil {
		return Found{}, nil, l.unreadable(err)
	}
	found := Found{Snapshot: snapshot}
	found.Metadata, found.HardState, found.Entries, err = w.ReadAll()
	if err != nil {
		err = l.unreadable(err)
	} else {
		err = wal.CheckComplete(found.LastIndex(), found.HardState.Commit, consistentIndex)
	}
	if err != nil {
		return Found{}, nil, errors.Join(err, w.Close())
	}
	return found, w, nil
}

// repair cuts off a record that a crash left incomplete. The rest of the log must be complete
// (D2), because a log that lost its end can look torn too.
func (l *Log) repair(snapshot raftpb.Snapshot, consistentIndex uint64) (Found, *wal.WAL, error) {
	_, rest, err := l.read(snapshot, l.files().OpenForRead, consistentIndex)
	if err == nil {
		err = rest.Close() // on Windows an open file cannot be shortened
	}
	if err != nil {
		return Found{}, nil, err
	}
	if _, err := l.files().Repair(l.WALDir()); err != nil {
		return Found{}, nil, fmt.Errorf("cannot repair the write-ahead log: %w", err)
	}
	return l.read(snapshot, l.files().Open, consistentIndex)
}

func (l *Log) unreadable(err error) error {
	return fmt.Errorf("cannot read the write-ahead log %s: %w", l.WALDir(), err)
}
