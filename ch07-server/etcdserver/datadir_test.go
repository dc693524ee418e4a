package etcdserver

import (
	"bytes"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch05-wal-snap/wal"
)

// If --data-dir points inside a member's data directory, the server refuses to start. If it points to the parent
// of one, the server logs a warning. The server also warns if other users can read the directory.
func TestADataDirectoryThatIsOneLevelOff(t *testing.T) {
	above := t.TempDir()
	whole := filepath.Join(above, "m1")
	cfg := quietConfig(t)
	cfg.DataDir = whole
	s, err := NewServer(cfg)
	require.NoError(t, err)
	s.Start()
	<-s.ReadyNotify()
	s.Stop()
	for _, part := range []string{"member", "member/wal", "member/snap"} {
		cfg.DataDir = filepath.Join(whole, part)
		before, err := os.ReadDir(cfg.DataDir)
		require.NoError(t, err)
		_, err = NewServer(cfg)
		require.ErrorContains(t, err, "with --data-dir "+whole,
			"a new member must not be created inside the data of another: %s", part)
		after, err := os.ReadDir(cfg.DataDir)
		require.NoError(t, err)
		require.Len(t, after, len(before), "nothing was created")
	}
	var logged bytes.Buffer
	cfg.Logger = slog.New(slog.NewTextHandler(&logged, nil))
	cfg.DataDir = above
	require.NoError(t, checkDataDir(&cfg))
	require.Contains(t, logged.String(), "STARTING WITHOUT DATA")
	require.Contains(t, logged.String(), whole)

	logged.Reset()
	cfg.DataDir = whole
	require.NoError(t, checkDataDir(&cfg))
	require.Empty(t, logged.String(), "the correct directory must not cause a warning")
	if runtime.GOOS != "windows" {
		require.NoError(t, os.Chmod(whole, 0o755))
		require.NoError(t, checkDataDir(&cfg))
		require.Contains(t, logged.String(), "other users of this machine can read the data directory")
	}
}

// The log can have its own directory anywhere, also inside the data directory.
func TestAnEmptyLogDirectoryIsNotMistakenForADataDirectory(t *testing.T) {
	cfg := quietConfig(t)
	cfg.DedicatedWALDir = filepath.Join(cfg.DataDir, "wal")
	require.NoError(t, os.MkdirAll(cfg.DedicatedWALDir, 0o700))

	// The first start finds the log directory empty, and the second finds a log in it.
	for range 2 {
		s, err := NewServer(cfg)
		require.NoError(t, err)
		s.Start()
		<-s.ReadyNotify()
		s.Stop()
	}
}

// The log may start a new segment at any moment of a defragmentation, and must find space for it.
func TestADefragmentationLeavesSpaceForASegment(t *testing.T) {
	var cfg ServerConfig
	require.Greater(t, cfg.machine().Database.DiskReserve, wal.DefaultSegmentBytes)
}

// The files of other programs must not make a new data directory look like a part of another one.
func TestUnrelatedFilesAreIgnored(t *testing.T) {
	for _, name := range []string{"db", "app.duckdb.wal", "wal/app.duckdb.wal"} {
		cfg := quietConfig(t)
		path := filepath.Join(cfg.DataDir, name)
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o700))
		require.NoError(t, os.WriteFile(path, nil, 0o600))
		require.NoError(t, checkDataDir(&cfg), name)
	}
}
