package e2e

import (
	"context"
	"flag"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch08-client/v3rpc/stub"
	"insideetcd/final/localcluster"
)

// This file repeats the tests of ch07-server/etcdserver/slow_test.go with real processes in real time,
// and compares our server with Debian's etcd. The tests mostly wait, so many can run in parallel:
//
//	go test ./final/test/e2e -run TestSlowProcesses --slow.runs 5 -parallel 10 -timeout 30m -v

var slowRuns = flag.Int("slow.runs", 0, "play each case of slow disks and links this often, with both servers (Linux, strace)")

const slowLimit = 130 * time.Second // the time limit for one run

// slowCase describes three members with slow disks or a slow network. If roundTrip is set, the case
// begins when the members first start. Otherwise it begins once they are running and m1 is the leader.
type slowCase struct {
	name      string
	roundTrip time.Duration
	syncs     []time.Duration                                 // how long a sync takes on m1, m2 and m3
	play      func(ctx context.Context, c *testCluster) error // returns nil if the members have coped
}

const ms = time.Millisecond

var slowCases = []slowCase{
	{"round trip 100 ms, a new cluster", 100 * ms, nil, putAtEachMember},
	{"round trip 600 ms, a new cluster", 600 * ms, nil, putAtEachMember},
	{"round trip 1100 ms, a new cluster", 1100 * ms, nil, putAtEachMember},
	{"syncs of 1.1 to 2 s, the leader pauses for 3 s", 0, []time.Duration{1100 * ms, 1550 * ms, 2000 * ms},
		func(ctx context.Context, c *testCluster) error {
			resumed := c.pauseFor(c.Member("m1"), 3*time.Second)
			resumed()
			return putAtEachMember(ctx, c)
		}},
	{"syncs of 2.5 s, a lost leader", 0, []time.Duration{2500 * ms, 2500 * ms, 2500 * ms},
		func(ctx context.Context, c *testCluster) error {
			c.Member("m1").Kill()
			return putAtEachMember(ctx, c)
		}},
	{"syncs of 4 s at the leader, one put there", 0, []time.Duration{4000 * ms},
		func(ctx context.Context, c *testCluster) error {
			_, err := stub.NewKVClient(c.conn(c.Member("m1"))).Put(ctx, &pb.PutRequest{Key: []byte("k")})
			return err
		}},
	{"the leader pauses for 1.6 s, a probe of a follower", 0, nil,
		func(_ context.Context, c *testCluster) error {
			path := "/readyz"
			if c.kindOf(c.Member("m2")) == debianKind {
				path = "/health" // etcd 3.4.23 has no /readyz.
			}
			resumed := c.pauseFor(c.Member("m1"), 1600*ms)
			defer resumed()
			response, err := http.Get(c.Member("m2").ClientURL + path)
			if err == nil && response.Body.Close() == nil && response.StatusCode != http.StatusOK {
				err = fmt.Errorf("%s: %s", path, response.Status)
			}
			return err
		}},
}

// In each of slowCases, the network or the disks are slow, or the leader pauses. Our server must still answer the
// requests of the case within slowLimit. The results of Debian's etcd are only logged for comparison. Without
// -slow.runs, only the first case runs, once, and only with our server.
func TestSlowProcesses(t *testing.T) {
	testenv.Long(t)
	cases, runs, servers := slowCases[:1], 1, map[string]string{"ours": ours(t)}
	if *slowRuns > 0 {
		cases, runs, servers["3.4"] = slowCases, *slowRuns, testenv.Reference(t, "strace")
	}
	var mu sync.Mutex
	var table []string
	t.Cleanup(func() { t.Log("\n" + strings.Join(slices.Sorted(slices.Values(table)), "\n")) })
	for _, sc := range cases {
		for name, program := range servers {
			for range runs {
				t.Run(sc.name+", "+name, func(t *testing.T) {
					t.Parallel()
					c := sc.launch(t, program)
					ctx, cancel := context.WithTimeout(t.Context(), slowLimit)
					defer cancel()
					began := time.Now()
					err := sc.play(ctx, c)
					mu.Lock()
					defer mu.Unlock()
					table = append(table, fmt.Sprintf("%-52s %-4s %4.0f s  error: %v",
						sc.name, name, time.Since(began).Seconds(), err))
					require.True(t, err == nil || name != "ours", err)
				})
			}
		}
	}
}

// launch starts three members with the timeouts that etcd advises for the round trip.
func (sc slowCase) launch(t *testing.T, program string) *testCluster {
	dir, heartbeat := t.TempDir(), max(sc.roundTrip, 100*ms).Milliseconds()
	commands := [][]string{{program}, {program}, {program}}
	for i, delay := range sc.syncs {
		files := filepath.Join(dir, fmt.Sprintf("m%d.etcd.slow", i+1), "member")
		commands[i] = []string{"strace", "-D", "-f", "--seccomp-bpf", "-qq", "-o", os.DevNull,
			"-P", files + "/snap/db", "-P", files + "/wal/0000000000000000-0000000000000000.wal",
			"-e", "trace=fdatasync", "-e", fmt.Sprint("inject=fdatasync:delay_enter=", delay.Microseconds()), program}
	}
	c := launchWith(t, localcluster.Config{Dir: dir, Commands: commands, RoundTrip: sc.roundTrip,
		Flags: []string{"--heartbeat-interval", fmt.Sprint(heartbeat),
			"--election-timeout", fmt.Sprint(10 * heartbeat)}})
	if sc.roundTrip > 0 {
		return c
	}
	c.healthy()
	c.eventually("m1 leads", func() error {
		request := &pb.MoveLeaderRequest{TargetID: uint64(c.Member("m1").ID)}
		_, err := stub.NewMaintenanceClient(c.conn(c.leader())).MoveLeader(t.Context(), request)
		return err
	})
	c.requireSameData()
	time.Sleep(time.Second) // Let the databases commit the entries that were written at startup.
	// strace delays only the syncs of files at the new path.
	for _, m := range c.Members() {
		require.NoError(t, os.Rename(m.Dir, m.Dir+".slow"))
		require.NoError(t, os.Symlink(m.Dir+".slow", m.Dir))
	}
	return c
}

// pauseFor pauses a member for the given time. It returns a function that waits until the pause is over.
func (c *testCluster) pauseFor(m *localcluster.Member, pause time.Duration) (wait func()) {
	require.NoError(c.t, m.Pause())
	resumed := make(chan error, 1)
	time.AfterFunc(pause, func() { resumed <- m.Resume() })
	return func() { require.NoError(c.t, <-resumed) }
}

// putAtEachMember repeats a put at each running member until it succeeds.
func putAtEachMember(ctx context.Context, c *testCluster) error {
	for _, m := range c.running() {
		for {
			_, err := stub.NewKVClient(c.conn(m)).Put(ctx, &pb.PutRequest{Key: []byte("k")})
			if err == nil {
				break
			}
			if ctx.Err() != nil {
				return fmt.Errorf("no put at %s", m.Name)
			}
			time.Sleep(time.Second)
		}
	}
	return nil
}
