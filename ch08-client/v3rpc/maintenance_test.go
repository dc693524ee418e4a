package v3rpc

import (
	"crypto/sha256"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch06-storage/backend"
	"insideetcd/ch06-storage/mvcc"
	"insideetcd/ch08-client/v3rpc/rpctypes"
	"insideetcd/ch08-client/v3rpc/stub"
)

// The server sends a snapshot in chunks, each with the number of bytes that remain, and then sends a
// checksum. The chunks together form a database that the client can open.
func TestSnapshot(t *testing.T) {
	b := newTestServer(t, nil)
	b.put(strings.Repeat("v", 200_000), "a", "b")
	stream, err := stub.NewMaintenanceClient(b.dial()).Snapshot(t.Context(), &pb.SnapshotRequest{})
	require.NoError(t, err)
	var file []byte
	var last *pb.SnapshotResponse
	remaining := uint64(0)
	for {
		r, err := stream.Recv()
		if err == io.EOF {
			break
		}
		require.NoError(t, err)
		require.Nil(t, r.Header)
		// Process each response one iteration later, so that the final one, the checksum, is left out of the
		// file.
		if last != nil {
			require.Equal(t, remaining, uint64(len(last.Blob))+last.RemainingBytes)
			if last.RemainingBytes > 0 {
				require.Len(t, last.Blob, snapshotChunkBytes)
			}
			file = append(file, last.Blob...)
			remaining = last.RemainingBytes
		} else {
			remaining = r.RemainingBytes + uint64(len(r.Blob))
		}
		last = r
	}
	sum := sha256.Sum256(file)
	require.Equal(t, sum[:], last.Blob)
	require.Zero(t, last.RemainingBytes)

	path := filepath.Join(t.TempDir(), "copy.db")
	require.NoError(t, os.WriteFile(path, file, 0o600))
	copied, err := backend.Open(backend.Config{Path: path, Logger: quiet})
	require.NoError(t, err)
	defer func() { require.NoError(t, copied.Close()) }()
	store, err := mvcc.NewStore(quiet, copied, mvcc.Config{})
	require.NoError(t, err)
	require.EqualValues(t, 2, store.Rev()) // A new store is at revision 1, and the put added one.
	require.NoError(t, store.Close())
}

// MoveLeader succeeds only if it is sent to the leader and its target is a member. Every call here goes to member
// 1, which is a follower in the last row, because member 9 leads.
func TestMoveLeader(t *testing.T) {
	b := newTestServer(t, nil)
	maintenance := stub.NewMaintenanceClient(b.dial())
	for _, c := range []struct {
		name   string
		target uint64
		leader uint64
		want   error
	}{
		{"to the leader", 1, 1, nil},
		{"to no member", 0, 1, rpctypes.ErrGRPCBadLeaderTransferee},
		{"to an unknown member", 12, 1, rpctypes.ErrGRPCBadLeaderTransferee},
		{"sent to a follower", 1, 9, rpctypes.ErrGRPCNotLeader},
	} {
		b.lead.Store(c.leader)
		_, err := maintenance.MoveLeader(t.Context(), &pb.MoveLeaderRequest{TargetID: c.target})
		if c.want == nil {
			require.NoError(t, err, c.name)
			continue
		}
		require.EqualError(t, err, c.want.Error(), c.name)
	}
}

// Defragment shrinks the database. It responds without a header, and leaves the revision unchanged.
func TestDefragment(t *testing.T) {
	b := newTestServer(t, nil)
	b.put(strings.Repeat("1", 100_000), "a")
	b.be.ForceCommit()
	b.put("2", "b")
	b.be.ForceCommit() // This commit copies the pages that hold the large value, and frees the old ones.
	size := b.be.Size()

	answer, err := stub.NewMaintenanceClient(b.dial()).Defragment(t.Context(), &pb.DefragmentRequest{})
	require.NoError(t, err)
	require.Less(t, b.be.Size(), size)
	require.Nil(t, answer.Header)
	require.EqualValues(t, 3, b.store.Rev()) // A new store is at revision 1, and each put added one.
}
