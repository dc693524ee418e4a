package fileutil

import (
	"os"
	"path/filepath"
	"runtime/debug"
	"testing"

	"github.com/stretchr/testify/require"
)

// handles returns the number of open handles that this process has for a file.
func handles(t *testing.T, path string) (n int) {
	links, err := filepath.Glob("/proc/self/fd/*")
	require.NoError(t, err)
	for _, link := range links {
		if to, err := os.Readlink(link); err == nil && to == path {
			n++
		}
	}
	return n
}

// Every 30 seconds the purge tries to lock files that are in use. If a failed attempt left its file open, a
// member would eventually run out of file descriptors. Only the handle that holds the lock may stay open.
func TestAFailedLockLeavesNoFileOpen(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(-1)) // the garbage collector would close unused files
	dir, err := filepath.EvalSymlinks(t.TempDir())
	require.NoError(t, err)
	path := filepath.Join(dir, "f")
	f, err := TryLockFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	require.NoError(t, err)
	for range 3 {
		_, err := TryLockFile(path, os.O_RDWR, 0)
		require.ErrorIs(t, err, ErrLocked)
	}
	require.Equal(t, 1, handles(t, path), "a failed lock leaves no file open")
	require.NoError(t, f.Close())
	require.Zero(t, handles(t, path))
}
