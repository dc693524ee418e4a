package main

import (
	"bytes"
	"crypto/sha256"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch08-client/v3rpc/stub"
)

// A pausedSnapshot is a server that sends a database, but withholds the hash until resume is closed.
type pausedSnapshot struct {
	stub.UnimplementedMaintenanceServer
	database, hash []byte
	endpoint       string
	resume         chan struct{}
}

// servePaused starts a pausedSnapshot whose database consists of copies of the byte fill.
func servePaused(t *testing.T, fill byte) *pausedSnapshot {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	database := bytes.Repeat([]byte{fill}, 4096)
	hash := sha256.Sum256(database)
	s := &pausedSnapshot{database: database, hash: hash[:], endpoint: l.Addr().String(), resume: make(chan struct{})}

	server := grpc.NewServer()
	stub.RegisterMaintenanceServer(server, s)
	go server.Serve(l)
	t.Cleanup(server.Stop)
	return s
}

func (s *pausedSnapshot) Snapshot(_ *pb.SnapshotRequest, stream stub.Maintenance_SnapshotServer) error {
	if err := stream.Send(&pb.SnapshotResponse{Blob: s.database}); err != nil {
		return err
	}
	select {
	case <-s.resume:
		return stream.Send(&pb.SnapshotResponse{Blob: s.hash})
	case <-stream.Context().Done():
		return stream.Context().Err()
	}
}

// saveArgs returns the arguments that make etcdctl save the snapshot as s.db.
func (s *pausedSnapshot) saveArgs() []string {
	return []string{"--endpoints", s.endpoint, "snapshot", "save", "s.db"}
}

// awaitPause waits until a temporary file in the current directory holds the database.
func (s *pausedSnapshot) awaitPause(t *testing.T) {
	require.Eventually(t, func() bool {
		parts, _ := filepath.Glob("s.db*.part")
		for _, part := range parts {
			if b, _ := os.ReadFile(part); bytes.Equal(b, s.database) {
				return true
			}
		}
		return false
	}, time.Minute, time.Millisecond)
}

// requireSaved checks that s.db holds the whole snapshot.
func (s *pausedSnapshot) requireSaved(t *testing.T) {
	t.Helper()
	b, err := os.ReadFile("s.db")
	require.NoError(t, err)
	require.True(t, bytes.Equal(append(s.database, s.hash...), b), "s.db is not the expected snapshot")
}

func requireNoParts(t *testing.T) {
	t.Helper()
	parts, err := filepath.Glob("*.part")
	require.NoError(t, err)
	require.Empty(t, parts)
}

// A second save to the same file begins while the first is still downloading. Each must put its own snapshot there.
func TestOverlappingSavesBothSucceed(t *testing.T) {
	t.Chdir(t.TempDir())
	servers := []*pausedSnapshot{servePaused(t, 1), servePaused(t, 2)}
	status := make(chan int, len(servers))
	for _, s := range servers {
		go func() { status <- run(s.saveArgs(), nil) }()
		s.awaitPause(t)
	}
	for _, s := range servers {
		close(s.resume)
		require.Equal(t, exitSuccess, <-status)
		s.requireSaved(t)
	}
	requireNoParts(t)
}

// A save removes what killed saves to the same path have left behind, and nothing else.
func TestASaveRemovesItsOldTemporaryFiles(t *testing.T) {
	dir := t.TempDir()
	age := func(name string, d time.Duration) {
		require.NoError(t, os.Chtimes(filepath.Join(dir, name), time.Time{}, time.Now().Add(-d)))
	}
	stale := []string{"[s].db.0badcafe.part", "[s].db.00000001.part"}
	kept := []string{
		"[s].db.part", "[s].db.gz.part", "[s].db.download.part", "[s].db.0badcafe.part.gz", "[s].db.1.0badcafe.part",
		"s.db.0badcafe.part", "a[s].db.0badcafe.part", ".0badcafe.part",
	}
	const running, folder = "[s].db.00000002.part", "[s].db.00000003.part"
	for _, name := range slices.Concat(stale, kept, []string{running}) {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), nil, 0o600))
		age(name, 61*time.Minute)
	}
	age(running, 30*time.Minute)
	require.NoError(t, os.Mkdir(filepath.Join(dir, folder), 0o755))
	age(folder, 61*time.Minute)

	s := servePaused(t, 1)
	close(s.resume)
	prints(t, exitSuccess, "--endpoints", s.endpoint, "snapshot", "save", filepath.Join(dir, "[s].db"))

	left, err := fs.Glob(os.DirFS(dir), "*")
	require.NoError(t, err)
	require.ElementsMatch(t, append(kept, running, folder, "[s].db"), left)
}
