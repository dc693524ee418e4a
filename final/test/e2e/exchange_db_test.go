package e2e

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch08-client/v3rpc/stub"
)

var (
	swapHistories = flag.Int("swap.histories", 1, "how many random histories the swapping test runs")
	swapSeed      = flag.Uint64("swap.seed", 1, "the seed of the first history")
	swapLimit     = flag.Duration("swap.limit", 10*time.Minute, "do not start another history after this time")
)

// TestDatabasesAreSwappedWithoutChangingHashes applies one random history to Debian's etcd and to ours. Keys and
// values contain arbitrary bytes; compactions end at a deletion, at a transaction that deletes and puts a key, or
// at any other revision. After each compaction both servers must return the same HashKV at every revision that is
// left. Then they swap their data directories, continue the history and compare again, and then swap back.
//
//	go test ./final/test/e2e -run DatabasesAreSwapped -v --swap.histories 10
func TestDatabasesAreSwappedWithoutChangingHashes(t *testing.T) {
	debian, own := reference(t), ours(t)
	begin, histories, total := time.Now(), 0, swapCounts{}
	for seed := *swapSeed; seed < *swapSeed+uint64(*swapHistories) && time.Since(begin) < *swapLimit; seed++ {
		s := &swap{t: t, random: rand.New(rand.NewPCG(seed, 0)), programs: [2]string{debian, own}}
		for i := range s.dirs {
			s.dirs[i] = filepath.Join(t.TempDir(), fmt.Sprint("data", i))
		}
		for turn := range 3 {
			s.open(turn % 2)
			s.compare(fmt.Sprintf("seed %d: opened for turn %d", seed, turn))
			for round := range 3 {
				s.work(15)
				s.compact()
				s.compare(fmt.Sprintf("seed %d: compacted in round %d of turn %d", seed, round, turn))
			}
			s.work(10)
			s.compare(fmt.Sprintf("seed %d: turn %d ends", seed, turn))
			s.close(turn == 1) // The servers are killed after turn 1, and stop cleanly after the others.
		}
		histories++
		total.changes += s.counts.changes
		total.compactions += s.counts.compactions
		total.atTombstone += s.counts.atTombstone
		total.hashes += s.counts.hashes
		t.Logf("seed %d: %+v after %s", seed, s.counts, time.Since(begin).Round(time.Second))
	}
	t.Logf("%d histories, 3 turns each: %+v, all equal", histories, total)
}

type swapCounts struct{ changes, compactions, atTombstone, hashes int }

// swap is two servers with the same history.
type swap struct {
	t        *testing.T
	random   *rand.Rand
	programs [2]string
	dirs     [2]string
	servers  [2]*Server
	counts   swapCounts

	revision   int64
	compacted  int64
	tombstones []int64 // the revisions at which a key may have been deleted
}

// open starts both programs, on each other's directories if shift is 1.
func (s *swap) open(shift int) {
	for i := range s.servers {
		s.servers[i] = open(s.t, s.programs[i], s.dirs[(i+shift)%2], exchangeOptions)
	}
}

func (s *swap) close(kill bool) {
	for _, server := range s.servers {
		if kill {
			server.Kill()
		} else {
			stop(s.t, server)
		}
		server.Close()
	}
}

// both sends the same request to both servers, which must reach the same revision.
func (s *swap) both(do func(ctx context.Context, kv stub.KVClient) (*pb.ResponseHeader, error)) {
	var revisions [2]int64
	for i, server := range s.servers {
		revisions[i] = call(s.t, server, func(ctx context.Context) (*pb.ResponseHeader, error) {
			return do(ctx, stub.NewKVClient(server.Conn))
		}).Revision
	}
	require.Equal(s.t, revisions[0], revisions[1], "revision")
	s.revision = revisions[0]
}

// key draws one of a few keys with unusual bytes.
func (s *swap) key() []byte {
	keys := [][]byte{
		{0}, {0, 0}, {0xff}, {0xff, 0xff}, []byte("k"), []byte("k\x00"), []byte("k'\"\\\n"), []byte("鍵"),
	}
	return keys[s.random.IntN(8)]
}

func (s *swap) value() []byte {
	value := make([]byte, s.random.IntN(300))
	for i := range value {
		value[i] = byte(s.random.IntN(256))
	}
	return value
}

// work makes random changes. It keeps one key in the store at all times, because in an empty store the
// hash of etcd 3.4 omits a deletion that our server keeps.
func (s *swap) work(changes int) {
	s.both(func(ctx context.Context, kv stub.KVClient) (*pb.ResponseHeader, error) {
		r, err := kv.Put(ctx, &pb.PutRequest{Key: []byte("always there")})
		return r.GetHeader(), err
	})
	for range changes {
		s.counts.changes++
		before, key, value := s.revision, s.key(), s.value()
		switch s.random.IntN(5) {
		case 0, 1:
			s.both(func(ctx context.Context, kv stub.KVClient) (*pb.ResponseHeader, error) {
				r, err := kv.Put(ctx, &pb.PutRequest{Key: key, Value: value})
				return r.GetHeader(), err
			})
		case 2, 3:
			s.both(func(ctx context.Context, kv stub.KVClient) (*pb.ResponseHeader, error) {
				r, err := kv.DeleteRange(ctx, &pb.DeleteRangeRequest{Key: key})
				return r.GetHeader(), err
			})
			if s.revision > before {
				s.tombstones = append(s.tombstones, s.revision)
			}
		case 4:
			s.txn(key, value)
		}
	}
}

// txn deletes key and puts another one if key exists; otherwise it puts key and deletes the other
// one.
func (s *swap) txn(key, value []byte) {
	txn := &pb.TxnRequest{
		Compare: []*pb.Compare{{Target: pb.Compare_VERSION, Result: pb.Compare_GREATER,
			Key: key, TargetUnion: &pb.Compare_Version{Version: 0}}},
		Success: []*pb.RequestOp{
			{Request: &pb.RequestOp_RequestDeleteRange{RequestDeleteRange: &pb.DeleteRangeRequest{Key: key}}},
			{Request: &pb.RequestOp_RequestPut{
				RequestPut: &pb.PutRequest{Key: append(slices.Clone(key), 'x'), Value: value},
			}},
		},
		Failure: []*pb.RequestOp{
			{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: key, Value: value}}},
			{Request: &pb.RequestOp_RequestDeleteRange{
				RequestDeleteRange: &pb.DeleteRangeRequest{Key: append(slices.Clone(key), 'x')},
			}},
		},
	}
	s.both(func(ctx context.Context, kv stub.KVClient) (*pb.ResponseHeader, error) {
		r, err := kv.Txn(ctx, txn)
		return r.GetHeader(), err
	})
	s.tombstones = append(s.tombstones, s.revision)
}

// compact compacts at a random revision, in most cases at a deletion.
func (s *swap) compact() {
	at := s.compacted + 1 + s.random.Int64N(s.revision-s.compacted)
	possible := slices.DeleteFunc(slices.Clone(s.tombstones), func(rev int64) bool { return rev <= s.compacted })
	if len(possible) > 0 && s.random.IntN(4) > 0 {
		at = possible[s.random.IntN(len(possible))]
		s.counts.atTombstone++
	}
	s.both(func(ctx context.Context, kv stub.KVClient) (*pb.ResponseHeader, error) {
		r, err := kv.Compact(ctx, &pb.CompactionRequest{Revision: at, Physical: true})
		return r.GetHeader(), err
	})
	s.compacted = at
	s.counts.compactions++
}

// compare compares the hashes of both servers at every revision after the compaction.
func (s *swap) compare(when string) {
	s.t.Helper()
	for rev := max(s.compacted, 0) + 1; rev <= s.revision; rev++ {
		var answers [2]string
		for i, server := range s.servers {
			a := call(s.t, server, func(ctx context.Context) (*pb.HashKVResponse, error) {
				return stub.NewMaintenanceClient(server.Conn).HashKV(ctx, &pb.HashKVRequest{Revision: rev})
			})
			answers[i] = fmt.Sprintf("hash %d, compacted at %d, revision %d",
				a.Hash, a.CompactRevision, a.Header.Revision)
		}
		require.Equalf(s.t, answers[0], answers[1],
			"%s: HashKV at %d of %s and of %s", when, rev, s.programs[0], s.programs[1])
		s.counts.hashes++
	}
}
