package main

import (
	"bytes"
	"crypto/sha256"
	"net"
	"os"
	"path/filepath"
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
