package main

import (
	"encoding/binary"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv/loopback"
	"insideetcd/ch08-client/v3rpc/v3rpctest"
)

// `snapshot save` replaces only regular files, whereas etcdctl 3.4 replaces anything.
func TestSnapshotSaveOverwritesOnlyRegularFiles(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("file", []byte("kept"), 0o600))
	require.NoError(t, os.Mkdir("directory", 0o700))
	if err := os.Symlink("file", "link"); err != nil {
		t.Skip("no symbolic links here:", err)
	}
	for _, path := range []string{"link", "directory"} { // a device and a FIFO are not regular files either
		args := []string{"--endpoints", loopback.Free(t), "snapshot", "save", path}
		require.Equal(t, exitBadArgs, run(args, nil), "%s", path)
	}
	b, err := os.ReadFile("link")
	require.NoError(t, err)
	require.Equal(t, "kept", string(b))
}

// A compressed backup is intact, so no command may call it damaged.
func TestACompressedSnapshotIsNamed(t *testing.T) {
	const packed = "testdata/saved-by-3.7.db.gz"
	dir := filepath.Join(t.TempDir(), "data")
	for _, args := range [][]string{
		{"snapshot", "status", packed},
		{"snapshot", "restore", packed, "--data-dir", dir},
		{"snapshot", "restore", packed, "--data-dir", dir, "--skip-hash-check"},
	} {
		require.Contains(t, warns(t, exitError, args...), "is compressed")
	}
}

// Every command that reads a database reports an empty file, and none creates a database from it.
func TestAnEmptyFileIsNotADatabase(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "member", "snap", "db")
	require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o700))
	require.NoError(t, os.WriteFile(path, nil, 0o600))
	_, err := readSnapshotStatus(path)
	require.ErrorContains(t, err, "is empty")
	require.ErrorContains(t, defragDataDir(dir), "is empty")
	f := restoreFlags{skipHash: true, dataDir: t.TempDir(), walDir: t.TempDir()}
	require.ErrorContains(t, f.restore(path), "is empty")
	info, err := os.Stat(path)
	require.NoError(t, err)
	require.Zero(t, info.Size(), "nothing was written")
}

// Every command that reads a database file accepts one whose freelist is damaged.
func TestCommandsTolerateADamagedFreelist(t *testing.T) {
	t.Chdir(t.TempDir())
	at := []string{"--endpoints", v3rpctest.Start(t)}
	prints(t, exitSuccess, append(at, "put", "a", "1")...)
	prints(t, exitSuccess, append(at, "snapshot", "save", "s.db")...)
	status := prints(t, exitSuccess, "snapshot", "status", "s.db")
	zeroFreelist(t, "s.db")
	require.Equal(t, status, prints(t, exitSuccess, "snapshot", "status", "s.db"))

	const warning, database = "rebuilding the damaged list of free pages", "d/member/snap/db"
	restore := []string{"snapshot", "restore", "s.db", "--skip-hash-check", "--data-dir", "d"}
	require.Contains(t, warns(t, exitSuccess, restore...), warning)
	want := buckets(t, database)
	require.NotEmpty(t, want)

	zeroFreelist(t, database)
	require.Contains(t, warns(t, exitSuccess, "defrag", "--data-dir", "d"), warning)
	require.Equal(t, want, buckets(t, database))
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
