package wal

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/fileutil"
	"insideetcd/ch05-wal-snap/wal/walpb"
)

// cutLog returns a log with ten entries in five full segments, followed by a segment without entries.
func cutLog(t *testing.T) *WAL {
	t.Helper()
	w := newLog(t, 2048)
	for i := uint64(1); i <= 10; i++ {
		require.NoError(t, w.Save(state(1, 1, i-1), []raftpb.Entry{bigEntry(i, 1, 950)}))
	}
	return w
}

// When a segment is full, the log continues in a new one (book §5.1.5). The helper cutLog saves entries 1 to 10,
// and every two of them fill a segment.
func TestFullSegmentIsCut(t *testing.T) {
	w := cutLog(t)
	names, err := readWalNames(w.lg, w.disk, w.dir)
	require.NoError(t, err)

	// A segment's name consists of its sequence number and the index of the first entry that it may contain.
	require.Equal(t, []segmentName{{0, 0}, {1, 3}, {2, 5}, {3, 7}, {4, 9}, {5, 11}}, names)
	require.NoError(t, w.Close())

	c, err := reopen(w.dir)
	require.NoError(t, err)
	require.Len(t, c.ents, 10)

	// Only the last segment may end in zeros (invariant 3 of WAL). Each segment must begin with the checksum,
	// metadata and state that make it readable without the older segments.
	kinds := map[string][]string{}
	ends := map[string]int64{}
	require.NoError(t, Scan(quiet, w.dir, func(l Location, rec walpb.Record) error {
		kinds[l.File] = append(kinds[l.File], TypeName(rec.Type))
		ends[l.File] = l.Offset + l.Bytes
		return nil
	}))
	for i, n := range names {
		path := w.path(n)
		size := int64(len(readFile(t, path)))
		switch i {
		case 0:
			require.Equal(t, []string{"crc", "metadata", "snapshot", "entry", "state", "entry", "state"}, kinds[path])
		case len(names) - 1:
			require.Equal(t, []string{"crc", "metadata", "state"}, kinds[path])
			require.Greater(t, size, ends[path], "the last segment ends in zeros")
			continue
		default:
			require.Equal(t, []string{"crc", "metadata", "state", "entry", "state", "entry", "state"}, kinds[path])
		}
		require.Equal(t, ends[path], size, "a full segment ends with its last record")
	}
}

// The log holds entries 1 to 10 in six segments, which begin at indexes 0, 3, 5, 7, 9 and 11. Opening it at a
// snapshot at index 6 needs and locks only the last four.
func TestOpeningAtASnapshotReadsOnlyLaterSegments(t *testing.T) {
	w := cutLog(t)
	require.NoError(t, w.SaveSnapshot(walpb.Snapshot{Index: 6, Term: 1}))
	require.NoError(t, w.Close())
	// Reading from index 6 starts in the segment that begins at 5. The earlier segments are not needed,
	// because the running checksum starts from that segment's crc record.
	for _, old := range []segmentName{{0, 0}, {1, 3}} {
		require.NoError(t, os.Remove(w.path(old)))
	}
	w, err := plain.Open(w.dir, walpb.Snapshot{Index: 6, Term: 1})
	require.NoError(t, err)
	defer w.Close()
	require.Len(t, w.locks, 4)
	c, err := readAll(w)
	require.NoError(t, err)
	require.Equal(t, []uint64{7, 8, 9, 10}, indexes(c.ents))
	require.Equal(t, member, c.metadata)
}

// The purge may remove only the segments that ReleaseLockTo has unlocked (invariant 4 of WAL). The log has six
// segments, which begin at indexes 0, 3, 5, 7, 9 and 11. Each call of left() runs a purge and returns the
// segments that remain.
func TestPurgeRemovesOnlyReleasedSegments(t *testing.T) {
	w := cutLog(t)
	left := func() (all []segmentName) {
		_, err := fileutil.PurgeOnce(fileutil.OS, w.dir, "wal", 1)
		require.NoError(t, err)
		all, err = readWalNames(w.lg, w.disk, w.dir)
		require.NoError(t, err)
		return all
	}
	require.Len(t, left(), 6, "everything is locked")
	require.NoError(t, w.ReleaseLockTo(0))
	require.Len(t, left(), 6)
	require.NoError(t, w.ReleaseLockTo(6))
	require.Equal(t, []segmentName{{2, 5}, {3, 7}, {4, 9}, {5, 11}}, left(),
		"reading from 6 needs the segment that begins at 5")

	// Although a segment begins at 7, the one before it stays locked, because it may hold the snapshot's record.
	require.NoError(t, w.ReleaseLockTo(7))
	require.Len(t, left(), 4, "one more than needed is kept")
	require.NoError(t, w.ReleaseLockTo(1000))
	require.Equal(t, []segmentName{{5, 11}}, left(), "the segment that is being written is never released")
	require.NoError(t, w.Save(state(1, 1, 10), []raftpb.Entry{entry(11, 1)}))
}

// The last entry is 1, but a snapshot from the leader moves the log to index 100. The next segment must be
// named after index 101, and entry 101 must be found when reading from the snapshot.
func TestSegmentNameSkipsPastASnapshotFromTheLeader(t *testing.T) {
	w := newLog(t, 2048)
	require.NoError(t, w.Save(state(1, 1, 1), []raftpb.Entry{entry(1, 1)}))
	require.NoError(t, w.SaveSnapshot(walpb.Snapshot{Index: 100, Term: 3}))

	// Fill the first segment, so that the log begins a second one.
	for len(w.locks) == 1 {
		require.NoError(t, w.Save(state(3, 1, 100), nil))
	}
	require.Equal(t, segmentName{1, 101}, w.tail().name)
	require.NoError(t, w.Save(raftpb.HardState{}, []raftpb.Entry{entry(101, 3)}))
	require.NoError(t, w.Close())
	w, err := plain.Open(w.dir, walpb.Snapshot{Index: 100, Term: 3})
	require.NoError(t, err)
	defer w.Close()
	c, err := readAll(w)
	require.NoError(t, err)
	require.Equal(t, []uint64{101}, indexes(c.ents))
}

// The name and head of a new segment must reflect the last index and state in the log, even if an
// earlier process saved them.
func TestCutAfterAReopenKeepsStateAndIndex(t *testing.T) {
	reopened := func() *WAL {
		w := newLog(t, 2048)
		require.NoError(t, w.Save(state(4, 7, 2), []raftpb.Entry{entry(1, 4), entry(2, 4), entry(3, 4)}))
		require.NoError(t, w.Close())
		w, err := on(nil, 2048).Open(w.dir, walpb.Snapshot{})
		require.NoError(t, err)
		t.Cleanup(func() { w.Close() })
		_, _, _, err = w.ReadAll()
		require.NoError(t, err)
		return w
	}
	w := reopened()
	for range 100 { // Each save writes 48 bytes.
		require.NoError(t, w.Save(state(4, 7, 3), nil))
	}
	require.Equal(t, segmentName{1, 4}, w.locks[1].name,
		"the name should follow the last entry from before the reopening")

	w = reopened()
	require.NoError(t, w.Save(raftpb.HardState{}, []raftpb.Entry{bigEntry(4, 4, 2048)}))
	// Collect the new segment's records. Its state must be the one from before the reopening.
	var head []string
	require.NoError(t, Scan(quiet, w.dir, func(l Location, rec walpb.Record) error {
		if l.File == w.path(segmentName{1, 5}) {
			head = append(head, fmt.Sprintf("%s %x", TypeName(rec.Type), rec.Data))
		}
		return nil
	}))

	// The bytes 080410071802 encode term 4, vote 7 and commit index 2.
	require.Equal(t, []string{"crc ", fmt.Sprintf("metadata %x", member), "state 080410071802"}, head)
}

// The pipeline prepares the next segment in a *.tmp file, which Close removes. If a crash has left such a
// file behind, its old content must not end up in the log.
func TestThePipelineRemovesItsFiles(t *testing.T) {
	w := cutLog(t)
	require.NoError(t, w.Close())
	tmp, err := filepath.Glob(filepath.Join(w.dir, "*.tmp"))
	require.NoError(t, err)
	require.Empty(t, tmp)

	// A crash leaves these files behind. They must be emptied before they are reused.
	junk := strings.Repeat("junk", 3000)
	for _, name := range []string{"0.tmp", "1.tmp"} {
		require.NoError(t, os.WriteFile(filepath.Join(w.dir, name), []byte(junk), 0o600))
	}
	// Reopen the log for each entry. Every second entry fills a segment.
	for i := uint64(11); i <= 16; i++ {
		w, err = on(nil, 2048).Open(w.dir, walpb.Snapshot{})
		require.NoError(t, err)
		c, err := readAll(w)
		require.NoError(t, err)
		require.Len(t, c.ents, int(i-1))
		require.NoError(t, w.Save(state(1, 1, i), []raftpb.Entry{bigEntry(i, 1, 950)}))
		require.NoError(t, w.Close())
		require.NoError(t, os.WriteFile(filepath.Join(w.dir, "0.tmp"), []byte(junk), 0o600))
	}
}

// Preallocating 64 MB is slow, so a cut uses a file that was prepared in the background. The next file
// is prepared after the cut.
func TestACutFindsTheNextSegmentPrepared(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := steadyDisk()
		w, err := on(disk, 2048).Create(testDir, member)
		require.NoError(t, err)
		ctx, cancel := context.WithCancel(t.Context())
		ended := make(chan struct{})
		go func() { w.KeepPrepared(ctx); close(ended) }()
		spare := func() spareFile {
			w.fp.mu.Lock()
			defer w.fp.mu.Unlock()
			return w.fp.spare
		}
		for i := uint64(1); i <= 6; i++ { // Two entries fill a segment.
			synctest.Wait()
			prepared := spare()
			require.NotNil(t, prepared.File, "the next segment is prepared")
			require.NoError(t, w.Save(state(1, 1, i-1), []raftpb.Entry{bigEntry(i, 1, 950)}))
			require.Equal(t, i%2 == 0, prepared != spare(), "only a cut should use up the prepared file")
		}
		cancel()
		<-ended
		require.NoError(t, w.Close())
	})
}

// A segment's name consists of two numbers of exactly 16 lowercase hexadecimal digits, and the suffix .wal.
// Any other name is refused, and a file with such a name in the log's directory is ignored.
func TestSegmentNames(t *testing.T) {
	require.Equal(t, "000000000000000a-00000000000186a1.wal", segmentName{10, 100001}.String())
	n, err := parseWalName("000000000000000a-00000000000186a1.wal")
	require.NoError(t, err)
	require.Equal(t, segmentName{10, 100001}, n)
	for _, bad := range []string{
		"", "a.wal", "a-1.wal", "000000000000000A-0000000000000001.wal", "000000000000000a-00000000000186a1.wal.broken",
	} {
		_, err := parseWalName(bad)
		require.Error(t, err, bad)
	}
	dir := cutLog(t).dir
	require.NoError(t, os.WriteFile(filepath.Join(dir, "notes.wal"), nil, 0o600))
	require.True(t, hasLog(plain, dir))
	_, err = peek(dir)
	require.NoError(t, err, "a file with another name is ignored")
	names, err := readWalNames(quiet, fileutil.OS, dir)
	require.NoError(t, err)
	require.NotContains(t, names[1:], segmentName{}, "and is not taken for the first segment")
	require.False(t, hasLog(plain, t.TempDir()))
}
