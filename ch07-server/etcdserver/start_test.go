package etcdserver

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"
	bolt "go.etcd.io/bbolt"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/membershippb"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/fileutil"
	"insideetcd/ch05-wal-snap/snap"
	"insideetcd/ch05-wal-snap/wal"
	"insideetcd/ch07-server/membership"
)

// The log still has every entry, but it cannot show whether the database held more than those entries. The member
// must therefore refuse to start, also if the snapshot's file is lost along with the database.
func TestADatabaseOlderThanItsSnapshotIsRefused(t *testing.T) {
	for name, lose := range map[string]func(cfg ServerConfig, old []byte) error{
		"no database":           func(cfg ServerConfig, _ []byte) error { return os.Remove(cfg.BackendPath()) },
		"no snapshot directory": func(cfg ServerConfig, _ []byte) error { return os.RemoveAll(cfg.SnapDir()) },
		"an old database": func(cfg ServerConfig, old []byte) error {
			return os.WriteFile(cfg.BackendPath(), old, fileutil.PrivateFileMode)
		},
	} {
		t.Run(name, func(t *testing.T) {
			cfg := quietConfig(t)
			cfg.SnapshotCount = 10
			m := newManualServer(t, cfg)
			m.commit(m.join())
			m.commit(puts(t, 4)...)
			m.KV().Commit()
			old, err := os.ReadFile(cfg.BackendPath())
			require.NoError(t, err)
			m.commit(puts(t, 6)...)
			require.Len(t, snapshotFiles(t, cfg), 1)
			m.Stop()

			require.NoError(t, lose(cfg, old))
			for range 2 { // the first start creates an empty database, which must not satisfy the second
				_, err = NewServer(cfg)
				require.ErrorContains(t, err, cfg.DataDir)
				require.Regexp(t, `index [05], .* snapshot at 11; replace this member, or rebuild the cluster$`, err)
			}
		})
	}
}

// Without its snapshot's file, a member can still start from the log, provided that its database is up to date.
func TestAMemberStartsWithADamagedSnapshotFile(t *testing.T) {
	cfg := quietConfig(t)
	cfg.SnapshotCount = 10
	m := newManualServer(t, cfg)
	m.commit(m.join())
	m.commit(puts(t, 10)...)
	m.Stop()

	file := filepath.Join(cfg.SnapDir(), snap.FileName(manualTerm, 11))
	require.NoError(t, os.Truncate(file, 10))
	require.EqualValues(t, 11, started(t, cfg).KV().Rev(), "each of the ten puts is applied once")
}

// The advice about a damaged log is to restore from the database, which is useless if the database is lost too.
func TestNoErrorAdvisesRestoringAnEmptyDatabase(t *testing.T) {
	cfg, _, _ := withHole(t, 100, false)
	require.NoError(t, os.Remove(cfg.BackendPath()))

	_, err := NewServer(cfg)
	require.ErrorContains(t, err, "Rebuild the cluster")
	require.NotContains(t, err.Error(), "snapshot restore")
}

// The member has installed a snapshot from the leader, so its log lacks the changes before that snapshot.
func TestAnInstalledSnapshotCannotBeReplacedByTheLog(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *testCluster, members []*EtcdServer) {
		leader, followers := leaderOf(members)
		cfg := followers[0].Cfg
		c.stop(cfg.Name)
		putUntilLogIsCut(t, leader.AppliedIndex(), leader, followers[1])
		<-c.start(cfg).ReadyNotify()
		c.stop(cfg.Name)
		require.NoError(t, os.RemoveAll(cfg.SnapDir()))

		_, err := NewServer(cfg)
		require.Regexp(t, `index 0, .* snapshot at \d+; replace this member`, err)
	})
}

// An etcd 3.4 server changes one member at a time, and does not support joint configurations.
func TestASnapshotOfAJointConfigurationIsRefused(t *testing.T) {
	cfg := quietConfig(t)
	cfg.SnapshotCount = 10
	m := newManualServer(t, cfg)
	m.commit(m.join())
	m.machine.SetConfState(raftpb.ConfState{
		Voters: []uint64{uint64(m.ID())}, VotersOutgoing: []uint64{uint64(m.ID()), 2},
	})
	m.commit(puts(t, 10)...)
	require.Len(t, snapshotFiles(t, cfg), 1)
	m.Stop()
	_, err := NewServer(cfg)
	require.ErrorContains(t, err, "joint configuration")
	require.ErrorContains(t, err, cfg.DataDir)
}

// This server cannot execute a joint configuration or a downgrade request, which only later versions of etcd
// propose. It must find such an entry before it applies anything, because stopping halfway would be worse than not
// starting.
func TestALogThatCannotBeExecutedIsRefused(t *testing.T) {
	for name, tc := range map[string]struct {
		entry raftpb.Entry
		want  string
	}{
		"a joint configuration": {raftpb.Entry{Type: raftpb.EntryConfChangeV2}, "joint configuration"},
		"a downgrade": {
			entryV3(t, &pb.InternalRaftRequest{DowngradeInfoSet: &membershippb.DowngradeInfoSetRequest{}}),
			"does not know",
		},
	} {
		t.Run(name, func(t *testing.T) {
			cfg := quietConfig(t)
			m := newManualServer(t, cfg)
			m.commit(m.join())
			m.commit(puts(t, 5)...)
			m.save(tc.entry)
			m.save(puts(t, 2)...)
			m.Stop()
			for range 2 { // a refusal changes nothing, so the second start fails in the same way
				_, err := NewServer(cfg)
				require.ErrorContains(t, err, tc.want)
				require.ErrorContains(t, err, cfg.DataDir)
				require.ErrorContains(t, err, "start etcd 3.5")
			}
		})
	}

	// An entry that the consistent index already covers is not executed again, so the member can start.
	t.Run("a downgrade, but the database holds the entry already", func(t *testing.T) {
		cfg := quietConfig(t)
		m := newManualServer(t, cfg)
		m.commit(m.join())
		m.save(entryV3(t, &pb.InternalRaftRequest{DowngradeInfoSet: &membershippb.DowngradeInfoSetRequest{}}))
		m.KV().SetConsistentIndex(m.last)
		m.save(puts(t, 1)...)
		m.Stop()
		require.Equal(t, "v", get(t, started(t, cfg), "k"))
	})
}

// A file whose name begins with "db.tmp." or "tmp" was still being written when the member crashed. The next start
// removes those files, and no others.
func TestFilesHalfWrittenAtACrashAreRemoved(t *testing.T) {
	cfg := quietConfig(t)
	newManualServer(t, cfg).Stop()
	leftovers := []string{"db.tmp.123", "tmp456"}
	others := []string{"db", "0000000000000005.snap.db", "notes"}
	for _, name := range append(leftovers, others[1:]...) {
		require.NoError(t, os.WriteFile(filepath.Join(cfg.SnapDir(), name), []byte("x"), fileutil.PrivateFileMode))
	}
	newManualServer(t, cfg).Stop()
	for _, name := range leftovers {
		require.NoFileExists(t, filepath.Join(cfg.SnapDir(), name))
	}
	for _, name := range others {
		require.FileExists(t, filepath.Join(cfg.SnapDir(), name))
	}
}

// A member restarts from its snapshot and replays the rest of its log, even if the database is ahead of the
// snapshot.
func TestARestartAppliesTheEntriesAfterTheSnapshot(t *testing.T) {
	cfg := quietConfig(t)
	cfg.SnapshotCount = 10
	m := newManualServer(t, cfg)
	m.commit(m.join(), m.publish())
	m.commit(puts(t, 9)...) // the snapshot includes 11 entries
	m.commit(entryPut(t, 0, "held", "v"))
	m.KV().Commit()
	m.save(entryPut(t, 0, "only in the log", "v"))
	rev := m.KV().Rev()
	image := crashImage(t, cfg)

	s := started(t, image)
	require.EqualValues(t, 11, s.snapshots.last)
	require.Equal(t, "v", get(t, s, "held"))
	require.Equal(t, "v", get(t, s, "only in the log"))
	require.Equal(t, rev+1, s.KV().Rev(), "only the entry after %d must be executed", m.last-1)
}

// A member is stopped before it has applied the entry that removes it. After a restart, it must find that entry
// in its log and stop with ErrRemoved.
func TestARemovedMemberStopsAgainAfterARestart(t *testing.T) {
	cfg := quietConfig(t)
	m := newManualServer(t, cfg)
	m.commit(m.join())
	other := &membership.Member{
		ID: 2, RaftAttributes: membership.RaftAttributes{PeerURLs: []string{"http://127.0.0.1:9"}},
	}
	m.save(confChange(t, membership.AddConfChange(other)), confChange(t, membership.RemoveConfChange(m.ID())))
	m.Stop()
	synctest.Test(t, func(t *testing.T) {
		s, err := NewServer(cfg)
		require.NoError(t, err)
		s.Start()
		<-s.StoppingNotify()
		s.Stop()
		require.ErrorIs(t, s.Err(), ErrRemoved)
	})
}

// withHole returns the configuration of a stopped member that has applied a put of "k", and has then saved a put
// of "large". In the record of the second put, the given number of bytes are zero, starting at a sector boundary.
func withHole(t *testing.T, holeBytes int, isApplied bool) (cfg ServerConfig, file string, offset int64) {
	cfg = quietConfig(t)
	m := newManualServer(t, cfg)
	m.commit(m.join(), m.publish())
	m.commit(entryPut(t, 0, "k", "v"))
	large := entryPut(t, 0, "large", strings.Repeat("x", 12_000))
	if isApplied {
		m.commit(large)
	} else {
		m.save(large)
	}
	m.Stop()

	file, offset = lastEntry(t, cfg.WALDir())
	f, err := os.OpenFile(file, os.O_WRONLY, 0)
	require.NoError(t, err)
	_, err = f.WriteAt(make([]byte, holeBytes), 4096)
	require.NoError(t, errors.Join(err, f.Close()))
	return cfg, file, offset
}

// A page in the middle of the last entry is zero. A power failure explains that, so the member cuts its log off
// there and starts, unless its database shows that the entry had been synced.
func TestALostSectorIsCutOffUnlessItsEntryWasApplied(t *testing.T) {
	cfg, file, _ := withHole(t, 4096, false)
	require.Equal(t, "v", get(t, started(t, cfg), "k"))
	require.FileExists(t, file+".broken")

	cfg, file, offset := withHole(t, 4096, true)
	_, err := NewServer(cfg)
	require.ErrorIs(t, err, wal.ErrLostEntries)
	require.ErrorContains(t, err, fmt.Sprintf("%s off at byte %d", file, offset))
	require.NotContains(t, err.Error(), "truncate")
	require.NoFileExists(t, file+".broken")
}

// A power failure has left only a part of a sector unwritten, so the record does not look torn. The error must
// advise truncating the log before it advises a restore, which would lose acknowledged writes.
func TestTheAdviceAfterAPartlyWrittenSectorKeepsTheLog(t *testing.T) {
	cfg, file, offset := withHole(t, 100, false)
	_, err := NewServer(cfg)
	require.Error(t, err)
	firstAdvice, _, _ := strings.Cut(err.Error(), "snapshot restore")
	require.Contains(t, firstAdvice, fmt.Sprintf("'truncate -s %d %s'", offset, file))

	require.NoError(t, os.Truncate(file, offset))
	require.Equal(t, "v", get(t, started(t, cfg), "k"))
}

// The v2 backup of etcd 3.4 has a database with only the bucket meta, which counts as empty. A database that has
// any of the buckets of a running member, but not the bucket key, has lost its keys.
func TestOnlyAnUnusedDatabaseMayLackItsKeys(t *testing.T) {
	for kept, isEmpty := range map[string]bool{"meta": true, "meta members": false, "meta auth": false} {
		cfg := quietConfig(t)
		m := newManualServer(t, cfg)
		m.commit(m.join())
		m.commit(puts(t, 1)...)
		m.Stop()

		db, err := bolt.Open(cfg.BackendPath(), fileutil.PrivateFileMode, nil)
		require.NoError(t, err)
		require.NoError(t, db.Update(func(tx *bolt.Tx) error {
			for _, name := range []string{"key", "members", "auth"} {
				if !strings.Contains(kept, name) {
					require.NoError(t, tx.DeleteBucket([]byte(name)))
				}
			}
			return nil
		}))
		require.NoError(t, db.Close())

		if isEmpty {
			require.EqualValues(t, 1, started(t, cfg).KV().Rev())
			continue
		}
		for range 2 {
			_, err = NewServer(cfg)
			require.ErrorContains(t, err, "not the bucket key", kept)
		}
	}
}

// A member that stopped before its first entry repeats its first start, and so checks its configuration again.
func TestARepeatedFirstStartNeedsTheMembersName(t *testing.T) {
	cfg := quietConfig(t)
	newManualServer(t, cfg).Stop()

	cfg.Name = "other"
	for _, cfg.NewCluster = range []bool{true, false} {
		_, err := NewServer(cfg)
		require.ErrorContains(t, err, `couldn't find local name "other"`)
	}
}
