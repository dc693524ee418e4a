package e2e

import (
	"context"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch08-client/v3rpc/stub"
)

// exchangeOptions make raft snapshots frequent, so that a data directory has log segments, snapshot
// files and a backend. The identity is fixed because the directory contains the member's URLs.
var exchangeOptions = Options{Flags: []string{"--snapshot-count", "10"}, FixedIdentity: true}

// TestEachServerOpensTheOthersDataDirectory starts Debian's etcd and our server in turn on one data
// directory, after a clean stop and after SIGKILL. Each finds exactly the data that the other has
// left.
func TestEachServerOpensTheOthersDataDirectory(t *testing.T) {
	debian, own := reference(t), ours(t)
	endings := map[string]func(*testing.T, *Server){
		"stopped": stop,
		"killed":  func(_ *testing.T, s *Server) { s.Kill() },
	}
	for ending, end := range endings {
		for _, order := range [][]string{{own, debian}, {debian, own}} {
			first := map[string]string{own: "ours", debian: "debian"}[order[0]]
			t.Run(first+" first, "+ending, func(t *testing.T) {
				t.Parallel()
				dir := filepath.Join(t.TempDir(), "data")
				var left string
				for turn := range 4 {
					s := open(t, order[turn%2], dir, exchangeOptions)
					if turn > 0 {
						require.Equalf(t, left, visibleState(t, s), "turn %d: %s has other data than the server before it", turn, s.Binary)
					}
					randomChanges(t, s, uint64(turn))
					left = visibleState(t, s)
					end(t, s)
					s.Close()
					snapshots, err := filepath.Glob(filepath.Join(dir, "member", "snap", "*.snap"))
					require.NoError(t, err)
					require.NotEmpty(t, snapshots, "there is a snapshot after ten entries")
				}
			})
		}
	}
}

// One server writes a log of several segment files, and is killed just after it has started a compaction. The
// other server must find the same data in the directory and be able to add to it. The first server must then
// find those additions.
func TestDataDirectoryWithManySegments(t *testing.T) {
	debian, own := reference(t), ours(t)
	for _, order := range [][]string{{own, debian}, {debian, own}} {
		first := map[string]string{own: "ours", debian: "debian"}[order[0]]
		t.Run(first+" first", func(t *testing.T) {
			dir := filepath.Join(t.TempDir(), "data")
			s := open(t, order[0], dir, exchangeOptions)
			value := strings.Repeat("0123456789abcdef", 1<<16) // 1 MiB
			for i := range 140 {
				put(t, s, fmt.Sprintf("big/%d", i%7), fmt.Sprintf("%d %s", i, value))
			}
			revision := put(t, s, "last", "one")
			call(t, s, func(ctx context.Context) (*pb.CompactionResponse, error) {
				return stub.NewKVClient(s.Conn).Compact(ctx, &pb.CompactionRequest{Revision: revision - 1})
			})
			left := visibleState(t, s)
			s.Kill()
			segments, err := filepath.Glob(filepath.Join(dir, "member", "wal", "*.wal"))
			require.NoError(t, err)
			require.GreaterOrEqualf(t, len(segments), 3, "the log should fill more files: %v", segments)

			other := open(t, order[1], dir, exchangeOptions)
			require.Equal(t, left, visibleState(t, other))
			put(t, other, "new", "put")
			randomChanges(t, other, 7)
			left = visibleState(t, other)
			stop(t, other)

			back := open(t, order[0], dir, exchangeOptions)
			require.Equal(t, left, visibleState(t, back))
			require.Greater(t, put(t, back, "new", "put"), revision)
		})
	}
}

// A compaction in etcd 3.4 removes a tombstone at the compacted revision, even if that tombstone is the newest
// record. Here no record of a key is left, so our server must take the current revision from the stored revision of
// the compaction (regression S6 in final/test/REGRESSIONS.md).
func TestDataDirectoryWithoutTombstones(t *testing.T) {
	debian, own := reference(t), ours(t)
	dir := filepath.Join(t.TempDir(), "data")
	s := open(t, debian, dir, exchangeOptions)
	for i := range 5 {
		put(t, s, fmt.Sprint("k", i), "gone soon")
	}
	deleted := call(t, s, func(ctx context.Context) (*pb.DeleteRangeResponse, error) {
		return stub.NewKVClient(s.Conn).DeleteRange(ctx, &pb.DeleteRangeRequest{Key: []byte{0}, RangeEnd: []byte{0}})
	})
	revision := deleted.Header.Revision
	call(t, s, func(ctx context.Context) (*pb.CompactionResponse, error) {
		return stub.NewKVClient(s.Conn).Compact(ctx, &pb.CompactionRequest{Revision: revision, Physical: true})
	})
	stop(t, s)

	s = open(t, own, dir, exchangeOptions)
	kvs, found := readAll(t, s)
	require.Empty(t, kvs)
	require.Equal(t, revision, found, "the revision went back")
	require.Equal(t, revision+1, put(t, s, "next", "1"))
	s.Kill()
	s = open(t, debian, dir, exchangeOptions)
	require.Equal(t, revision+2, put(t, s, "next", "2"))
}

// A lease that Debian's etcd has granted keeps its keys while our server runs on the same data directory.
func TestLeasesPersistInADataDirectory(t *testing.T) {
	t.Parallel()
	debian, own, dir := reference(t), ours(t), filepath.Join(t.TempDir(), "data")
	s := open(t, debian, dir, exchangeOptions)
	id := strings.Fields(etcdctl(t, s, "lease grant 6000"))[1]
	etcdctl(t, s, "put --lease="+id+" held v")
	etcdctl(t, s, "put free v")
	hash := etcdctl(t, s, "endpoint hashkv")
	stop(t, s)

	s = open(t, own, dir, exchangeOptions)
	require.Equal(t, withoutEndpoint(hash), withoutEndpoint(etcdctl(t, s, "endpoint hashkv")))
	etcdctl(t, s, "put --lease="+id+" also-held v")
	stop(t, s)

	s = open(t, debian, dir, exchangeOptions)
	attached := etcdctl(t, s, "lease timetolive --keys "+id)
	require.Contains(t, attached, "also-held")

	// This matches the key "held", but not the end of "also-held".
	require.Regexp(t, `[\[ ]held`, attached)

	// Revoking the lease deletes both of its keys, so only the key "free" remains.
	etcdctl(t, s, "lease revoke "+id)
	require.Equal(t, "free\nv\n", etcdctl(t, s, "get --from-key a"))
}

// withoutEndpoint drops the address before the first comma.
func withoutEndpoint(line string) string {
	_, rest, _ := strings.Cut(line, ",")
	return rest
}

// etcdctl runs one command line. Words of the form NAME=VALUE before the command are environment
// variables.
func etcdctl(t *testing.T, s *Server, line string) string {
	t.Helper()
	settings, words := []string{"ETCDCTL_API=3"}, strings.Fields(line)
	for strings.Contains(words[0], "=") {
		settings, words = append(settings, words[0]), words[1:]
	}
	args := append([]string{"--endpoints", "http://" + s.ClientAddr}, words...)
	cmd := testenv.Command(t.Context(), "etcdctl", args...)
	cmd.Env = append(cmd.Env, settings...)
	out, err := cmd.CombinedOutput()
	require.NoErrorf(t, err, "etcdctl %s: %s", line, out)
	return string(out)
}

// open starts binary on dir.
func open(t *testing.T, binary, dir string, o Options) *Server {
	t.Helper()
	o.Dir = dir
	return start(t, binary, o)
}

func stop(t *testing.T, s *Server) {
	t.Helper()
	_, err := s.Stop()
	require.NoError(t, err)
}

// call makes one gRPC call that must succeed.
func call[R any](t *testing.T, s *Server, do func(context.Context) (R, error)) R {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), stepTimeout)
	defer cancel()
	answer, err := do(ctx)
	require.NoErrorf(t, err, "call to %s", s.Binary)
	return answer
}

func put(t *testing.T, s *Server, key, value string) (revision int64) {
	t.Helper()
	answer := call(t, s, func(ctx context.Context) (*pb.PutResponse, error) {
		return stub.NewKVClient(s.Conn).Put(ctx, &pb.PutRequest{Key: []byte(key), Value: []byte(value)})
	})
	return answer.Header.Revision
}

// randomChanges makes 60 changes: puts, deletions, transactions with several changes, and a
// compaction. The same seed makes the same changes.
func randomChanges(t *testing.T, s *Server, seed uint64) {
	t.Helper()
	random := rand.New(rand.NewPCG(seed, 1))
	kv := stub.NewKVClient(s.Conn)
	key := func() []byte { return fmt.Appendf(nil, "k%02d", random.IntN(30)) }
	var revision int64
	for i := range 60 {
		switch random.IntN(6) {
		case 0:
			revision = call(t, s, func(ctx context.Context) (*pb.DeleteRangeResponse, error) {
				return kv.DeleteRange(ctx, &pb.DeleteRangeRequest{Key: key()})
			}).Header.Revision
		case 1:
			first := key()
			revision = call(t, s, func(ctx context.Context) (*pb.TxnResponse, error) {
				return kv.Txn(ctx, &pb.TxnRequest{Success: []*pb.RequestOp{
					{Request: &pb.RequestOp_RequestDeleteRange{
						RequestDeleteRange: &pb.DeleteRangeRequest{Key: first, RangeEnd: append(first[:2:2], 'x')},
					}},
					{Request: &pb.RequestOp_RequestPut{
						RequestPut: &pb.PutRequest{Key: fmt.Appendf(nil, "txn%d", i), Value: []byte("1")},
					}},
					{Request: &pb.RequestOp_RequestPut{
						RequestPut: &pb.PutRequest{Key: []byte("txn"), Value: fmt.Appendf(nil, "%d", i)},
					}},
				}})
			}).Header.Revision
		default:
			revision = put(t, s, string(key()), fmt.Sprintf("%d/%d", seed, i))
		}
		if i == 40 {
			call(t, s, func(ctx context.Context) (*pb.CompactionResponse, error) {
				return kv.Compact(ctx, &pb.CompactionRequest{Revision: revision, Physical: true})
			})
		}
	}
}

// visibleState describes everything that clients can read and that has to be equal on both servers: the
// IDs, all keys, the hashes at the current and some past revisions, the members, and the output of
// "etcdctl endpoint hashkv".
func visibleState(t *testing.T, s *Server) string {
	t.Helper()
	var b strings.Builder
	kvs, revision := readAll(t, s)
	fmt.Fprintf(&b, "member %x cluster %x revision %d\n", s.MemberID, s.ClusterID, revision)
	for _, kv := range kvs {
		b.WriteString(printable(strings.Join(fieldsOf(kv.ProtoReflect()), " ")) + "\n")
	}
	newest := call(t, s, func(ctx context.Context) (*pb.HashKVResponse, error) {
		return stub.NewMaintenanceClient(s.Conn).HashKV(ctx, &pb.HashKVRequest{})
	})
	for back := range int64(5) {
		if revision-back == newest.CompactRevision {
			continue // See HASH-COMPACTED in DIFFERS.md.
		}
		answer, err := callGRPC(t.Context(), s.Conn, fmt.Sprintf("Maintenance/HashKV revision:%d", revision-back))
		require.NoError(t, err)
		fmt.Fprintf(&b, "hash at %d: %s\n", revision-back, s.Mask(true).Apply(answer))
	}
	members := call(t, s, func(ctx context.Context) (*pb.MemberListResponse, error) {
		return stub.NewClusterClient(s.Conn).MemberList(ctx, &pb.MemberListRequest{})
	})
	for _, m := range members.Members {
		b.WriteString(strings.Join(fieldsOf(m.ProtoReflect()), " ") + "\n")
	}
	fmt.Fprintf(&b, "etcdctl endpoint hashkv: %s", s.Mask(true).Apply(etcdctl(t, s, "endpoint hashkv")))
	return b.String()
}
