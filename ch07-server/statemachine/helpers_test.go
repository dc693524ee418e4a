package statemachine

import (
	"bytes"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"insideetcd/ch03-etcdraft/raft"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch06-storage/backend"
	"insideetcd/ch07-server/auth"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// member is a Machine together with what a server would keep for it: Raft's list of voters, and the
// snapshot at which the log was last cut.
type member struct {
	*Machine
	t      testing.TB
	dir    string
	voters []uint64
	saved  *raftpb.Snapshot // nil if the log has not been cut
	inside bool             // true while Apply runs; it stays true after a panic, which leaves locks held
}

func newMember(t testing.TB) *member {
	m := &member{t: t, dir: t.TempDir()}
	m.open()
	t.Cleanup(func() {
		if !m.inside {
			require.NoError(t, m.Close())
		}
	})
	return m
}

// open opens the machine from its files.
func (m *member) open() {
	m.t.Helper()
	cfg := Config{
		Logger: slog.New(slog.DiscardHandler),
		Member: 1, Cluster: 2,
		Manual: true, Now: func() time.Time { return time.Unix(0, 0) },
		Database:        backend.Config{Path: filepath.Join(m.dir, "db"), UnsafeNoFsync: true},
		BcryptCost:      auth.MinBcryptCost,
		HashCompactions: true,
	}
	db, err := cfg.OpenDatabase()
	require.NoError(m.t, err)
	m.Machine, err = Open(cfg, db, m.saved)
	require.NoError(m.t, err)
	m.voters = slices.Clone(m.Applied().ConfState.Voters)
}

// apply handles entries as the server does.
func (m *member) apply(entries ...raftpb.Entry) (last Outcome) {
	m.t.Helper()
	for i := range entries {
		if entries[i].Index <= m.Applied().Index {
			continue
		}
		m.inside = true
		out, err := m.Apply(&entries[i])
		m.inside = false
		require.NoError(m.t, err, "entry %d", entries[i].Index)
		if out.ConfChange != nil {
			m.applyConfChange(*out.ConfChange)
		}
		if out.Hash != nil {
			out.Hash()
		}
		last = out
	}
	return last
}

// applyConfChange applies a change of the members as raft does.
func (m *member) applyConfChange(cc raftpb.ConfChange) {
	m.voters = slices.DeleteFunc(slices.Clone(m.voters), func(id uint64) bool { return id == cc.NodeID })
	if cc.NodeID != raft.None && cc.Type == raftpb.ConfChangeAddNode {
		m.voters = append(m.voters, cc.NodeID)
	}
	m.SetConfState(raftpb.ConfState{Voters: m.voters})
}

// save saves a snapshot, and cuts the log there.
func (m *member) save() {
	m.t.Helper()
	state := m.Snapshot()
	data, err := state.Encode()
	require.NoError(m.t, err)
	m.saved = &raftpb.Snapshot{Metadata: state.SnapshotMetadata, Data: data}
}

// crash discards the database's uncommitted changes, reopens the machine and replays log.
func (m *member) crash(log []raftpb.Entry) {
	m.t.Helper()
	require.NoError(m.t, m.closeStores(len(stores)))
	require.NoError(m.t, m.db.Abandon())
	m.open()
	m.apply(log...)
}

// receive installs a snapshot of another member.
func (m *member) receive(from *member) {
	m.t.Helper()
	state, database := from.SnapshotWithDatabase()
	data, err := state.Encode()
	require.NoError(m.t, err)
	var file bytes.Buffer
	_, err = database.WriteTo(&file)
	require.NoError(m.t, err)
	require.NoError(m.t, database.Close())
	m.saved = &raftpb.Snapshot{Metadata: state.SnapshotMetadata, Data: data}
	old, err := m.Install(*m.saved, func() error {
		received := filepath.Join(m.dir, "received")
		require.NoError(m.t, os.WriteFile(received, file.Bytes(), 0o600))
		return os.Rename(received, filepath.Join(m.dir, "db"))
	})
	require.NoError(m.t, err)
	require.NoError(m.t, old.Close())
	m.voters = slices.Clone(state.ConfState.Voters)
}
