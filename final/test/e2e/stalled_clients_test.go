package e2e

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch08-client/v3rpc/rpctypes"
	"insideetcd/ch08-client/v3rpc/stub"
)

var (
	stalledFor   = flag.Duration("stalled.for", time.Second, "how long stalled clients use a cluster")
	stalledCount = flag.Int("stalled.count", 330, "number of stalled clients")
	stalledAt    = flag.String("stalled.at", "o", "the server: o for ours, d for Debian's, od for one after the other")
	stalledKinds = flag.String("stalled.kinds", "", "run only the kinds of clients whose names contain this text")
	stalledFiles = flag.Int("stalled.files", 256, "how many files a member may have open")
)

const (
	normalClients = 6
	normalTimeout = 5 * time.Second
	putsPerConn   = 20 // the number of puts after which a client reconnects
	bigValues     = 8  // the number of 1 MiB values that fill writes

	// Each normal client uses at least this many connections, however long that takes. A busy machine manages
	// only a few puts in a second, which is too few to tell whether 95% of them succeed.
	minConns = 2
)

// limitedCluster is a cluster of three whose members may open only a few files.
type limitedCluster struct {
	t       *testing.T
	members []*Server
	token   string // root's token, if authentication is on
}

// limitFiles is a shell command that lowers the limit of open files and runs the server.
const limitFiles = `ulimit -n "$0" && exec "$@"`

func startLimitedCluster(t *testing.T, binary string, files int, flags ...string) *limitedCluster {
	t.Helper()
	b := &limitedCluster{t: t}
	var cluster []string
	for i := range 3 {
		s, err := NewServer(binary, t.TempDir(), Options{Flags: flags})
		require.NoError(t, err)
		s.TLSAddr = FreeAddr()
		b.members = append(b.members, s)
		cluster = append(cluster, fmt.Sprintf("m%d=http://%s", i, s.PeerAddr))
		s.closeAfter(t)
	}
	var all sync.WaitGroup
	errs := make([]error, len(b.members))
	for i, s := range b.members {
		s.set("--initial-cluster", strings.Join(cluster, ","))
		s.set("--listen-client-urls", "http://"+s.ClientAddr+",https://"+s.TLSAddr)
		s.set("--heartbeat-interval", "100")
		s.set("--election-timeout", "1000")
		args := []string{"-c", limitFiles, strconv.Itoa(files), s.Binary, "--name", fmt.Sprintf("m%d", i), "--auto-tls"}
		s.Binary, s.Args = "/bin/sh", append(args, s.Args...)
		all.Go(func() { errs[i] = errors.Join(s.Launch(), s.Await(s.ready)) })
	}
	all.Wait()
	for _, err := range errs {
		require.NoError(t, err)
	}
	return b
}

// set replaces the value of a flag.
func (s *Server) set(flag, value string) { s.Args[slices.Index(s.Args, flag)+1] = value }

// peakMemory returns the largest resident size of the process so far, in MiB.
func (s *Server) peakMemory() (mib int) {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", s.PID()))
	if err != nil {
		return 0
	}
	_, rest, _ := strings.Cut(string(status), "VmHWM:")
	var kib int
	fmt.Sscan(rest, &kib)
	return kib >> 10
}

// putResults are the results of the normal clients.
type putResults struct {
	mu      sync.Mutex
	took    []time.Duration // the duration of each acknowledged put
	failed  map[string]int  // the number of failed puts for each reason
	members int             // the number of members that are still alive
	memory  []int           // the peak memory of each of those members, in MiB
}

func (s *putResults) String() string {
	slices.Sort(s.took)
	failed := s.failures()
	slowest, median := time.Duration(0), time.Duration(0)
	if n := len(s.took); n > 0 {
		slowest, median = s.took[n-1], s.took[n/2]
	}
	return fmt.Sprintf("%d puts, %d failed; half of them within %s, the slowest took %s; %d of 3 members alive; peak memory %v MiB; failures: %v",
		len(s.took)+failed, failed, median.Round(time.Microsecond),
		slowest.Round(time.Millisecond), s.members, s.memory, s.failed)
}

func (s *putResults) failures() (all int) {
	for _, n := range s.failed {
		all += n
	}
	return all
}

// put opens a connection and makes some puts. The first one includes the time to connect.
func (s *putResults) put(ctx context.Context, client int, server *Server) {
	conn, err := grpc.NewClient("passthrough:///"+server.ClientAddr,
		grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithDefaultCallOptions(grpc.WaitForReady(true)), grpc.WithConnectParams(grpc.ConnectParams{
			MinConnectTimeout: normalTimeout, Backoff: backoff.DefaultConfig,
		}))
	if err != nil {
		panic(err)
	}
	defer conn.Close()
	for i := range putsPerConn {
		one, cancel := context.WithTimeout(ctx, normalTimeout)
		begin := time.Now()
		_, err := stub.NewKVClient(conn).Put(one, &pb.PutRequest{
			Key: fmt.Appendf(nil, "honest/%d/%d", client, i), Value: make([]byte, 100),
		})
		took := time.Since(begin)
		cancel()
		s.mu.Lock()
		if err == nil {
			s.took = append(s.took, took)
		} else {
			s.failed[shortText(err)]++
		}
		s.mu.Unlock()
		time.Sleep(5 * time.Millisecond) // leave processor time for the servers
	}
}

func shortText(err error) string { return fmt.Sprintf("%.120s", err.Error()) }

func (b *limitedCluster) fill() {
	for i := range bigValues {
		ctx, cancel := context.WithTimeout(b.t.Context(), 4*normalTimeout)
		_, err := stub.NewKVClient(b.members[0].Conn).Put(ctx, &pb.PutRequest{
			Key: fmt.Appendf(nil, "%s%03d", bigKeys, i), Value: make([]byte, 1<<20),
		})
		cancel()
		require.NoError(b.t, err)
	}
}

// asRoot returns ctx with the token of root, if there is one.
func (b *limitedCluster) asRoot(ctx context.Context) context.Context {
	if b.token == "" {
		return ctx
	}
	return metadata.AppendToOutgoingContext(ctx, rpctypes.TokenFieldNameGRPC, b.token)
}

// stalled returns count stalled clients, divided evenly among the kinds of clients and among the members.
func (b *limitedCluster) stalled(count int) (clients []func(context.Context)) {
	kinds := slices.DeleteFunc(stalledClients(), func(s stalledClient) bool {
		return !strings.Contains(s.name, *stalledKinds)
	})
	for i := range count {
		clients = append(clients, func(ctx context.Context) {
			kinds[i%len(kinds)].connectUntil(ctx, b.members[i/len(kinds)%len(b.members)])
		})
	}
	return clients
}

// putBeside lets normal clients put keys for at least the duration d, and runs the other clients meanwhile.
func (b *limitedCluster) putBeside(others []func(context.Context), d time.Duration) *putResults {
	ctx, stopOthers := context.WithCancel(b.t.Context())
	var otherClients, writers sync.WaitGroup
	for _, other := range others {
		otherClients.Go(func() { other(ctx) })
	}

	result := &putResults{failed: map[string]int{}}
	start := time.Now()
	for i := range normalClients {
		writers.Go(func() {
			for conns := 0; conns < minConns || time.Since(start) < d; conns++ {
				result.put(b.asRoot(ctx), i, b.members[i%len(b.members)])
			}
		})
	}
	writers.Wait()
	stopOthers()
	otherClients.Wait()

	for _, s := range b.members {
		if s.ExitStatus() == "" {
			result.members++
			result.memory = append(result.memory, s.peakMemory())
		}
	}
	return result
}

// Normal clients put keys while stalled clients of every kind hold on to their connections. There are more stalled
// clients than a member may have open files. Still, more than 95% of the puts must succeed, and no member may
// crash or use 1 GiB of memory.
//
//	go test ./final/test/e2e -run StalledClients -v --stalled.for 5m --stalled.count 2000 --stalled.at od
func TestStalledClientsDoNotDelayOthers(t *testing.T) {
	putBesideOthers(t, func(binary string) (*limitedCluster, []func(context.Context)) {
		b := startLimitedCluster(t, binary, *stalledFiles)
		b.fill()
		return b, b.stalled(*stalledCount)
	})
}

// Normal clients put keys while others try to use up the connections and the processors of every member, or send
// requests that are expensive to decode. Each member may have 1024 open files. More than 95% of the puts must
// succeed, and no member may crash or use 1 GiB of memory.
//
//	INSIDEETCD_ALL=1 go test ./final/test/e2e -run GreedyClients -v --stalled.for 5m -timeout 20m
func TestGreedyClientsDoNotDelayOthers(t *testing.T) {
	testenv.Long(t)
	putBesideOthers(t, func(binary string) (*limitedCluster, []func(context.Context)) {
		b := startLimitedCluster(t, binary, 1024, "--enable-v2")
		b.prepareForGreedy()
		return b, b.greedy()
	})
}

// putBesideOthers runs normal clients concurrently with the clients that start returns. It does so for
// each server that -stalled.at names.
func putBesideOthers(t *testing.T, start func(binary string) (*limitedCluster, []func(context.Context))) {
	if _, err := os.Stat("/proc/self/status"); err != nil {
		t.Skip("needs /proc, as Linux has it")
	}
	for _, kind := range *stalledAt {
		binary := ""
		if kind == debianKind {
			binary = reference(t)
		} else {
			binary = ours(t)
		}
		b, others := start(binary)
		result := b.putBeside(others, *stalledFor)
		t.Logf("%c: %s", kind, result)
		if kind == debianKind {
			continue // it is only logged for comparison
		}
		require.Equal(t, 3, result.members, "stalled clients must not crash a member")
		require.Greater(t, len(result.took), 20*result.failures(), "normal puts must succeed despite stalled clients")
		require.Less(t, slices.Max(result.memory), 1024, "a member's peak memory must stay below 1024 MiB")
	}
}
