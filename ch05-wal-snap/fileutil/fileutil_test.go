package fileutil

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

var quiet = slog.New(slog.DiscardHandler)

func write(t *testing.T, path, content string) {
	t.Helper()
	require.NoError(t, os.WriteFile(path, []byte(content), 0o600))
}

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

// A lock excludes every other attempt to lock the file, even from the same process, until the handle that took
// it is closed.
func TestLockBelongsToTheOpenFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "f")
	_, err := TryLockFile(path, os.O_RDWR, 0o600)
	require.ErrorIs(t, err, os.ErrNotExist)

	first, err := TryLockFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	require.NoError(t, err)
	_, err = TryLockFile(path, os.O_RDONLY, 0)
	require.ErrorIs(t, err, ErrLocked, "the lock should also exclude the same process")
	require.ErrorContains(t, err, path)

	// Closing another handle to the same file must not release the lock. A POSIX record lock would be
	// released.
	other, err := os.Open(path)
	require.NoError(t, err)
	require.NoError(t, other.Close())
	_, err = TryLockFile(path, os.O_RDWR, 0)
	require.ErrorIs(t, err, ErrLocked)

	require.NoError(t, first.Close())
	second, err := TryLockFile(path, os.O_RDWR, 0)
	require.NoError(t, err, "Close releases the lock")
	require.NoError(t, second.Close())
}

// RenameLocked replaces the target and releases the lock, which it also does if the rename fails.
// RemoveUnlocked refuses to remove a file while the file is locked.
func TestALockedFileIsRenamed(t *testing.T) {
	dir := t.TempDir()
	from, to := filepath.Join(dir, "from"), filepath.Join(dir, "to")
	write(t, from, "new")
	write(t, to, "old")
	f, err := OS.TryLockFile(from, os.O_RDWR, 0)
	require.NoError(t, err)
	require.ErrorIs(t, RemoveUnlocked(OS, from), ErrLocked)
	require.NoError(t, RenameLocked(OS, f, from, to))
	require.Equal(t, "to", ls(t, dir))
	b, err := os.ReadFile(to)
	require.NoError(t, err)
	require.Equal(t, "new", string(b))
	f, err = OS.TryLockFile(to, os.O_RDWR, 0)
	require.NoError(t, err, "renaming should release the lock")
	require.Error(t, RenameLocked(OS, f, to, filepath.Join(dir, "none", "to")))
	require.NoError(t, RemoveUnlocked(OS, to), "a failed rename should release the lock too")
	require.ErrorIs(t, RemoveUnlocked(OS, to), os.ErrNotExist)
}

// watched is a file system that tries to lock a file at the moment when it is removed or renamed. If
// that succeeded, the purge could remove a file that is in use.
type watched struct {
	FS
	locked bool
}

func (w *watched) look(path string) {
	f, err := OS.TryLockFile(path, os.O_RDWR, 0)
	w.locked = errors.Is(err, ErrLocked)
	if err == nil {
		f.Close()
	}
}

func (w *watched) Remove(path string) error {
	w.look(path)
	return w.FS.Remove(path)
}

func (w *watched) Rename(from, to string) error {
	w.look(from)
	return w.FS.Rename(from, to)
}

// A file must still be locked at the moment when it is renamed or removed. Windows cannot do either to an
// open file, so changeWhileOpen is false there and the lock is released first.
func TestTheLockIsHeldUntilTheFileIsRemoved(t *testing.T) {
	path := filepath.Join(t.TempDir(), "f")
	fs := &watched{FS: OS}
	write(t, path, "")
	f, err := fs.TryLockFile(path, os.O_RDWR, 0)
	require.NoError(t, err)
	require.NoError(t, RenameLocked(fs, f, path, path+".2"))
	require.Equal(t, changeWhileOpen, fs.locked, "the lock is held until the file is removed, where the system allows it")
	fs.locked = false
	require.NoError(t, RemoveUnlocked(fs, path+".2"))
	require.Equal(t, changeWhileOpen, fs.locked, "the lock is held until the file is removed, where the system allows it")
}

// On a file system that cannot reserve blocks, Preallocate only sets the file's length. That must never
// shorten the file.
func TestPreallocateNeverShortensAFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "f")
	write(t, path, "content")
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	require.NoError(t, err)
	defer f.Close()

	// The file has 7 bytes. In each row, want is the requested length and size is the resulting one.
	for _, row := range []struct{ want, size int64 }{{3, 7}, {7, 7}, {9, 9}} {
		require.NoError(t, extendTo(f, 7, row.want))
		info, err := f.Stat()
		require.NoError(t, err)
		require.Equal(t, row.size, info.Size(), "preallocate never shortens a file")
	}
}

// Preallocate extends a file with zeros, keeps its content, and never shrinks it. The test also checks that
// Fdatasync and SyncDir succeed, but fail for a closed file and a missing directory.
func TestPreallocate(t *testing.T) {
	f, err := os.Create(filepath.Join(t.TempDir(), "f"))
	require.NoError(t, err)
	defer f.Close()
	_, err = f.WriteString("content")
	require.NoError(t, err)
	size := func() int64 {
		info, err := f.Stat()
		require.NoError(t, err)
		return info.Size()
	}

	require.NoError(t, Preallocate(f, 100_000))
	require.EqualValues(t, 100_000, size())
	require.NoError(t, Preallocate(f, 10))
	require.EqualValues(t, 100_000, size(), "the file should not shrink")
	require.NoError(t, Preallocate(f, 0))
	b, err := os.ReadFile(f.Name())
	require.NoError(t, err)
	require.Equal(t, "content"+strings.Repeat("\x00", 100_000-7), string(b))
	require.NoError(t, Fdatasync(f))
	require.NoError(t, SyncDir(filepath.Dir(f.Name())))
	require.Error(t, SyncDir(f.Name()+".none"))
	require.NoError(t, f.Close())
	require.Error(t, Fdatasync(f))
}

// TouchDirAll creates a private directory, and checks that it is writable by creating and removing a file
// named .touch. It fails if the path is a regular file.
func TestTouchDirAll(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "a", "b")
	require.NoError(t, TouchDirAll(dir))
	require.NoError(t, TouchDirAll(dir), "the directory may already exist")
	require.Empty(t, ls(t, dir), "the .touch file should have been removed")
	if runtime.GOOS != "windows" {
		info, err := os.Stat(dir)
		require.NoError(t, err)
		require.Equal(t, PrivateDirMode, info.Mode().Perm())
	}
	file := filepath.Join(dir, "file")
	write(t, file, "")
	require.Error(t, TouchDirAll(file))
	require.ErrorContains(t, isDirWriteable(OS, filepath.Join(dir, "none")), "not writable")
}

// RemoveMatching removes the matching files, but not a matching directory. It succeeds if the directory to
// search does not exist.
func TestRemoveMatching(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{"db", "db.tmp.1", "tmp123", "x.snap"} {
		write(t, filepath.Join(dir, name), "")
	}
	require.NoError(t, os.Mkdir(filepath.Join(dir, "tmpdir"), 0o700))
	require.NoError(t, RemoveMatching(quiet, dir, func(name string) bool {
		return strings.HasPrefix(name, "tmp") || strings.HasPrefix(name, "db.tmp")
	}))
	require.Equal(t, "db tmpdir x.snap", ls(t, dir))
	require.NoError(t, RemoveMatching(nil, filepath.Join(dir, "none"), func(string) bool { return true }))
}

// The purge is told to keep one .wal file. It removes the others in order, stops at the first locked one, and
// ignores files with other suffixes.
func TestPurgeRemovesTheOldest(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{"3.wal", "1.wal", "4.wal", "2.wal", "0.snap", "1.wal.broken"} {
		write(t, filepath.Join(dir, name), "")
	}
	require.NoError(t, os.Mkdir(filepath.Join(dir, "0.wal"), 0o700)) // a directory is not purged
	held, err := TryLockFile(filepath.Join(dir, "2.wal"), os.O_RDWR, 0)
	require.NoError(t, err)

	removed, err := PurgeOnce(OS, dir, "wal", 1)
	require.NoError(t, err)
	require.Equal(t, []string{filepath.Join(dir, "1.wal")}, removed)
	require.Equal(t, "0.snap 0.wal 1.wal.broken 2.wal 3.wal 4.wal", ls(t, dir),
		"the purge should stop at the locked file 2.wal, although 3.wal is not locked")

	require.NoError(t, held.Close())
	_, err = PurgeOnce(OS, dir, "wal", 1)
	require.NoError(t, err)
	require.Equal(t, "0.snap 0.wal 1.wal.broken 4.wal", ls(t, dir))
	removed, err = PurgeOnce(OS, dir, "wal", 1)
	require.NoError(t, err)
	require.Empty(t, removed)
	_, err = PurgeOnce(OS, filepath.Join(dir, "none"), "wal", 1)
	require.Error(t, err)
}

// racingFS is a file system in which someone removes the first file right after each listing.
type racingFS struct{ FS }

func (r racingFS) ReadDir(dir string) ([]os.DirEntry, error) {
	entries, err := r.FS.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	return entries, os.Remove(filepath.Join(dir, entries[0].Name()))
}

// The purge must continue if a file vanishes after the directory has been listed. Here racingFS removes 1.wal
// at that moment, and the purge must still remove 2.wal in order to keep only one file.
func TestPurgeToleratesAFileThatHasVanished(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{"1.wal", "2.wal", "3.wal"} {
		write(t, filepath.Join(dir, name), "")
	}
	_, err := PurgeOnce(racingFS{OS}, dir, "wal", 1)
	require.NoError(t, err)
	require.Equal(t, "3.wal", ls(t, dir))
}
