package durable

import (
	"errors"
	"fmt"

	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/snap"
	"insideetcd/ch05-wal-snap/wal"
	"insideetcd/ch05-wal-snap/wal/walpb"
)

// Found is the state that a member finds on disk when it starts. The entries follow the snapshot
// without a gap. They do not include any that were replaced by a snapshot from the leader.
type Found struct {
	Metadata  []byte          // the metadata that was passed to Create
	Snapshot  raftpb.Snapshot // has index 0 if there is no snapshot
	HardState raftpb.HardState
	Entries   []raftpb.Entry
}

// LastIndex returns the index of the last entry, or of the snapshot if there are no entries.
func (f Found) LastIndex() uint64 {
	if n := len(f.Entries); n > 0 {
		return f.Entries[n-1].Index
	}
	return f.Snapshot.Metadata.Index
}

// NeverUsed reports whether the log has neither a snapshot nor a HardState. If so, the member stopped
// before it finished its first Save, and has never cast a vote or acknowledged an entry. It can
// safely start afresh, overwriting any entries in the log.
func (f Found) NeverUsed() bool {
	return f.Snapshot.Metadata.Index == 0 && f.HardState == (raftpb.HardState{})
}

// Exist reports whether a log exists on disk. If so, the member should call Load; otherwise it
// should call Create. Exist returns an error if the log's directory cannot be listed.
func (l *Log) Exist() (bool, error) { return l.files().Exist(l.WALDir()) }

// Create creates a new log, with metadata that identifies its owner. It fails with
// [wal.ErrLostEntries] if it finds a snapshot. A snapshot shows that the member once had a log, and
// has lost it along with the votes and acknowledged entries in it.
func (l *Log) Create(metadata []byte) error {
	s, err := l.snapshotter.Load()
	if err == nil {
		return fmt.Errorf("%w: %s has a snapshot of index %d, but there is no log in %s",
			wal.ErrLostEntries, l.SnapDir(), s.Metadata.Index, l.WALDir())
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

// LoadSnapshot returns the newest valid snapshot (see [Log]), or an empty snapshot if there is none. A
// member that has a database must then call RecoverDB with this snapshot before it calls Load.
func (l *Log) LoadSnapshot() (raftpb.Snapshot, error) {
	if err := l.snapshotter.RemoveLeftovers(); err != nil {
		return raftpb.Snapshot{}, err
	}

	named, err := l.files().ValidSnapshotEntries(l.WALDir())
	if err != nil {
		return raftpb.Snapshot{}, l.unreadable(err)
	}
	l.named = named

	snapshot, err := l.snapshotter.LoadNewestAvailable(named)
	if errors.Is(err, snap.ErrNoSnapshot) {
		return raftpb.Snapshot{}, nil
	}
	if err != nil {
		return raftpb.Snapshot{}, err
	}
	return *snapshot, nil
}

// ValidSnapshots returns the valid snapshots that LoadSnapshot has found in the log, including those
// whose files are lost.
func (l *Log) ValidSnapshots() []walpb.Snapshot { return l.named }

// Load reads the entries that follow the snapshot returned by LoadSnapshot, and opens the log for
// saving. It repairs a torn (partly written) last record if necessary. If Load fails, it leaves no
// files open.
//
// The consistentIndex argument is the index of the last entry applied to the database, or 0 if there
// is no database. If the log ends before that entry or before HardState.Commit, then synced entries
// have been lost, and Load fails without modifying the log.
//
// The entries in the database must have been committed, even if the HardState that said so was
// never synced. Load therefore raises the returned Commit to at least consistentIndex. Otherwise the
// cluster could deadlock: a new leader would wait for a majority to confirm those entries, while a
// member needed for that majority would wait for a snapshot that contains them.
func (l *Log) Load(snapshot raftpb.Snapshot, consistentIndex uint64) (Found, error) {
	found, w, err := l.read(snapshot, l.files().Open, consistentIndex)
	if damage, ok := errors.AsType[*wal.DamageError](err); ok && damage.Torn {
		found, w, err = l.repair(snapshot, consistentIndex)
		if err != nil {
			err = fmt.Errorf("cannot cut %s off at byte %d: %w", damage.File, damage.Offset, err)
		}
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

// read opens the log at the snapshot and reads the log to its end. It returns the open log only if no
// entries are missing, and closes the log otherwise.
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

// repair removes a torn (partly written) last record and reads the log again. It first checks that
// the log would be complete without that record (invariant D2 of [Log]), because a log that has lost
// synced entries from its end can look torn too.
func (l *Log) repair(snapshot raftpb.Snapshot, consistentIndex uint64) (Found, *wal.WAL, error) {
	_, rest, err := l.read(snapshot, l.files().OpenForRead, consistentIndex)
	if err == nil {
		err = rest.Close() // on Windows, an open file cannot be truncated
	}
	if err != nil {
		return Found{}, nil, err
	}

	if _, err := l.files().Repair(l.WALDir()); err != nil {
		return Found{}, nil, err
	}
	return l.read(snapshot, l.files().Open, consistentIndex)
}

func (l *Log) unreadable(err error) error {
	return fmt.Errorf("cannot read the write-ahead log %s: %w", l.WALDir(), err)
}
