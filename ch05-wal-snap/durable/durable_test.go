package durable

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/fileutil"
	"insideetcd/ch05-wal-snap/sim/simdisk"
	"insideetcd/ch05-wal-snap/wal"
	"insideetcd/ch05-wal-snap/wal/walpb"
)

// disk is a data directory that a series of simulated processes use, one after another.
type disk struct {
	*testing.T
	dir  string
	keep uint
	fs   fileutil.FS // nil means the real file system
	log  *Log
}

var quiet = slog.New(slog.DiscardHandler)

func newDisk(t *testing.T) *disk {
	return newDiskOn(t, nil, 5)
}

// newDiskOn creates a log on fsys, or on the real file system if fsys is nil. A purge leaves keep segments
// and keep snapshots.
func newDiskOn(t *testing.T, fsys fileutil.FS, keep uint) *disk {
	d := &disk{T: t, dir: t.TempDir(), fs: fsys, keep: keep}
	t.Cleanup(func() { d.log.Close() })
	d.restart()
	return d
}

// start creates or loads the log, like a member that keeps all its state in snapshots.
func start(cfg Config) (*Log, Found, error) {
	l, err := New(cfg)
	if err != nil {
		return nil, Found{}, err
	}
	exists, err := l.Exist()
	if err != nil {
		return l, Found{}, err
	}
	if !exists {
		return l, Found{}, l.Create([]byte("member 1"))
	}
	snapshot, err := l.LoadSnapshot()
	if err != nil {
		return l, Found{}, err
	}
	found, err := l.Load(snapshot, 0)
	return l, found, err
}

// restart kills the process and starts another one, which loads the log.
func (d *disk) restart() Found {
	d.Helper()
	saved, err := d.load()
	require.NoError(d, err)
	return saved
}

func (d *disk) load() (found Found, err error) {
	if d.log != nil {
		d.log.Close()
	}
	d.log, found, err = start(Config{Logger: quiet, Dir: d.dir, FS: d.fs, KeepSegments: d.keep, KeepSnapshots: d.keep})
	return found, err
}

// save saves a HardState with the given term and commit index, and an entry of that term at each of the
// indexes.
func (d *disk) save(term, commit uint64, indexes ...uint64) {
	var entries []raftpb.Entry
	for _, i := range indexes {
		entries = append(entries, raftpb.Entry{Term: term, Index: i, Data: []byte("some data")})
	}
	require.NoError(d, d.log.Save(raftpb.HardState{Term: term, Commit: commit}, entries))
}

func (d *disk) saveSnapshot(term, index uint64) {
	s := raftpb.Snapshot{Data: []byte("pairs"), Metadata: raftpb.SnapshotMetadata{Index: index, Term: term}}
	s.Metadata.ConfState.Voters = []uint64{1, 2, 3}
	require.NoError(d, d.log.SaveSnapshot(s))
}

// released reports whether the newest snapshot recorded in the log is valid.
func (d *disk) released() bool { return d.log.valid == d.log.recorded }

// A restart finds the saved HardState and entries. If an index was saved twice, the later entry wins.
func TestSaveThenLoad(t *testing.T) {
	d := newDisk(t)
	d.save(2, 2, 1, 2, 3) // Save term 2, commit index 2, and entries 1 to 3.
	saved := d.restart()
	require.Equal(t, raftpb.HardState{Term: 2, Commit: 2}, saved.HardState)
	require.Len(t, saved.Entries, 3)
	d.save(3, 3, 3, 4) // Save term 3, commit index 3, and entries 3 and 4.
	saved = d.restart()
	require.EqualValues(t, 3, saved.Entries[2].Term, "the later entry 3 should replace the earlier one")
	require.Len(t, saved.Entries, 4)
}

// Regression S13: a snapshot is saved in three steps, which are writing its file, recording it in the log, and
// saving the HardState that makes it valid. A member that is killed before the last step restarts with its
// previous state. Only the last step releases the older segments, so that they can be purged.
func TestRegression_S13_ASnapshotIsValidOnceItsIndexIsCommitted(t *testing.T) {
	d := newDisk(t)
	d.save(2, 2, 1, 2, 3) // Save term 2, commit index 2, and entries 1 to 3.

	received := raftpb.Snapshot{Data: []byte("pairs"), Metadata: raftpb.SnapshotMetadata{Index: 100, Term: 5}}
	require.NoError(t, d.log.snapshotter.SaveSnap(received))
	require.Zero(t, d.restart().Snapshot.Metadata.Index, "S13: the log does not record the snapshot yet")
	d.saveSnapshot(5, 100) // This writes the file and records the snapshot, at term 5 and index 100.
	require.False(t, d.released(), "S13: older segments stay until the snapshot is committed")
	saved := d.restart()
	require.Zero(t, saved.Snapshot.Metadata.Index, "S13: the snapshot is not committed yet")
	require.Len(t, saved.Entries, 3, "S13: the entries are still needed until the snapshot is committed")

	d.saveSnapshot(5, 100)
	d.save(5, 100)
	require.True(t, d.released())
	saved = d.restart()
	require.EqualValues(t, 100, saved.Snapshot.Metadata.Index, "S13: the committed snapshot should be loaded")
	require.Equal(t, "pairs", string(saved.Snapshot.Data))
	require.Empty(t, saved.Entries)
	d.save(5, 101, 101)
	require.Len(t, d.restart().Entries, 1)
}

// A restart must ignore a snapshot whose save was interrupted, even after the commit index has passed it. Here
// the log records a snapshot at index 100 in its first segment, and later grows to 150 entries. Starting from
// that snapshot would fail, because the reader would begin in the segment that holds entry 100 and never find
// the snapshot's record.
func TestAnUncommittedSnapshotIsIgnoredOnceTheLogHasPassedIt(t *testing.T) {
	disk := simdisk.New(1)
	load := func() (*Log, Found) {
		l, found, err := start(Config{Logger: quiet, FS: disk, Dir: "/member", SegmentBytes: 4096})
		require.NoError(t, err, "the log can be read")
		return l, found
	}
	l, _ := load()
	require.NoError(t, l.Save(raftpb.HardState{Term: 5, Commit: 1}, []raftpb.Entry{{Term: 5, Index: 1}}))
	snapshot := raftpb.Snapshot{Data: []byte("pairs"), Metadata: raftpb.SnapshotMetadata{Index: 100, Term: 5}}
	require.NoError(t, l.SaveSnapshot(snapshot))
	l.Close()
	l, _ = load()
	for i := uint64(2); i <= 150; i++ { // A new leader still has these entries, and sends them instead.
		entries := []raftpb.Entry{{Term: 5, Index: i, Data: make([]byte, 100)}}
		require.NoError(t, l.Save(raftpb.HardState{Term: 5, Commit: i}, entries))
	}
	l.Close()
	l, found := load()
	require.Zero(t, found.Snapshot.Metadata.Index)
	require.Len(t, found.Entries, 150)
	l.Close()
}

// A member that has lost its log must not start, because it has forgotten its votes and the entries
// that it acknowledged.
func TestAMissingLogIsReported(t *testing.T) {
	d := newDisk(t)
	d.saveSnapshot(5, 100)
	d.save(5, 100) // This commits the snapshot, which has term 5 and index 100.

	// First check that a normal restart removes the partial file of an interrupted snapshot.
	leftover := filepath.Join(d.log.SnapDir(), "tmp.1.snap.part")
	require.NoError(t, os.WriteFile(leftover, []byte("half"), 0o600))
	d.restart()
	require.NoFileExists(t, leftover, "unfinished files of a crash are removed")
	d.log.Close()
	require.NoError(t, os.RemoveAll(d.log.WALDir()))
	_, err := d.load()
	require.ErrorIs(t, err, wal.ErrLostEntries, "a member that has snapshots does not create a new log")
	require.ErrorContains(t, err, "a snapshot of index 100")
}

// lastRecord returns the location of the last record in the log.
func (d *disk) lastRecord() (last wal.Location) {
	require.NoError(d, wal.Scan(quiet, d.log.WALDir(), func(l wal.Location, _ walpb.Record) error {
		last = l
		return nil
	}))
	return last
}

// A restart must drop a partly written last record, as long as no synced entry is lost (invariant D2 of Log).
func TestATornTailIsRepaired(t *testing.T) {
	d := newDisk(t)
	d.save(2, 1, 1) // Save term 2, commit index 1, and entry 1.
	d.save(2, 1, 2) // Entry 2 is the last record, because the HardState has not changed.
	d.log.Close()
	last := d.lastRecord()

	// Tear the last record by keeping only its first 12 bytes.
	require.NoError(t, os.Truncate(last.File, last.Offset+12))
	saved := d.restart()
	require.EqualValues(t, 1, saved.HardState.Commit, "D2: nothing acknowledged was in the torn record")
	d.save(2, 2, 2)
	require.Len(t, d.restart().Entries, 2, "D2: the repaired log can be written")
}

// The segments that a snapshot replaces may be released for purging only once a HardState has committed the
// snapshot's index (invariant D1 of Log). Saves with a lower commit index must not release them.
func TestSegmentsStayUntilTheSnapshotIsCommitted(t *testing.T) {
	d := newDisk(t)
	d.save(2, 2, 1, 2, 3) // Save term 2, commit index 2, and entries 1 to 3.
	d.saveSnapshot(5, 100)
	for _, commit := range []uint64{3, 99} {
		d.save(5, commit)
		require.False(t, d.released(), "D1: a commit index of %d does not make a snapshot at 100 valid", commit)
	}
	d.save(5, 100)
	require.True(t, d.released(), "D1: a commit index of 100 should make the snapshot valid")
}

// A snapshot is valid once its index is committed, and only then are the older segments released for purging
// (invariant D1 of Log). The commit index may have been saved before the snapshot, even by an earlier process.
func TestASnapshotBelowTheCommitIndexIsValidImmediately(t *testing.T) {
	d := newDisk(t)
	d.save(2, 3, 1, 2, 3) // Save term 2, commit index 3, and entries 1 to 3.

	// An empty HardState must not make the log forget its commit index.
	require.NoError(t, d.log.Save(raftpb.HardState{}, []raftpb.Entry{{Term: 2, Index: 4}}))
	d.saveSnapshot(2, 3)
	require.True(t, d.released(), "D1: an earlier commit index makes it valid")
	d.save(2, 5, 5)
	d.restart()
	d.saveSnapshot(2, 5)
	require.True(t, d.released(), "D1: the commit index of an earlier process makes it valid")
}

// counting is a file system that counts its open files.
type counting struct {
	fileutil.FS
	open *atomic.Int64
}

type countedFile struct {
	fileutil.File
	open *atomic.Int64
}

func (c counting) count(f fileutil.File, err error) (fileutil.File, error) {
	if err != nil {
		return nil, err
	}
	c.open.Add(1)
	return countedFile{f, c.open}, nil
}

func (c counting) OpenFile(path string, flag int, perm os.FileMode) (fileutil.File, error) {
	return c.count(c.FS.OpenFile(path, flag, perm))
}

func (c counting) TryLockFile(path string, flag int, perm os.FileMode) (fileutil.File, error) {
	return c.count(c.FS.TryLockFile(path, flag, perm))
}

func (f countedFile) Close() error {
	f.open.Add(-1)
	return f.File.Close()
}

// Before a repair, Load reads what is left of the log. It must close the files again, because Windows
// cannot truncate a file that is open.
func TestLoadClosesWhatItOpened(t *testing.T) {
	var open atomic.Int64
	// The file system counts the open files. The 5 is how many files a purge keeps, and does not matter here.
	d := newDiskOn(t, counting{fileutil.OS, &open}, 5)
	d.save(2, 1, 1) // Save term 2, commit index 1, and entry 1.
	d.saveSnapshot(2, 1)
	d.save(2, 1, 2)
	d.log.Close()
	require.Zero(t, open.Load(), "load closes what it opened: nothing is open after Close")
	last := d.lastRecord()
	require.NoError(t, os.Truncate(last.File, last.Offset+12)) // Tear the last record, so that the restart repairs it.
	d.restart()
	d.save(2, 2, 2)
	d.log.Close()
	require.Zero(t, open.Load(), "load closes what it opened: nothing is open after a repair")
}

// An entry that the database has applied must have been synced, so a log that lacks it is damaged. Load must
// refuse such a log and leave it unchanged, whether it looks complete or torn (invariant D2 of Log). The
// numbers in the calls below are the last index that the database has applied.
func TestTheDatabaseShowsThatEntriesAreMissing(t *testing.T) {
	d := newDisk(t)
	d.save(2, 1, 1) // Save term 2, commit index 1, and entry 1.
	require.NoError(t, d.log.Save(raftpb.HardState{}, []raftpb.Entry{{Term: 2, Index: 2}}))
	d.log.Close()
	load := func(consistentIndex uint64) error {
		l, err := New(Config{Logger: quiet, Dir: d.dir})
		require.NoError(t, err)
		snapshot, err := l.LoadSnapshot()
		require.NoError(t, err)
		_, err = l.Load(snapshot, consistentIndex)
		return errors.Join(err, l.Close())
	}
	require.NoError(t, load(2))
	require.ErrorContains(t, load(3), "the log ends at index 2, the backend's consistent index is 3", "D2")

	last := d.lastRecord()
	require.NoError(t, os.Truncate(last.File, last.Offset+12)) // Tear the record of entry 2.
	require.ErrorIs(t, load(2), wal.ErrLostEntries, "D2: entry 2 was synced, so a crash cannot have torn it")
	d.notRepaired()

	// If the database has applied only entry 1, a crash may have torn entry 2, so Load repairs the log.
	require.NoError(t, load(1))
}

// The last record is torn, but entries that were synced before it are missing too. Load must refuse the log
// instead of repairing it (invariant D2 of Log).
func TestATornLogThatAlsoLostEntriesIsRefused(t *testing.T) {
	d := newDisk(t)
	d.save(2, 1, 1) // Save term 2, commit index 1, and entry 1.
	d.save(2, 9)    // A commit index of 9 proves that there were 9 entries.
	d.save(2, 9, 2)
	d.log.Close()
	last := d.lastRecord()
	require.NoError(t, os.Truncate(last.File, last.Offset+12)) // Tear the record of entry 2.
	_, err := d.load()
	require.ErrorIs(t, err, wal.ErrLostEntries, "D2: the log ends at 1 and 9 were committed")
	d.notRepaired()
}

// notRepaired checks that no repair has left a backup copy of a segment.
func (d *disk) notRepaired() {
	copies, err := filepath.Glob(filepath.Join(d.dir, "wal", "*.broken"))
	require.NoError(d, err)
	require.Empty(d, copies, "D2: a log that is refused stays as it is")
}

// A save that changes only the commit index is not synced, so after a crash the database may be ahead
// of the log's commit index. Load raises the commit index to match.
func TestEntriesInTheDatabaseCountAsCommitted(t *testing.T) {
	d := newDisk(t)
	d.save(2, 1, 1, 2, 3) // Save term 2, commit index 1, and entries 1 to 3.
	d.log.Close()
	var err error
	d.log, err = New(Config{Logger: quiet, Dir: d.dir})
	require.NoError(t, err)
	found, err := d.log.Load(raftpb.Snapshot{}, 2) // The database has applied entry 2.
	require.NoError(t, err)
	require.Equal(t, raftpb.HardState{Term: 2, Commit: 2}, found.HardState)
}
