package etcdserver

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch03-etcdraft/raft"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/fileutil"
	"insideetcd/ch05-wal-snap/snap"
	"insideetcd/ch05-wal-snap/wal"
)

// snapshotFiles lists the snapshot files, oldest first.
func snapshotFiles(t testing.TB, cfg ServerConfig) (names []string) {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(cfg.SnapDir(), "*.snap"))
	require.NoError(t, err)
	for _, f := range files {
		names = append(names, filepath.Base(f))
	}
	return names
}

func newest(t testing.TB, cfg ServerConfig) raftpb.Snapshot {
	t.Helper()
	sn, err := snap.New(cfg.Logger, cfg.SnapDir()).Load()
	require.NoError(t, err)
	return *sn
}

// With SnapshotCount 10 a snapshot is due when 11 entries were applied since
// the last one, and it includes all of them.
func TestASnapshotIsSavedAfterSnapshotCountEntries(t *testing.T) {
	cfg := quietConfig(t)
	cfg.SnapshotCount = 10
	m := newManualServer(t, cfg)
	m.commit(m.join())
	m.commit(puts(t, 9)...)
	require.Empty(t, snapshotFiles(t, cfg), "10 entries are not more than 10")
	m.commit(puts(t, 1)...)
	require.Equal(t, []string{snap.FileName(manualTerm, 11)}, snapshotFiles(t, cfg))
	require.Equal(t, []uint64{uint64(m.ID())}, newest(t, cfg).Metadata.ConfState.Voters)

	m.commit(puts(t, 10)...)
	require.Len(t, snapshotFiles(t, cfg), 1)
	m.commit(puts(t, 1)...)
	require.Equal(t, []string{snap.FileName(manualTerm, 11), snap.FileName(manualTerm, 22)}, snapshotFiles(t, cfg))
	require.NoError(t, m.Err())
}

// The log of a backup has no configuration changes until --force-new-cluster appends them.
func TestNoSnapshotIsSavedWithoutVoters(t *testing.T) {
	cfg := quietConfig(t)
	cfg.SnapshotCount = 10
	m := newManualServer(t, cfg)
	m.commit(puts(t, 11)...)
	require.Empty(t, snapshotFiles(t, cfg))
	require.NoError(t, m.Err())
}

// A snapshot is also due when the entries since the last one add up to snapshotBytes, however few they are. The
// test sets that count 2,000 bytes below the limit, so the second put of 1,000 bytes triggers a snapshot.
func TestASnapshotIsSavedAfterEnoughBytes(t *testing.T) {
	cfg := quietConfig(t)
	m := newManualServer(t, cfg)
	m.commit(m.join())
	put := entryPut(t, 0, "k", strings.Repeat("v", 1000))
	for snapshots := range 2 {
		m.snapshots.bytes = snapshotBytes - 2000
		m.commit(put)
		require.Len(t, snapshotFiles(t, cfg), snapshots)
		m.commit(put)
		require.Len(t, snapshotFiles(t, cfg), snapshots+1)
		m.commit(put)
		require.Len(t, snapshotFiles(t, cfg), snapshots+1, "the count starts again")
	}
}

// The entries that are kept for slow followers are limited by their size as well as their number.
func TestFewLargeEntriesAreKeptAfterASnapshot(t *testing.T) {
	m := newManualServer(t, quietConfig(t))
	large := make([]byte, catchUpBytes/8) // all entries share it
	for index := range uint64(20) {
		require.NoError(t, m.r.raftStorage.Append([]raftpb.Entry{{Index: index + 1, Term: manualTerm, Data: large}}))
	}
	m.applied.advance(20, manualTerm)
	require.NoError(t, m.snapshots.cutLog(18))
	first, err := m.r.raftStorage.FirstIndex()
	require.NoError(t, err)
	require.EqualValues(t, 11, first, "only entries 11 to 18 fit within catchUpBytes")
}

// The first snapshot is saved after SnapshotCatchUpEntries (5) entries instead of SnapshotCount (20), so that a
// new member receives the whole log only while the log is short.
func TestTheFirstSnapshotComesEarly(t *testing.T) {
	cfg := quietConfig(t)
	cfg.SnapshotCount, cfg.SnapshotCatchUpEntries = 20, 5
	m := newManualServer(t, cfg)
	firstKept := func() uint64 {
		first, err := m.r.raftStorage.FirstIndex()
		require.NoError(t, err)
		return first
	}
	m.commit(m.join())
	m.commit(puts(t, 4)...)
	require.EqualValues(t, 1, firstKept())
	m.commit(puts(t, 1)...)
	require.Equal(t, []string{snap.FileName(manualTerm, 6)}, snapshotFiles(t, cfg))
	require.EqualValues(t, 2, firstKept()) // The last five entries, 2 to 6, stay in memory.
	m.commit(puts(t, 20)...)
	require.Len(t, snapshotFiles(t, cfg), 1, "the next one comes after SnapshotCount entries")
	m.commit(puts(t, 1)...)
	require.Len(t, snapshotFiles(t, cfg), 2)
}

// Regression S1: when the log has the record of a snapshot, the entries before
// it are not applied again. So their changes must be in the database by then.
func TestRegression_S1_TheDatabaseIsNeverBehindTheSnapshot(t *testing.T) {
	cfg := quietConfig(t)
	cfg.SnapshotCount = 10
	m := newManualServer(t, cfg)
	m.commit(m.join())
	m.commit(puts(t, 9)...)
	m.commit(entryPut(t, 0, "last", "v"))
	require.Len(t, snapshotFiles(t, cfg), 1)

	image := crashImage(t, cfg)
	crashed, err := NewServer(image)
	require.NoError(t, err)
	defer crashed.Stop()
	require.EqualValues(t, 11, crashed.AppliedIndex(), "it starts from the snapshot")
	require.Equal(t, "v", valueOf(t, crashed, "last"))
}

// blockingLog is a log handler that blocks at one message until release is
// closed.
type blockingLog struct {
	slog.Handler
	message string
	begun   chan struct{}
	release chan struct{}
}

func (h blockingLog) Enabled(context.Context, slog.Level) bool { return true }

func (h blockingLog) Handle(_ context.Context, r slog.Record) error {
	if r.Message == h.message {
		h.begun <- struct{}{}
		<-h.release
	}
	return nil
}

// A member does not begin a snapshot while it is still saving the previous one. The test holds up the snapshot at
// entry 11, so the one that becomes due at entry 22 is postponed to entry 23.
func TestOneSnapshotAtATime(t *testing.T) {
	cfg := quietConfig(t)
	cfg.SnapshotCount = 10
	saving := blockingLog{slog.DiscardHandler, "saved snapshot", make(chan struct{}, 3), make(chan struct{})}
	cfg.Logger = slog.New(saving)
	open := sync.OnceFunc(func() { close(saving.release) })
	defer open()
	m := newManualServer(t, cfg)
	m.apply(m.save(append([]raftpb.Entry{m.join()}, puts(t, 10)...)...)...)
	<-saving.begun
	m.apply(m.save(puts(t, 11)...)...)
	open()
	m.wg.Wait()
	require.Len(t, snapshotFiles(t, cfg), 1, "the first one was still being saved")

	m.commit(puts(t, 1)...)
	require.Equal(t, []string{snap.FileName(manualTerm, 11), snap.FileName(manualTerm, 23)}, snapshotFiles(t, cfg))
}

// After a snapshot, the last 5,000 entries stay in memory, so that a follower that is slightly behind can
// receive entries instead of a snapshot.
func TestTheRaftLogIsCutAfterASnapshot(t *testing.T) {
	cfg := quietConfig(t)
	cfg.SnapshotCount = 5099
	m := newManualServer(t, cfg)
	m.commit(append([]raftpb.Entry{m.join()}, make([]raftpb.Entry, 5099)...)...)
	require.EqualValues(t, 5100, newest(t, cfg).Metadata.Index)
	first, err := m.r.raftStorage.FirstIndex()
	require.NoError(t, err)
	require.EqualValues(t, 101, first)
}

// laggingNode is a raft node for which Advance was not called yet.
type laggingNode struct{ raft.Node }

func (laggingNode) Status() raft.Status { return raft.Status{} }

// The apply loop can save a snapshot before Raft has been told that the entries in it were applied. Those
// entries must stay in the log until then, because Raft searches them for conf changes before it campaigns.
func TestTheRaftLogIsNotCutAheadOfRaft(t *testing.T) {
	cfg := quietConfig(t)
	cfg.SnapshotCount = 3
	m := newManualServer(t, cfg)
	m.r.Node = laggingNode{m.r.Node} // This node reports that nothing has been applied.
	m.commit(append([]raftpb.Entry{m.join()}, puts(t, 3)...)...)
	require.Len(t, snapshotFiles(t, cfg), 1)
	first, err := m.r.raftStorage.FirstIndex()
	require.NoError(t, err)
	require.EqualValues(t, 1, first)
}

// After a snapshot, a purge removes the older snapshots and the log segments that come entirely before it. The
// segment that contains the snapshot's index stays, because a restart reads the log from there.
func TestOldFilesArePurgedAfterASnapshot(t *testing.T) {
	cfg := quietConfig(t)
	cfg.SnapshotCount, cfg.MaxWALFiles, cfg.MaxSnapFiles = 3, 1, 1
	m := newManualServer(t, cfg)

	// This entry fills a whole segment. It is a read, so it does not enlarge the database.
	fullSegment := entryV3(t, &pb.InternalRaftRequest{
		Range: &pb.RangeRequest{Key: make([]byte, wal.DefaultSegmentBytes)},
	})
	m.commit(m.join())
	large := m.save(fullSegment)  // entry 2
	kept := m.save(puts(t, 2)...) // entries 3 and 4
	m.save(fullSegment)           // entry 5, which ends the second segment
	m.save(puts(t, 1)...)         // entry 6 is in the third
	require.Len(t, segments(t, cfg), 3)
	m.apply(append(large, kept...)...)
	m.wg.Wait()
	require.NoError(t, m.Err())
	require.EqualValues(t, 4, newest(t, cfg).Metadata.Index)

	// Add two older snapshots, and two databases (.snap.db) like those that come with a snapshot from a leader.
	oldFiles := []string{
		snap.FileName(1, 1), snap.FileName(1, 2), "0000000000000001.snap.db", "0000000000000002.snap.db",
	}
	for _, name := range oldFiles {
		require.NoError(t, os.WriteFile(filepath.Join(cfg.SnapDir(), name), nil, fileutil.PrivateFileMode))
	}
	before := segments(t, cfg)
	require.NoError(t, m.r.log.Purge())
	require.Equal(t, before[1:], segments(t, cfg))
	require.Equal(t, []string{snap.FileName(manualTerm, 4)}, snapshotFiles(t, cfg))
	databases, err := filepath.Glob(filepath.Join(cfg.SnapDir(), "*.snap.db"))
	require.NoError(t, err)
	require.Empty(t, databases, "they are older than a valid snapshot")
}

// A member purges old files as soon as it starts.
func TestAMemberPurgesOldFilesAtStartup(t *testing.T) {
	cfg := config(t.TempDir())
	cfg.UnsafeNoFsync, cfg.MaxSnapFiles, cfg.SnapshotCount = true, 1, 3
	s := started(t, cfg)
	for range 5 {
		put(t, s, "k", "v")
	}
	s.Stop()
	newest := newest(t, cfg).Metadata
	cfg.SnapshotCount = 1000 // no further snapshot, which would purge too
	s, err := NewServer(cfg)
	require.NoError(t, err)
	for _, index := range []uint64{1, 2} {
		path := filepath.Join(cfg.SnapDir(), snap.FileName(1, index))
		require.NoError(t, os.WriteFile(path, nil, fileutil.PrivateFileMode))
	}
	s.Start()
	s.Stop()
	require.Equal(t, []string{snap.FileName(newest.Term, newest.Index)}, snapshotFiles(t, cfg))
}

// A member allocates the next segment of its log in advance, as a .tmp file, so that the put that fills the
// current segment does not have to wait for the allocation.
func TestAMemberPreparesTheNextSegment(t *testing.T) {
	cfg := quietConfig(t)
	synctest.Test(t, func(t *testing.T) {
		s, err := NewServer(cfg)
		require.NoError(t, err)
		s.Start()
		synctest.Wait()
		prepared, err := filepath.Glob(filepath.Join(cfg.WALDir(), "*.tmp"))
		require.NoError(t, err)
		require.Len(t, prepared, 1)
		s.Stop()
	})
}

func segments(t testing.TB, cfg ServerConfig) []string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(cfg.WALDir(), "*.wal"))
	require.NoError(t, err)
	return files
}

// A member writes a snapshot's file first and its record in the log second. A crash can therefore leave a
// file without a record, but never a record without a file.
func TestACrashBetweenASnapshotAndItsRecord(t *testing.T) {
	// The file cannot be written, for example because the disk is full.
	t.Run("the file is missing", func(t *testing.T) {
		cfg := quietConfig(t)
		cfg.SnapshotCount = 3
		m := newManualServer(t, cfg)
		inTheWay := filepath.Join(cfg.SnapDir(), snap.TempPrefix+"."+snap.FileName(manualTerm, 4)+".part")
		require.NoError(t, os.Mkdir(inTheWay, fileutil.PrivateDirMode))
		m.commit(append([]raftpb.Entry{m.join()}, puts(t, 3)...)...)
		require.Error(t, m.Err(), "a member that cannot save its state stops")
		require.ErrorContains(t, m.Err(), "snapshot 4")
		recorded, err := wal.ValidSnapshotEntries(cfg.Logger, cfg.WALDir())
		require.NoError(t, err)
		for _, r := range recorded {
			require.Zero(t, r.Index, "the log must not record a snapshot whose file does not exist")
		}
		m.Stop()
		require.Equal(t, "v", valueOf(t, started(t, cfg), "k"))
	})
	t.Run("the record is missing", func(t *testing.T) {
		cfg := quietConfig(t)
		cfg.SnapshotCount = 3
		m := newManualServer(t, cfg)
		entries := m.save(append([]raftpb.Entry{m.join()}, puts(t, 3)...)...)
		require.NoError(t, m.r.log.Close()) // no record will be written any more
		m.apply(entries...)
		m.wg.Wait()
		require.ErrorIs(t, m.Err(), wal.ErrClosed)
		require.Len(t, snapshotFiles(t, cfg), 1)
		m.Stop()
		again := newManualServer(t, cfg)
		require.Zero(t, again.snapshots.last, "a file without a record is ignored")
		again.Stop()
		require.Equal(t, "v", valueOf(t, started(t, cfg), "k"))
	})
}

// A snapshot must list the voters, because the conf change that added them comes before the snapshot and is
// not applied again.
func TestSnapshotsAndRestartsKeepTheVoter(t *testing.T) {
	cfg := config(t.TempDir())
	cfg.SnapshotCount, cfg.UnsafeNoFsync = 10, true
	var last uint64
	for round := range 4 {
		s := started(t, cfg)
		for i := range 15 {
			put(t, s, fmt.Sprint("k", i), fmt.Sprint(round))
		}
		id := uint64(s.ID())
		s.Stop()
		require.NoError(t, s.Err())
		meta := newest(t, cfg).Metadata
		require.Greater(t, meta.Index, last, "round %d made no snapshot", round)
		require.Equal(t, []uint64{id}, meta.ConfState.Voters, "round %d", round)
		last = meta.Index
	}
}

// A purge can remove the database of a received snapshot before the Raft loop handles the snapshot. In that
// case the snapshot must not be recorded in the log, because the member could never start from it.
func TestASnapshotWhoseDatabaseIsGoneIsNotSaved(t *testing.T) {
	cfg := quietConfig(t)
	m := newManualServer(t, cfg)
	m.commit(m.join(), entryPut(t, 0, "k", "v"))
	received := raft.Ready{
		Snapshot: raftpb.Snapshot{Metadata: raftpb.SnapshotMetadata{
			Index: 100, Term: 5, ConfState: raftpb.ConfState{Voters: []uint64{1}},
		}},
		HardState: raftpb.HardState{Term: 5, Commit: 100},
	}
	require.ErrorIs(t, m.r.handleNow(received, &recordingHandler{r: m.r}), snap.ErrNoDBSnapshot)
	m.Stop()
	require.Equal(t, "v", valueOf(t, started(t, cfg), "k"), "the member starts with its old data")
}

// A snapshot from the leader replaces the entries that are waiting to be applied. The committed index must cover the
// snapshot (invariant 5 of raftNode), or it would be less than the applied index once the snapshot is installed.
func TestAReceivedSnapshotCountsAsCommitted(t *testing.T) {
	m := newManualServer(t, quietConfig(t))
	m.r.apply(m.save(m.join()))
	_, err := m.r.log.SaveDBFrom(strings.NewReader("a database that is never opened"), 100)
	require.NoError(t, err)
	received := raft.Ready{
		Snapshot: raftpb.Snapshot{Metadata: raftpb.SnapshotMetadata{
			Index: 100, Term: 5, ConfState: raftpb.ConfState{Voters: []uint64{1}},
		}},
		HardState: raftpb.HardState{Term: 5, Commit: 100},
	}
	require.NoError(t, m.r.handleNow(received, &recordingHandler{r: m.r}))

	work := m.r.applyq.take()
	defer work.snapshot.database.Close()
	require.Empty(t, work.entries)
	require.EqualValues(t, 100, m.CommittedIndex())
}

// A leader sends no snapshot until it has replayed its log after a restart. During the replay, its database is
// ahead of its applied index, so the snapshot would include changes from entries that the follower does not have
// yet. If the follower then restarted, it would consider its log damaged and refuse to start.
func TestAMemberThatReplaysItsLogSendsNoSnapshot(t *testing.T) {
	cfg := quietConfig(t)
	m := newManualServer(t, cfg)
	m.commit(append([]raftpb.Entry{m.join()}, puts(t, 3)...)...)
	m.Backend().ForceCommit()

	again := newManualServer(t, crashImage(t, cfg))
	entries, err := again.r.raftStorage.EntriesAfter(0)
	require.NoError(t, err)
	require.Len(t, entries, 4)
	again.apply(entries[:3]...)
	require.Nil(t, again.snapshotsToSend())
	again.apply(entries[3])
	require.NotNil(t, again.snapshotsToSend())
}
