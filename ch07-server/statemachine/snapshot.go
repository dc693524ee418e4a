package statemachine

import (
	"fmt"

	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch06-storage/backend"
	"insideetcd/ch06-storage/v2store"
)

// The data of a snapshot are in two places: the v2 tree is in the .snap file, everything else in
// the database. For a member's own snapshot the database is committed first; another member
// receives both.

// Snapshot is the state after the entry Index, without the database. It does not change, and can
// be encoded while further entries are applied.
type Snapshot struct {
	raftpb.SnapshotMetadata
	tree v2store.Store
}

// Encode returns the content of the .snap file; the error is v2store.ErrTooDeep if the tree is too
// deep for one.
func (s Snapshot) Encode() ([]byte, error) { return s.tree.SaveNoCopy() }

// Snapshot returns a snapshot for the log of this member, and first commits the database
// (invariant 5, regression S1).
func (m *Machine) Snapshot() Snapshot {
	s := m.snapshot()
	m.kv.Commit()
	return s
}

// Replays reports whether the database is still newer than the last applied entry, because the log
// is being replayed.
func (m *Machine) Replays() bool { return m.applied.Index < m.Backend().ConsistentIndex() }

// SnapshotWithDatabase returns a snapshot for another member, with a copy of the database, which
// the caller must close. Both include exactly the same entries. So it must not be called while
// this member Replays: the other member would have a database that is newer than its log, and at
// its next start it would consider its log damaged.
func (m *Machine) SnapshotWithDatabase() (Snapshot, backend.Snapshot) {
	return m.snapshot(), m.CopyDatabase()
}

func (m *Machine) snapshot() Snapshot {
	if m.needsConfState {
		panic(fmt.Sprintf("statemachine: invariant 4: snapshot %d before its ConfState is known", m.applied.Index))
	}
	return Snapshot{m.applied, m.tree.Clone()}
}

// Install replaces the whole state by a received snapshot. place moves the received database to
// the path of this machine's database. Current readers can continue to use the old database; the
// caller must close it, which waits for them.
//
// After an error this member must stop.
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
	m.db.StopDefrag() // BEFORE place: its copy would bring the old content back (regression S4)
	m.replacing.Lock()
	defer m.replacing.Unlock()
	if err := place(); err != nil {
		return nil, err
	}
	db, err := m.cfg.OpenDatabase()
	if err != nil {
		return nil, err
	}
	old, m.db = m.db, db
	return old, nil
}
