package statemachine

import (
	"encoding/binary"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch06-storage/backend"
	"insideetcd/ch06-storage/v2store"
	"insideetcd/ch07-server/apply"
)

// After any number of restarts, crashes and snapshots, a member must have the same data as one that has
// simply applied every entry.
func TestMembersAgreeAfterEveryEntry(t *testing.T) {
	for _, life := range []struct {
		name string
		// This function is called after both members have applied an entry, and may disrupt them.
		meanwhile func(m, other *member, random *rand.Rand, log []raftpb.Entry)
	}{
		{"nothing happens", func(m, _ *member, _ *rand.Rand, _ []raftpb.Entry) {}},
		{"restarts", func(m, _ *member, random *rand.Rand, log []raftpb.Entry) {
			if random.IntN(40) == 0 {
				require.NoError(t, m.Close())
				m.open()
				m.apply(log...)
			}
		}},
		{"crashes", func(m, _ *member, random *rand.Rand, log []raftpb.Entry) {
			switch random.IntN(60) {
			case 0:
				m.crash(log)
			case 1:
				m.save()
			case 2, 3:
				m.Backend().ForceCommit()
			case 4, 5, 6, 7:
				m.KV().CompactStep()
			}
		}},
		{"receives snapshots", func(m, other *member, random *rand.Rand, log []raftpb.Entry) {
			if random.IntN(40) == 0 {
				require.NoError(t, m.Close()) // start over, having missed some or all of the entries
				m.dir, m.saved = t.TempDir(), nil
				m.open()
				m.apply(log[:random.IntN(len(log))]...)
				m.receive(other)
			}
		}},
		// The leader may have just restarted, in which case its database is ahead of its v2 tree.
		{"receives snapshots of a member that replays its log", func(m, other *member, random *rand.Rand, log []raftpb.Entry) {
			if random.IntN(40) == 0 {
				require.NoError(t, other.Close())
				other.open()
				other.apply(log[:1+random.IntN(len(log))]...)
				require.NoError(t, m.Close())
				m.dir, m.saved = t.TempDir(), nil
				m.open()
				m.receive(other)
				m.apply(log...)
				other.apply(log...)
			}
		}},
	} {
		t.Run(life.name, func(t *testing.T) {
			random := rand.New(rand.NewPCG(1, 1))
			log := historyOf(t, 1, 300)
			m, other := newMember(t), newMember(t)
			for i := range log {
				m.apply(log[i])
				other.apply(log[i])
				life.meanwhile(m, other, random, log[:i+1])
				require.Equal(t, other.Applied(), m.Applied())
				require.Equal(t, m.Applied().Index, m.Backend().ConsistentIndex())
				require.Equal(t, other.summary(), m.summary(), "after entry %d", i+1)
			}
		})
	}
}

// witness checks the consistent index right after each request, as soon as its transaction has ended.
type witness struct {
	apply.ApplierV3
	m       *member
	changes int
}

func (w *witness) Apply(index uint64, r *pb.InternalRaftRequest) apply.Result {
	before := w.m.summary()
	res := w.ApplierV3.Apply(index, r)
	if w.m.summary() != before {
		w.changes++
		require.Equal(w.m.t, index, w.m.Backend().ConsistentIndex(), "invariant 1: %s", operation(r))
	}
	return res
}

// Every request that changes a store must also advance the consistent index. The witness wraps the applier, and
// checks this after each request of a random log. The final assertion only makes sure that there were enough such
// requests.
func TestAChangeCarriesItsConsistentIndex(t *testing.T) {
	m := newMember(t)
	w := &witness{ApplierV3: m.applyV3, m: m}
	m.applyV3 = w
	m.apply(historyOf(t, 1, 300)...)
	require.Greater(t, w.changes, 50)
}

// Entries continue to be applied while a snapshot is being encoded. Their changes must not be in the
// snapshot, because they are applied again after a restart from it.
func TestASnapshotHoldsTheTreeOfItsOwnIndex(t *testing.T) {
	log := historyOf(t, 1, 100)
	m, other := newMember(t), newMember(t)
	m.apply(log[:50]...)
	state := m.Snapshot()
	m.apply(log...)
	other.apply(log[:50]...)
	require.Equal(t, other.Applied(), state.SnapshotMetadata)

	data, err := state.Encode()
	require.NoError(t, err)
	saved := v2store.New("/0", "/1")
	require.NoError(t, saved.Recovery(data))
	require.Equal(t, summarizeTree(t, other.Tree()), summarizeTree(t, saved))
	require.NotEqual(t, summarizeTree(t, m.Tree()), summarizeTree(t, saved))
}

// After a conf change, the machine does not know the voters until SetConfState is called. Taking a snapshot
// before then is a bug.
func TestSnapshotPanicsUntilTheVotersAreKnown(t *testing.T) {
	m := newMember(t)
	_, err := m.Apply(&historyOf(t, 1, 10)[0]) // The first entry of the log is a conf change.
	require.NoError(t, err)
	require.PanicsWithValue(t, "statemachine: invariant 4: snapshot 1 before its ConfState is known",
		func() { m.Snapshot() })
}

// Regression S4: installing a snapshot must stop a defragmentation, because the copy that it is building
// has the old content.
func TestRegression_S4_ASnapshotEndsADefragmentation(t *testing.T) {
	log := historyOf(t, 1, 60)
	m, leader := newMember(t), newMember(t)
	m.apply(log[:20]...)
	leader.apply(log...)
	old := m.Backend()
	_, err := old.DefragStep()
	require.NoError(t, err)

	state, database := leader.SnapshotWithDatabase()
	data, err := state.Encode()
	require.NoError(t, err)
	require.NoError(t, database.Close())
	require.NoError(t, leader.Close())
	_, err = m.Install(raftpb.Snapshot{Metadata: state.SnapshotMetadata, Data: data}, func() error {
		return os.Rename(filepath.Join(leader.dir, "db"), filepath.Join(m.dir, "db"))
	})
	require.NoError(t, err)
	defer old.Close()
	leader.open()
	require.ErrorIs(t, old.Defrag(), backend.ErrDefragStopped)
	require.NoError(t, m.Backend().Defrag(), "the new database can be defragmented")
	require.Equal(t, state.Index, m.Backend().ConsistentIndex())
}

// A leader sends its database file as it is on disk, including damage that it has not noticed. If only the list
// of free pages is damaged, the receiver must still install the snapshot and apply later entries correctly.
func TestASnapshotWithADamagedFreelistIsInstalled(t *testing.T) {
	log := historyOf(t, 1, 60)
	m, leader := newMember(t), newMember(t)
	leader.apply(log[:40]...)
	state := leader.Snapshot()
	data, err := state.Encode()
	require.NoError(t, err)
	require.NoError(t, leader.Close())
	received := filepath.Join(leader.dir, "db")
	zeroFreelist(t, received)

	old, err := m.Install(raftpb.Snapshot{Metadata: state.SnapshotMetadata, Data: data}, func() error {
		return os.Rename(received, filepath.Join(m.dir, "db"))
	})
	require.NoError(t, err)
	require.NoError(t, old.Close())
	m.voters = slices.Clone(state.ConfState.Voters)
	m.apply(log...)
	m.Backend().ForceCommit()

	leader.open() // with a new database
	leader.apply(log...)
	require.Equal(t, leader.summary(), m.summary())
}

// zeroFreelist zeroes the pages of a database file that begin with the header of a freelist.
func zeroFreelist(t *testing.T, path string) {
	const freelistKind = 0x10
	image, err := os.ReadFile(path)
	require.NoError(t, err)
	for page := range slices.Chunk(image, os.Getpagesize()) {
		if len(page) == os.Getpagesize() && binary.NativeEndian.Uint16(page[8:]) == freelistKind {
			clear(page)
		}
	}
	require.NoError(t, os.WriteFile(path, image, 0o600))
}
