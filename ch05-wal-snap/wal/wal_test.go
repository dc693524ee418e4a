package wal

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/fileutil"
	"insideetcd/ch05-wal-snap/sim/simdisk"
	"insideetcd/ch05-wal-snap/wal/walpb"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func TestWhatWasSavedIsReadAgain(t *testing.T) {
	w := newLog(t, DefaultSegmentBytes)
	require.NoError(t, w.Save(state(1, 9, 0), []raftpb.Entry{entry(1, 1), entry(2, 1)}))
	require.NoError(t, w.Save(raftpb.HardState{}, []raftpb.Entry{{Index: 3, Term: 1}})) // a leader's empty entry
	require.NoError(t, w.Save(state(1, 9, 3), nil))
	require.NoError(t, w.Close())

	c, err := reopen(w.dir)
	require.NoError(t, err)
	require.Equal(t, member, c.metadata)
	require.Equal(t, state(1, 9, 3), c.state)
	require.Equal(t, []raftpb.Entry{entry(1, 1), entry(2, 1), {Index: 3, Term: 1}}, c.ents)
}

func TestWritingContinuesWhereReadingStopped(t *testing.T) {
	w := newLog(t, 4096)
	for i := uint64(1); i <= 20; i++ { // The running checksum must continue across each reopening.
		require.NoError(t, w.Save(state(i, 1, i-1), []raftpb.Entry{entry(i, i)}))
		require.NoError(t, w.Close())
		var err error
		w, err = on(nil, 4096).Open(w.dir, walpb.Snapshot{})
		require.NoError(t, err)
		c, err := readAll(w)
		require.NoError(t, err)
		require.Len(t, c.ents, int(i))
		require.Equal(t, state(i, 1, i-1), c.state)
	}
	require.NoError(t, w.Close())
}

// Raft §5.3: a new leader's entries replace those that conflict with them.
func TestLaterTermOverwrites(t *testing.T) {
	w := newLog(t, 4096)
	require.NoError(t, w.Save(raftpb.HardState{}, []raftpb.Entry{entry(1, 1), entry(2, 1), entry(3, 1), entry(4, 1)}))
	require.NoError(t, w.Save(raftpb.HardState{}, []raftpb.Entry{entry(2, 2)}))
	require.NoError(t, w.Save(raftpb.HardState{}, []raftpb.Entry{entry(3, 2)}))
	require.NoError(t, w.Close())
	c, err := reopen(w.dir)
	require.NoError(t, err)
	require.Equal(t, []raftpb.Entry{entry(1, 1), entry(2, 2), entry(3, 2)}, c.ents)
}

// Create refuses a directory that holds a log or unrelated files. It accepts one that holds only lost+found, as
// a newly made file system does.
func TestCreateRefusesToOverwrite(t *testing.T) {
	t.Run("a log", func(t *testing.T) {
		w := newLog(t, 4096)
		_, err := Create(quiet, w.dir, member)
		require.ErrorIs(t, err, os.ErrExist)
		require.ErrorContains(t, err, w.dir)
	})
	t.Run("other files", func(t *testing.T) {
		dir := filepath.Join(t.TempDir(), "wal")
		require.NoError(t, os.MkdirAll(dir, 0o700))
		thesis := filepath.Join(dir, "thesis.txt")
		require.NoError(t, os.WriteFile(thesis, nil, 0o600))
		_, err := Create(quiet, dir, member)
		require.ErrorContains(t, err, "already contains")
		require.FileExists(t, thesis)
	})
	t.Run("an ordinary file", func(t *testing.T) {
		thesis := filepath.Join(t.TempDir(), "thesis.txt")
		require.NoError(t, os.WriteFile(thesis, nil, 0o600))
		_, err := Create(quiet, thesis, member)
		require.ErrorContains(t, err, "not a directory")
		require.FileExists(t, thesis)
	})
	t.Run("but not a directory that is empty, or just made", func(t *testing.T) {
		dir := filepath.Join(t.TempDir(), "wal")
		require.NoError(t, os.MkdirAll(filepath.Join(dir, "lost+found"), 0o755))
		before, err := os.Stat(dir)
		require.NoError(t, err)
		w, err := Create(quiet, dir, member)
		require.NoError(t, err)
		require.NoError(t, w.Close())
		after, err := os.Stat(dir)
		require.NoError(t, err)
		require.True(t, os.SameFile(before, after), "an existing directory is kept: it may be a mount point")
		require.DirExists(t, filepath.Join(dir, "lost+found"), "an existing directory is kept: it may be a mount point")
	})
}

func TestOpenNamesWhatIsMissing(t *testing.T) {
	_, err := plain.Open(t.TempDir(), walpb.Snapshot{})
	require.ErrorIs(t, err, ErrFileNotFound)
	_, err = plain.Open(filepath.Join(t.TempDir(), "none"), walpb.Snapshot{})
	require.ErrorIs(t, err, os.ErrNotExist)

	w := cutLog(t)
	require.NoError(t, w.Close())
	names, err := readWalNames(w.lg, w.disk, w.dir)
	require.NoError(t, err)
	require.NoError(t, os.Remove(w.path(names[2])))
	_, err = plain.Open(w.dir, walpb.Snapshot{})
	require.ErrorIs(t, err, ErrFileNotFound)
	require.ErrorContains(t, err, fmt.Sprintf("%s is followed by %s", names[1], names[3]))

	// Reading from the empty snapshot starts at index 0, which was in the first segment.
	require.NoError(t, os.Remove(w.path(names[0])))
	_, err = plain.Open(w.dir, walpb.Snapshot{})
	require.ErrorContains(t, err, "index 0 is needed")
}

func TestALogIsReadOnceAndBeforeWriting(t *testing.T) {
	w := newLog(t, 4096)
	_, _, _, err := w.ReadAll()
	require.ErrorIs(t, err, ErrDecoderNotFound, "a log that was just created cannot be read")
	require.NoError(t, w.Close())
	require.ErrorIs(t, w.Save(state(1, 1, 1), nil), ErrClosed)
	require.ErrorIs(t, w.Prepare(), ErrClosed)
	require.NoError(t, w.Close(), "closing twice should succeed")

	w, err = plain.Open(w.dir, walpb.Snapshot{})
	require.NoError(t, err)
	defer w.Close()
	require.ErrorIs(t, w.Save(state(1, 1, 1), nil), ErrNotWritable)
	_, _, _, err = w.ReadAll()
	require.NoError(t, err)
	require.NoError(t, w.Save(state(1, 1, 1), nil))
	_, _, _, err = w.ReadAll()
	require.ErrorIs(t, err, ErrDecoderNotFound, "a log can be read only once")
}

func TestReaderNeedsNoLockAndCannotWrite(t *testing.T) {
	w := newLog(t, 4096)
	require.NoError(t, w.Save(state(1, 1, 0), []raftpb.Entry{entry(1, 1)}))
	r, err := OpenForRead(quiet, w.dir, walpb.Snapshot{})
	require.NoError(t, err)
	defer r.Close()
	c, err := readAll(r)
	require.NoError(t, err)
	require.Equal(t, []uint64{1}, indexes(c.ents))
	require.ErrorIs(t, r.Save(state(2, 2, 2), nil), ErrNotWritable)

	// A reader treats an incomplete record as the end of the log.
	path := lastSegment(t, w.dir)

	// Record 4 is the HardState, which follows the crc, the metadata, the snapshot and the entry.
	last := locate(t, w.dir)[4]
	require.NoError(t, w.Close())
	require.NoError(t, os.Truncate(path, last.Offset+10))
	r, err = OpenForRead(quiet, w.dir, walpb.Snapshot{})
	require.NoError(t, err)
	defer r.Close()
	c, err = readAll(r)
	require.NoError(t, err)
	require.Equal(t, []uint64{1}, indexes(c.ents))
	require.Equal(t, raftpb.HardState{}, c.state)
}

func TestAnOpenLogIsLocked(t *testing.T) {
	w := newLog(t, 4096)
	_, err := plain.Open(w.dir, walpb.Snapshot{})
	require.ErrorIs(t, err, fileutil.ErrLocked)
	require.ErrorContains(t, err, w.path(segmentName{}))
	_, err = plain.Repair(w.dir)
	require.ErrorIs(t, err, fileutil.ErrLocked)
}

// Between fork and exec, a child process shares its parent's files and their locks, even if the parent
// closes them in the meantime. Open therefore waits briefly for a lock.
func TestOpenWaitsForALockHeldByAChildProcess(t *testing.T) {
	w := newLog(t, 4096)
	require.NoError(t, w.Close())
	held, err := fileutil.TryLockFile(w.path(segmentName{}), os.O_RDWR, 0)
	require.NoError(t, err)
	time.AfterFunc(20*time.Millisecond, func() { held.Close() })
	again, err := plain.Open(w.dir, walpb.Snapshot{})
	require.NoError(t, err, "Open should wait for a lock that is about to be released")
	require.NoError(t, again.Close())
}

// ValidSnapshotEntries must not list a snapshot from which the log cannot be read. A member records a snapshot
// at index 20 in its first segment, but stops before committing it. After a restart, it commits entries 1 to 30,
// which fill several segments. Reading from index 20 now starts in a later segment and misses the snapshot's
// record, so only the empty snapshot may be listed.
func TestAnUncommittedSnapshotIsNotOfferedOnceTheLogHasPassedIt(t *testing.T) {
	w := newLog(t, 4096)
	require.NoError(t, w.SaveSnapshot(walpb.Snapshot{Index: 20, Term: 1}))
	require.NoError(t, w.Close())
	again, err := on(fileutil.OS, 4096).Open(w.dir, walpb.Snapshot{})
	require.NoError(t, err)
	_, _, _, err = again.ReadAll()
	require.NoError(t, err)
	for i := uint64(1); i <= 30; i++ {
		require.NoError(t, again.Save(state(1, 1, i), []raftpb.Entry{bigEntry(i, 1, 1000)}))
	}
	require.NoError(t, again.Close())
	offered, err := ValidSnapshotEntries(quiet, w.dir)
	require.NoError(t, err)
	for _, s := range offered {
		_, err := reopenAt(fast, w.dir, s)
		require.NoError(t, err, "a start cannot use a snapshot that was never valid and that the log has passed")
	}
	require.Equal(t, []walpb.Snapshot{{}}, offered)
}

// growing imitates a segment that another process is writing. The first read sees zeros before newer
// bytes, which looks like a gap.
type growing struct {
	*bytes.Reader
	hole [2]int64
	read bool
}

func (g *growing) ReadAt(b []byte, off int64) (int, error) {
	n, err := g.Reader.ReadAt(b, off)
	if !g.read {
		g.read = true
		clear(b[g.hole[0]-off : g.hole[1]-off])
	}
	return n, err
}

// A reader that races with the log's writer may see zeros in place of one record, but see the records after it.
// The decoder must then read again and find every record. The fake file g shows such a hole on the first read
// only.
func TestAGrowingLogIsNotReportedAsDamaged(t *testing.T) {
	dir := smallLog(t, 5)
	records := locate(t, dir)
	content := readFile(t, lastSegment(t, dir))
	middle := records[len(records)-3]
	g := &growing{Reader: bytes.NewReader(content), hole: [2]int64{middle.Offset, middle.Offset + middle.Bytes}}
	seen := 0
	d := newDecoder(source{ReaderAt: g, path: middle.File, size: int64(len(content))})
	require.NoError(t, scan(d, func(walpb.Record) error { seen++; return nil }), "what looks damaged is read once more")
	require.Equal(t, len(records), seen)
}

// Open locks the segments one by one. If it cannot lock them all, it must release the locks that it
// has. Otherwise another process that needs the log would have to wait until this one exits.
func TestAFailedOpenReleasesAllLocks(t *testing.T) {
	w := cutLog(t)
	require.NoError(t, w.Close())
	paths := segmentPaths(t, w.dir)
	held, err := fileutil.TryLockFile(paths[2], os.O_RDWR, 0)
	require.NoError(t, err)
	_, err = plain.Open(w.dir, walpb.Snapshot{})
	require.ErrorIs(t, err, fileutil.ErrLocked)
	require.ErrorContains(t, err, paths[2])
	for _, path := range paths[:2] {
		f, err := fileutil.TryLockFile(path, os.O_RDWR, 0)
		require.NoError(t, err, "a failed open releases all locks")
		require.NoError(t, f.Close())
	}
	require.NoError(t, held.Close())
	_, err = reopen(w.dir)
	require.NoError(t, err)
}

// Reading from a snapshot returns the entries after it, provided that the log records that index and term.
// ValidSnapshotEntries lists only the recorded snapshots that the commit index covers.
func TestReadingStartsAtARecordedSnapshot(t *testing.T) {
	w := newLog(t, 4096)
	require.NoError(t, w.Save(state(2, 1, 3), []raftpb.Entry{entry(1, 1), entry(2, 1), entry(3, 2)}))
	require.NoError(t, w.SaveSnapshot(walpb.Snapshot{Index: 2, Term: 1}))
	require.NoError(t, w.Save(state(2, 1, 4), []raftpb.Entry{entry(4, 2)}))
	require.NoError(t, w.SaveSnapshot(walpb.Snapshot{Index: 9, Term: 2})) // its HardState was never written
	require.NoError(t, w.Close())

	for _, row := range []struct {
		snap walpb.Snapshot
		ents []uint64
		err  error
	}{
		{walpb.Snapshot{}, []uint64{1, 2, 3, 4}, nil},
		{walpb.Snapshot{Index: 2, Term: 1}, []uint64{3, 4}, nil},
		{walpb.Snapshot{Index: 2, Term: 7}, nil, ErrSnapshotMismatch},
		{walpb.Snapshot{Index: 3, Term: 2}, nil, ErrSnapshotNotFound},
	} {
		r, err := plain.Open(w.dir, row.snap)
		require.NoError(t, err)
		c, err := readAll(r)
		require.ErrorIs(t, err, row.err)
		require.Equal(t, row.ents, indexes(c.ents))
		require.NoError(t, r.Close())
	}
	snaps, err := ValidSnapshotEntries(quiet, w.dir)
	require.NoError(t, err)
	require.Equal(t, []walpb.Snapshot{{}, {Index: 2, Term: 1}}, snaps, "index 9 is beyond the commit index 4")
}

func TestMissingEntryIsRefused(t *testing.T) {
	w := newLog(t, 4096)
	require.NoError(t, w.append(raftpb.HardState{}, false, []raftpb.Entry{entry(1, 1), entry(3, 1)})) // Save would refuse
	require.NoError(t, w.Close())
	_, err := reopen(w.dir)
	require.ErrorIs(t, err, ErrSliceOutOfRange)
	require.ErrorContains(t, err, "entry 3 follows entry 1")
	require.ErrorContains(t, err, w.path(segmentName{}))
}

func TestSegmentOfAnotherMemberIsRefused(t *testing.T) {
	w := newLog(t, 4096)

	// The next segment will begin with this metadata, which differs from that of the first segment.
	w.metadata = []byte("member 2 of cluster 7")
	require.NoError(t, w.Save(state(1, 1, 0), []raftpb.Entry{bigEntry(1, 1, 4096)})) // This fills the segment.
	require.NoError(t, w.Close())
	_, err := reopen(w.dir)
	require.ErrorIs(t, err, ErrMetadataConflict)
}

// Save syncs once if the Ready has anything that must be on disk before its messages are sent, and
// otherwise does not sync (book §5.1.4).
func TestOneSaveSyncsOnce(t *testing.T) {
	disk := steadyDisk()
	w, err := on(disk, 0).Create(testDir, member) // A segment size of 0 means the default.
	require.NoError(t, err)
	defer w.Close()
	hundred := make([]raftpb.Entry, 100)
	for i := range hundred {
		hundred[i] = entry(uint64(i+1), 1)
	}
	for _, row := range []struct {
		st     raftpb.HardState
		ents   []raftpb.Entry
		writes int
		syncs  int
		why    string
	}{
		{state(1, 1, 0), hundred, 1, 1, "a hundred entries and a state"},
		{state(1, 1, 100), nil, 0, 0, "only Commit moved"},
		{raftpb.HardState{}, nil, 0, 0, "nothing"},
		{state(2, 1, 100), nil, 1, 1, "a new term"},
		{state(2, 3, 100), nil, 1, 1, "a vote"},
		{raftpb.HardState{}, []raftpb.Entry{entry(101, 2)}, 1, 1, "an entry"},
		{state(2, 3, 101), []raftpb.Entry{bigEntry(102, 2, spillBytes+5000)}, 2, 1,
			"a large entry: full pages first, then the rest"},
	} {
		writes, syncs := disk.count(simdisk.Write), disk.count(simdisk.Datasync)
		require.NoError(t, w.Save(row.st, row.ents))
		require.Equal(t, row.writes, disk.count(simdisk.Write)-writes, row.why)
		require.Equal(t, row.syncs, disk.count(simdisk.Datasync)-syncs, row.why)
	}

	// SaveSnapshot always syncs. So does the Save whose commit index makes the snapshot at 200 valid.
	syncs := disk.count(simdisk.Datasync)
	require.NoError(t, w.SaveSnapshot(walpb.Snapshot{Index: 5, Term: 1}))
	require.Equal(t, syncs+1, disk.count(simdisk.Datasync))
	require.NoError(t, w.SaveSnapshot(walpb.Snapshot{Index: 200, Term: 2}))
	require.NoError(t, w.Save(state(2, 3, 200), nil))
	require.Equal(t, syncs+3, disk.count(simdisk.Datasync), "one save syncs once: a Commit that makes a snapshot valid is synced (invariant 6)")
	syncs += 2

	// With syncing turned off, another Save must not sync. Since syncs was just raised by 2, syncs+1 is the
	// same total as in the previous check.
	w.SetUnsafeNoFsync()
	require.NoError(t, w.Save(state(3, 3, 102), []raftpb.Entry{entry(103, 3)}))
	require.Equal(t, syncs+1, disk.count(simdisk.Datasync))
}

// Every write of a large batch, except for the last, ends at a page boundary (invariant E2 in encoder.go). The
// encoder must not keep a buffer as large as the batch.
func TestLargeBatchesAreWrittenInPages(t *testing.T) {
	disk := steadyDisk()
	w, err := on(disk, 0).Create(testDir, member)
	require.NoError(t, err)
	defer w.Close()
	w.SetUnsafeNoFsync()
	before := len(disk.calls)
	var ents []raftpb.Entry
	for i := uint64(1); i <= 2000; i++ {
		ents = append(ents, bigEntry(i, 1, 1001))
	}
	require.NoError(t, w.Save(raftpb.HardState{}, ents))
	writes := disk.calls[before:]
	require.Greater(t, len(writes), 3)
	for _, c := range writes[:len(writes)-1] {
		require.Zero(t, (c.Offset+c.Bytes)%pageBytes)
	}
	require.LessOrEqual(t, cap(w.encoder.buf), keepBytes)
}

// Once a write or a sync has failed, every later call must return the same error, even if the disk works
// again (invariant 2).
func TestAfterAFailedSyncEverySaveFails(t *testing.T) {
	for _, call := range []simdisk.Op{simdisk.Datasync, simdisk.Write} {
		t.Run(string(call), func(t *testing.T) {
			disk := steadyDisk()
			w, err := on(disk, 4096).Create(testDir, member)
			require.NoError(t, err)
			require.NoError(t, w.Save(state(1, 1, 0), []raftpb.Entry{entry(1, 1)}))

			broken := errors.New("the disk is gone")
			disk.fail = map[simdisk.Op]error{call: broken}
			err = w.Save(state(1, 1, 1), []raftpb.Entry{entry(2, 1)})
			require.ErrorIs(t, err, broken)
			require.ErrorContains(t, err, w.path(segmentName{}))

			disk.fail = nil // the operating system reports success again
			require.ErrorIs(t, w.Save(state(1, 1, 2), []raftpb.Entry{entry(3, 1)}), broken)
			require.ErrorIs(t, w.SaveSnapshot(walpb.Snapshot{Index: 1, Term: 1}), broken)
			require.NoError(t, w.Close())
		})
	}
}

// A DamageError names the file and the byte, and wraps its reason. It matches ErrTorn only if Torn is set.
func TestDamageErrorText(t *testing.T) {
	e := &DamageError{File: "wal/0.wal", Offset: 4711, Torn: true, Reason: fmt.Errorf("%w: it", ErrCRCMismatch)}
	require.EqualError(t, e, "wal: torn write at the end of the log: wal/0.wal, byte 4711: wal: crc mismatch: it")
	require.ErrorIs(t, e, ErrTorn)
	require.ErrorIs(t, e, ErrCRCMismatch)
	e.Torn = false
	require.NotErrorIs(t, e, ErrTorn)
	require.ErrorContains(t, e, "wal/0.wal is damaged at byte 4711")
}

// The error for a truncated file must say where the file ends, instead of reporting a decoding error.
func TestDamageSaysWhereTheFileEnds(t *testing.T) {
	dir := smallLog(t, 2)
	records := locate(t, dir)
	last := records[len(records)-1]
	for _, row := range []struct {
		bytes int64 // how much of the last frame is left
		says  string
	}{
		{lengthFieldBytes + 5, "but the file ends after 5"},
		{3, "the file ends within a length field"},
	} {
		require.NoError(t, os.Truncate(last.File, last.Offset+row.bytes))
		_, err := reopen(dir)
		require.ErrorIs(t, err, ErrTorn)
		require.ErrorContains(t, err, row.says, "damage says where the file ends")
	}
}

// A faulty disk zeroes a sector in the middle of 25 synced writes. That looks like a torn write, so Repair discards
// the rest of the log. Its warning must say how much that was.
func TestRepairWarnsHowMuchItDiscards(t *testing.T) {
	var logged bytes.Buffer
	c := Config{Logger: slog.New(slog.NewTextHandler(&logged, nil)), SegmentBytes: 1 << 20}
	dir := filepath.Join(t.TempDir(), "wal")
	w, err := c.Create(dir, member)
	require.NoError(t, err)
	value := bytes.Repeat([]byte("x"), 1000)
	for i := range uint64(25) {
		require.NoError(t, w.Save(raftpb.HardState{}, []raftpb.Entry{{Term: 1, Index: i + 1, Data: value}}))
	}
	require.NoError(t, w.Close())

	path := filepath.Join(dir, "0000000000000000-0000000000000000.wal")
	segment, err := os.ReadFile(path)
	require.NoError(t, err)
	clear(segment[21*512 : 22*512])
	require.NoError(t, os.WriteFile(path, segment, 0o600))

	report, err := c.Repair(dir)
	require.NoError(t, err)
	endOfLastValue := int64(bytes.LastIndexByte(segment, 'x') + 1)
	require.Contains(t, logged.String(), fmt.Sprintf("discarded_bytes=%d ", endOfLastValue-report.Offset))
	require.Contains(t, logged.String(), "faulty disk")
}

// A refused Save writes nothing, not even its valid entries, and leaves the log usable.
func TestSaveRefusesWhatReadAllWouldRefuse(t *testing.T) {
	c := Config{FS: simdisk.New(1), SegmentBytes: 4096}
	w, err := c.Create("wal", nil)
	require.NoError(t, err)
	first := raftpb.Entry{Index: 1, Term: 1}

	require.ErrorContains(t, w.Save(raftpb.HardState{Commit: 1}, []raftpb.Entry{first}), "without a term")
	require.ErrorContains(t, w.Save(raftpb.HardState{}, []raftpb.Entry{{Index: 2, Term: 1}}), "entry 2 after entry 0")
	for name, second := range map[string]raftpb.Entry{
		"no term":      {Index: 2},
		"unknown type": {Index: 2, Term: 1, Type: raftpb.EntryConfChangeV2 + 1},
		"empty change": {Index: 2, Term: 1, Type: raftpb.EntryConfChange},
		"gap":          {Index: 3, Term: 1},
	} {
		require.ErrorContains(t, w.Save(raftpb.HardState{}, []raftpb.Entry{first, second}), "cannot save entry", name)
	}
	require.NoError(t, w.Save(raftpb.HardState{Term: 2}, nil))
	require.NoError(t, w.Close())

	w, err = c.Open("wal", walpb.Snapshot{})
	require.NoError(t, err)
	defer w.Close()
	_, state, entries, err := w.ReadAll()
	require.NoError(t, err)
	require.Equal(t, raftpb.HardState{Term: 2}, state)
	require.Empty(t, entries)
}

// A segment's head is synced before the segment gets its name, so no crash can tear it. Repair must not cut a
// log off there.
func TestAnIncompleteHeadIsNotTorn(t *testing.T) {
	dir := smallLog(t, 1)
	metadata := locate(t, dir)[1]
	require.NoError(t, os.Truncate(metadata.File, metadata.Offset+lengthFieldBytes+1))

	_, err := reopen(dir)
	require.ErrorAs(t, err, new(*DamageError))
	require.NotErrorIs(t, err, ErrTorn)
	require.False(t, Repair(quiet, dir))
}
