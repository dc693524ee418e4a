package e2e

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch08-client/v3rpc/stub"
)

// TestKilledDuringCompactionAndDefragmentation kills the server while clients are writing and an administrator
// compacts and defragments repeatedly. After each restart, a [ledger] checks that no acknowledged put was lost.
// Debian's etcd is then started on a copy of the data directory, and both servers must have the same keys and the
// same hash. The test also logs how many kills left the temporary file of a defragmentation behind.
//
//	go test ./final/test/e2e -run KilledDuringCompaction -v --kill.rounds 400
func TestKilledDuringCompactionAndDefragmentation(t *testing.T) {
	debian, own := reference(t), ours(t)
	random := rand.New(rand.NewPCG(*killSeed, 2))
	book := newLedger()
	dir := filepath.Join(t.TempDir(), "data")
	server := open(t, own, dir, exchangeOptions)
	var compactions, defrags atomic.Int64
	var copies int
	rounds := (*killRounds + 1) / 2
	for round := 1; round <= rounds; round++ {
		ctx, cancel := context.WithCancel(t.Context())
		var administrators sync.WaitGroup
		administrators.Go(func() { compactRepeatedly(ctx, server, &compactions) })
		administrators.Go(func() { defragmentRepeatedly(ctx, server, &defrags) })
		writeUntilKilled(t, server, book, 300+random.IntN(1500))
		cancel()
		administrators.Wait()

		left, err := filepath.Glob(filepath.Join(dir, "member", "snap", "db.tmp.*"))
		require.NoError(t, err)
		copies += len(left)
		copied := filepath.Join(t.TempDir(), "data")
		require.NoError(t, os.CopyFS(copied, os.DirFS(dir)))
		require.NoError(t, server.Start(), "round %d", round)
		problems := book.check(readAll(t, server))
		require.Emptyf(t, problems, "round %d of %d, -kill.seed %d\n%s", round, rounds, *killSeed, strings.Join(problems, "\n"))
		other := open(t, debian, copied, exchangeOptions)
		require.Equal(t, contentAndHash(t, other), contentAndHash(t, server), "round %d: our server differs from Debian's etcd on a copy", round)
		other.Close()
		require.NoError(t, os.RemoveAll(copied)) // hundreds of them would fill the disk
	}
	t.Logf("%d kills, %d of them before the switch of a defragmentation; %d acknowledged puts, %d compactions, %d defragmentations", rounds, copies, len(book.revisions), compactions.Load(), defrags.Load())
	require.Positive(t, compactions.Load())
	require.Positive(t, defrags.Load())
}

// contentAndHash returns every key, and the hash of the history.
func contentAndHash(t *testing.T, s *Server) string {
	content := contentOf(t, s)
	hash := call(t, s, func(ctx context.Context) (*pb.HashKVResponse, error) {
		return stub.NewMaintenanceClient(s.Conn).HashKV(ctx, &pb.HashKVRequest{})
	})
	return fmt.Sprintf("%shash %d, compacted at %d", content, hash.Hash, hash.CompactRevision)
}

func compactRepeatedly(ctx context.Context, s *Server, n *atomic.Int64) {
	kv := stub.NewKVClient(s.Conn)
	for ctx.Err() == nil {
		now, err := kv.Range(ctx, &pb.RangeRequest{Key: []byte("x")})
		if err != nil {
			return
		}
		if _, err := kv.Compact(ctx, &pb.CompactionRequest{Revision: now.Header.Revision - 20}); err == nil {
			n.Add(1)
		}
	}
}

func defragmentRepeatedly(ctx context.Context, s *Server, n *atomic.Int64) {
	for ctx.Err() == nil {
		if _, err := stub.NewMaintenanceClient(s.Conn).Defragment(ctx, &pb.DefragmentRequest{}); err == nil {
			n.Add(1)
		}
	}
}
