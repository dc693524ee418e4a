package backend

import (
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// openAsOnWindows opens a backend that reserves no address space, and that closes its file to rename it.
// Its lease bucket holds a=1.
func openAsOnWindows(t *testing.T) *backend {
	b := openTest(t, Config{Path: filepath.Join(t.TempDir(), "db"), MmapSize: 1})
	t.Cleanup(func() { require.NoError(t, b.Close()) })
	b.closeToRename = true
	b.write(func(tx BatchTx) { tx.UnsafeCreateBucket(BucketLease) })
	b.put(BucketLease, "a", "1")
	return b
}

// Nobody reads a snapshot while the file grows, is defragmented, and is replaced by another database. If any of
// these waited for the snapshot, the test would hang.
func TestAStalledDownloadBlocksNothingOnWindows(t *testing.T) {
	b := openAsOnWindows(t)
	stalled := b.Snapshot()

	b.put(BucketLease, "large", string(make([]byte, 1<<20)))
	b.ForceCommit()
	require.NoError(t, b.Defrag())

	b.put(BucketLease, "a", "2")
	b.Vacate()
	require.NoFileExists(t, b.cfg.Path)
	next := openTest(t, b.cfg)
	defer next.Close()
	require.Equal(t, "2", b.now(t, BucketLease)["a"], "the old database can be read until it is closed")
	require.NoError(t, b.Close())

	backup := openTest(t, Config{Path: download(t, stalled)})
	defer backup.Close()
	require.Equal(t, map[string]string{"a": "1"}, backup.now(t, BucketLease))
	requireOnlyFile(t, b.cfg.Path)
}

func TestTemporaryFilesAreRemovedOnWindows(t *testing.T) {
	b := openAsOnWindows(t)
	unread := b.Snapshot()
	b.Vacate()
	b.afterCrash(t, func(again *backend) { requireOnlyFile(t, again.cfg.Path) })

	require.NoError(t, unread.Close())
	require.NoError(t, b.Close())
	left, err := os.ReadDir(filepath.Dir(b.cfg.Path))
	require.NoError(t, err)
	require.Empty(t, left)
}

func TestADownloadFailsIfItsTemporaryFileCannotBeCreated(t *testing.T) {
	s := spool(newTestBackend(t).Snapshot(), Config{Path: filepath.Join(t.TempDir(), "missing", "db")})
	_, err := s.WriteTo(io.Discard)
	require.ErrorIs(t, err, os.ErrNotExist)
	require.NoError(t, s.Close())
}
