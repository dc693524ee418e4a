package snap

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/stretchr/testify/require"

	"insideetcd/ch04-rafthttp/rafthttp"
	"insideetcd/ch05-wal-snap/fileutil"
)

// The transport of chapter 4 saves a received database through this interface.
var _ rafthttp.SnapshotStore = (*Snapshotter)(nil)

// ls returns the names in dir, separated by spaces.
func ls(t *testing.T, dir string) string {
	t.Helper()
	entries, err := os.ReadDir(dir)
	require.NoError(t, err)
	var names []string
	for _, e := range entries {
		names = append(names, e.Name())
	}
	return strings.Join(names, " ")
}

func receive(t *testing.T, s *Snapshotter, index uint64) {
	t.Helper()
	content := fmt.Sprint("database up to ", index)
	n, err := s.SaveDBFrom(strings.NewReader(content), index)
	require.NoError(t, err)
	require.EqualValues(t, len(content), n)
}

func content(t *testing.T, path string) string {
	t.Helper()
	b, err := os.ReadFile(path)
	require.NoError(t, err)
	return string(b)
}

// A received database is named after its index in hexadecimal. Receiving the same index again succeeds but
// keeps the first file, and a directory with such a name does not count as a database.
func TestAReceivedDatabaseIsFoundByItsIndex(t *testing.T) {
	dir := t.TempDir()
	s := New(quiet, dir)
	_, err := s.DBFilePath(255)
	require.ErrorIs(t, err, ErrNoDBSnapshot)
	require.ErrorContains(t, err, "00000000000000ff.snap.db")
	receive(t, s, 255)
	require.Equal(t, "00000000000000ff.snap.db", ls(t, dir))
	path, err := s.DBFilePath(255)
	require.NoError(t, err)
	require.Equal(t, "database up to 255", content(t, path))

	n, err := s.SaveDBFrom(strings.NewReader("sent again"), 255)
	require.NoError(t, err)
	require.EqualValues(t, 10, n)
	require.Equal(t, "database up to 255", content(t, path), "the first file may be in use and must not be replaced")
	require.Equal(t, "00000000000000ff.snap.db", ls(t, dir))

	require.NoError(t, os.Mkdir(filepath.Join(dir, DBFileName(256)), 0o700))
	_, err = s.DBFilePath(256)
	require.ErrorIs(t, err, ErrNoDBSnapshot, "a directory is not a database")
}

// SaveDBFrom fails and leaves no file if the stream breaks or is empty. It also fails if the directory does
// not exist.
func TestABrokenStreamLeavesNoFile(t *testing.T) {
	cut := errors.New("connection reset")
	for name, r := range map[string]io.Reader{
		"at the start":  iotest.ErrReader(cut),
		"in the middle": io.MultiReader(strings.NewReader("half of"), iotest.ErrReader(cut)),
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			_, err := New(quiet, dir).SaveDBFrom(r, 7)
			require.ErrorIs(t, err, cut)
			require.ErrorContains(t, err, filepath.Join(dir, DBFileName(7)))
			require.Empty(t, ls(t, dir))
		})
	}
	dir := t.TempDir()
	_, err := New(quiet, dir).SaveDBFrom(strings.NewReader(""), 7)
	require.ErrorIs(t, err, ErrEmptyDB)
	require.Empty(t, ls(t, dir))
	_, err = New(quiet, filepath.Join(dir, "none")).SaveDBFrom(strings.NewReader("x"), 7)
	require.ErrorIs(t, err, os.ErrNotExist)
}

// Two streams deliver the same database, because the leader has given up on the first one while it is
// still running. The stream that finishes first wins, and the other must not write to its file.
func TestTwoStreamsOfOneDatabaseDoNotInterfere(t *testing.T) {
	dir := t.TempDir()
	s := New(quiet, dir)
	slow, send := io.Pipe()
	ended := make(chan error)
	go func() {
		_, err := s.SaveDBFrom(slow, 7)
		ended <- err
	}()
	_, err := send.Write([]byte("SLOW"))
	require.NoError(t, err)
	receive(t, s, 7)
	_, err = send.Write([]byte("SLOWER, AND LONGER THAN THE OTHER"))
	require.NoError(t, err)
	require.NoError(t, send.Close())
	require.NoError(t, <-ended)
	require.Equal(t, "database up to 7", content(t, filepath.Join(dir, DBFileName(7))), "two streams do not interfere")
	require.Equal(t, DBFileName(7), ls(t, dir))
}

// purged is a file system on which the purge always wins the race for a file's lock. By the time the
// caller gets the lock, the file has been removed.
type purged struct{ fileutil.FS }

func (p purged) TryLockFile(path string, flag int, perm os.FileMode) (fileutil.File, error) {
	f, err := p.FS.TryLockFile(path, flag, perm)
	if err == nil {
		err = p.FS.Remove(path)
	}
	return f, err
}

// If a purge removes a file after HoldDB has opened it but before HoldDB gets its lock, HoldDB must report the
// database as missing. The test's file system makes that happen on every attempt to lock a file.
func TestAFilePurgedWhileItIsLockedIsNotHeld(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("Windows cannot remove an open file")
	}
	s := NewOn(purged{fileutil.OS}, quiet, t.TempDir())
	receive(t, s, 7)
	_, err := s.HoldDB(7)
	require.ErrorIs(t, err, ErrNoDBSnapshot, "a file purged while it is locked is not held: there is nothing to install")
}

// The apply loop is slow and is still installing snapshot 10 when snapshot 20 is saved. Snapshot 10 is now
// obsolete, but its file must not be removed during the installation, because the member could not continue
// without it (etcd #18055). See S14 in final/test/REGRESSIONS.md.
func TestRegression_S14_ASecondSnapshotDoesNotRemoveTheFirstInUse(t *testing.T) {
	dir := t.TempDir()
	s := New(quiet, dir)
	db := filepath.Join(dir, "db")
	receive(t, s, 5) // Raft rejected this snapshot, so it is never installed.
	receive(t, s, 10)
	first, err := s.HoldDB(10)
	require.NoError(t, err)
	_, err = s.HoldDB(10)
	require.ErrorIs(t, err, fileutil.ErrLocked, "one user at a time")

	receive(t, s, 20)
	require.NoError(t, s.ReleaseSnapDBs(20))
	require.Equal(t, DBFileName(10)+" "+DBFileName(20), ls(t, dir), "S14: a file in use stays, 5 is removed")

	// This purge tries to remove all but the newest database.
	_, err = fileutil.PurgeOnce(fileutil.OS, dir, dbSuffix, 1)
	require.NoError(t, err)
	require.Equal(t, DBFileName(10)+" "+DBFileName(20), ls(t, dir), "S14: the purge keeps it, too")

	second, err := s.HoldDB(20)
	require.NoError(t, err)
	require.NoError(t, first.Install("db"))
	require.NoError(t, first.Close(), "a deferred Close after Install should succeed")
	require.Equal(t, "database up to 10", content(t, db))
	require.NoError(t, second.Install("db"))
	require.Equal(t, "database up to 20", content(t, db))
	require.Equal(t, "db", ls(t, dir))
}

// Once the database at index 10 is no longer held, ReleaseSnapDBs removes it if it is given a higher index.
// Files whose names only resemble that of a received database must stay.
func TestADatabaseIsRemovedOnceItIsReleased(t *testing.T) {
	dir := t.TempDir()
	s := New(quiet, dir)
	receive(t, s, 10)
	held, err := s.HoldDB(10)
	require.NoError(t, err)
	require.Equal(t, filepath.Join(dir, DBFileName(10)), held.path)
	require.NoError(t, held.Close())
	for _, other := range []string{"db", "000000000000000A.snap.db", "a.snap.db", "x.snap.db", FileName(1, 1)} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, other), nil, 0o600))
	}
	before := ls(t, dir)
	require.NoError(t, s.ReleaseSnapDBs(10))
	require.Equal(t, before, ls(t, dir), "10 is not older than 10")
	require.NoError(t, s.ReleaseSnapDBs(11))
	require.Equal(t, strings.Replace(before, DBFileName(10)+" ", "", 1), ls(t, dir),
		"files with other names are not removed")
	require.ErrorIs(t, New(quiet, filepath.Join(dir, "none")).ReleaseSnapDBs(1), os.ErrNotExist)
	_, err = s.HoldDB(10)
	require.ErrorIs(t, err, ErrNoDBSnapshot)
}

// The snapshot is at index 10. RecoverDB does nothing if the member's database has applied index 10 too. If
// the database has applied only 9, RecoverDB installs the one that came with the snapshot, or reports that it
// is missing.
func TestAMissingDatabaseIsReported(t *testing.T) {
	dir := t.TempDir()
	s := New(quiet, dir)
	replaced, err := s.RecoverDB(at(10, 1), 10, "db")
	require.NoError(t, err)
	require.False(t, replaced)
	_, err = s.RecoverDB(at(10, 1), 9, "db")
	require.ErrorIs(t, err, ErrNoDBSnapshot)
	require.ErrorContains(t, err, DBFileName(10))
	receive(t, s, 10)
	replaced, err = s.RecoverDB(at(10, 1), 9, "db")
	require.NoError(t, err)
	require.True(t, replaced)
	require.Equal(t, "db", ls(t, dir))
}

func TestLeftoversOfACrashAreRemoved(t *testing.T) {
	s, dir := saved(t)
	receive(t, s, 30)
	before := ls(t, dir)
	for _, name := range []string{"tmp123456", TempPrefix + "." + FileName(1, 40) + ".part"} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte("half"), 0o600))
	}
	require.NoError(t, s.RemoveLeftovers())
	require.Equal(t, before, ls(t, dir))
}
