package statemachine

import (
	"fmt"

	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch06-storage/backend"
	"insideetcd/ch06-storage/v2store"
)

// The data of a snapshot is kept in two places. The v2 tree goes into the .snap file, and everything
// else is in the database. To take a snapshot for itself, a member only has to commit the database and
// write the file. To bring another member up to date, it has to send both.

// A Snapshot is the state as of the entry at Index, excluding the database. It is immutable, so it
// can be encoded while further entries are being applied.
type Snapshot struct {
	raftpb.SnapshotMetadata
	tree v2store.Store
}

// Encode returns the data for the .snap file. It returns [v2store.ErrTooDeep] if the tree is nested
// too deeply to be saved.
func (s Snapshot) Encode() ([]byte, error) { return s.tree.SaveNoCopy() }

// Snapshot returns a snapshot for this member's own log. It commits the database before returning, so
// that the database on disk is at least as new as the snapshot (invariant 5 of [Machine],
// regression S1).
func (m *Machine) Snapshot() Snapshot {
	s := m.snapshot()
	m.kv.Commit()
	return s
}

// Replays reports whether the log is still being replayed after a restart, which means that the
// database is ahead of the last applied entry.
func (m *Machine) Replays() bool { return m.applied.Index < m.Backend().ConsistentIndex() }

// SnapshotWithDatabase returns a snapshot to send to another member, together with a copy of the
// database, which the caller must close. The two must reflect exactly the same entries, so this method
// must not be called while [Machine.Replays] returns true. The receiver would otherwise get a database
// that is ahead of its log, and would conclude at its next restart that the log is damaged.
func (m *Machine) SnapshotWithDatabase() (Snapshot, backend.Snapshot) {
	return m.snapshot(), m.CopyDatabase()
}

func (m *Machine) snapshot() Snapshot {
	if m.needsConfState {
		panic(fmt.Sprintf("statemachine: invariant 4: snapshot %d before its ConfState is known", m.applied.Index))
	}
	return Snapshot{m.applied, m.tree.Clone()}
}

// Install replaces the entire state with a snapshot from another member. It calls place to move the
// received database to this machine's database path, and returns the old database. The caller must
// close the old database, which blocks until its remaining readers are done.
//
// If Install returns an error, this member must stop.
func (m *Machine) Install(s raftpb.Snapshot, place func() error) (old backend.Backend, err error) {
	if s.Metadata.Index <= m.applied.Index {
		panic(fmt.Sprintf("statemachine: received snapshot %d, but entry %d is applied", s.Metadata.Index, m.applied.Index))
	}

	old, err = m.replaceDatabase(place)
	if err != nil {
		return nil, err
	}
	for _, part := range stores {
		if err := part.replace(m, s.Data); err != nil {
			return nil, fmt.Errorf("%s: %w", part.name, err)
		}
	}

	m.applied = s.Metadata
	m.needsConfState = false
	return old, nil
}

func (m *Machine) replaceDatabase(place func() error) (old backend.Backend, err error) {
	// A defragmentation that finished after the new database was in place would overwrite it with a
	// copy of the old one (regression S4). Vacate stops it, and on Windows also moves the old file away.
	// If the member crashes now, its next start installs the received database.
	m.db.Vacate()

	m.replacing.Lock()
	defer m.replacing.Unlock()
	if err := place(); err != nil {
		return nil, err
	}
	db, err := m.cfg.OpenDatabase()
	if err != nil {
		return nil, err
	}

	m.mu.Lock()
	defer m.mu.Unlock()
	old, m.db = m.db, db
	return old, nil
}
