package simcluster

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/experimental"
	"google.golang.org/grpc/mem"

	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch06-storage/interval"
	"insideetcd/ch06-storage/mvcc"
	"insideetcd/ch08-client/v3rpc/codec"
	"insideetcd/final/test/storm"
)

var (
	firstSeed = flag.Uint64("first", 1, "the first seed that TestSeeds runs")
	seedCount = flag.Uint64("seeds", 1, "the number of seeds that TestSeeds runs")
)

// The server's own pools overwrite returned buffers in all tests. This makes gRPC's pool do the same.
func init() {
	experimental.SetDefaultBufferPool(codec.ErasingPool{BufferPool: mem.DefaultBufferPool()})
}

// plainConditions returns the conditions for one round with the given kinds of clients.
func plainConditions(clients ...string) Conditions {
	return Conditions{
		Members:   3,
		RoundTrip: 2 * time.Millisecond,
		SyncTime:  2 * time.Millisecond,
		Flags: slices.Concat(storm.Flags, []string{
			"--enable-v2", "--snapshot-count=20", "--snapshot-catchup-entries=1",
		}),
		Storm: storm.Config{
			Seed:    1,
			Clients: clients,
			Habits:  storm.Habits{Pause: time.Second, Watchers: 2},
		},
	}
}

// Member m1 is cut off until it is so far behind that it must install a snapshot. Then all members lose power and
// restart. Meanwhile clients send requests, and the responses must not violate any of etcd's guarantees.
func TestAClusterRecoversFromAPartitionAndAPowerCut(t *testing.T) {
	v, failures := simulate(t, plainConditions(storm.ClientNames...), t.TempDir(), func(c *Cluster) (err error) {
		heal := c.cut(c.routesOf("m1")...)
		time.Sleep(3 * time.Second)
		// Close m1's connections, so that the messages that were held back are lost.
		c.Reset("m1")
		heal()
		time.Sleep(2 * time.Second)
		c.mu.Lock()
		assert.Positive(t, c.reached[installing])
		c.mu.Unlock()

		for _, m := range c.members {
			c.PowerCut(m.Name)
		}
		time.Sleep(time.Second)
		for _, m := range c.members {
			err = errors.Join(err, c.Start(m.Name))
		}
		return err
	})
	require.Empty(t, failures)

	// The function above counts as one fault, named "script". There was no other, and the clients made progress.
	require.Equal(t, map[string]int{"script": 1}, v.Faults)
	require.Greater(t, v.Answered, 100)
}

// A client stops reading its watches while the members' outboxes hold one response each. Its watchers must
// become victims, and must nevertheless get every event once it reads again.
func TestWatchersCatchUpAfterTheirClientStopsReading(t *testing.T) {
	conditions := plainConditions("put")
	conditions.OutboxBytes = 1
	conditions.Storm.Watchers = 0
	conditions.Storm.ValueBytes, conditions.Storm.Stall = 4000, time.Hour

	var victims int
	_, failures := simulate(t, conditions, t.TempDir(), func(c *Cluster) error {
		synctest.Sleep(3 * time.Second)
		for _, m := range c.members {
			victims += m.process.server.KV().(*mvcc.WatchableStore).Watchers().Victims
		}
		return nil
	})

	require.Empty(t, failures)
	require.Positive(t, victims)
}

// When a member diverges, its clients get wrong responses, and those are violations too. The first failure must
// nevertheless be the one that names the entry after which the members differ.
func TestTheFirstFailureNamesTheEntryAtWhichMembersDiverge(t *testing.T) {
	conditions := plainConditions("put", "get")
	conditions.Storm.ValueBytes = 4000

	_, failures := simulate(t, conditions, t.TempDir(), func(c *Cluster) error {
		// Hold m2's apply loop before an entry, and delete all keys as if that entry had done it.
		ctx, resume := context.WithCancel(context.Background())
		go c.SlowApply(ctx, "m2", time.Hour)
		time.Sleep(2 * time.Second)
		txn := c.member("m2").process.server.KV().Write()
		txn.DeleteRange(interval.New([]byte{0}, []byte{0}))
		txn.End()
		resume()

		time.Sleep(2 * time.Second)
		return nil
	})

	require.Regexp(t, `^simulation: after entry \d+, .*m2`, failures[0])
	require.Contains(t, strings.Join(failures, "\n"), "A watch received the wrong events")
	for _, failure := range failures {
		require.Less(t, len(failure), 2500, failure)
	}
}

// The apply loop of m2 stalls, and does not recover with the end of the round. The evidence must show how far each
// member has got, where that loop is waiting, and the request that is waiting for it.
func TestAStuckClusterSavesItsStacksAndRaftStatus(t *testing.T) {
	evidence := t.TempDir()
	_, failures := simulate(t, plainConditions("put"), evidence, func(c *Cluster) error {
		ctx, cancel := context.WithCancel(context.Background())
		time.AfterFunc(30*time.Second, cancel)
		go c.SlowApply(ctx, "m2", time.Hour)
		time.Sleep(2 * time.Second)
		return nil
	})
	require.Regexp(t, "^health m2", failures[0])

	stuck, err := os.ReadFile(filepath.Join(evidence, "stuck.txt"))
	require.NoError(t, err)
	for _, name := range []string{"m1", "m2", "m3"} {
		require.Regexp(t, name+`: has applied entry \d+, Raft status .*"commit":\d+`, string(stuck))
	}
	require.Regexp(t, `"member":"m2".*\n(#.*\n)*#.*suffer.*\n(#.*\n)*#.*applyLoop`, string(stuck))
	require.Regexp(t, `"member":"m2".*\n(#.*\n)*#.*LinearizableReadNotify`, string(stuck))
}

// evidenceVariable is set for the process that runs one seed. It names the directory for the evidence.
const evidenceVariable = "SIMCLUSTER_EVIDENCE"

// TestSeeds simulates one cluster with random faults for each seed. No cluster may violate etcd's guarantees. Each
// seed runs in a child process, so that a panic in a member fails only that seed. A child gets one thread, which is
// enough and is much cheaper than several.
func TestSeeds(t *testing.T) {
	// Only a child process has this variable. It names the directory for the child's log and history.
	if evidence := os.Getenv(evidenceVariable); evidence != "" {
		if _, failures := simulate(t, Choose(*firstSeed), evidence, nil); len(failures) > 0 {
			t.Fail()
		}
		return
	}

	for i := range *seedCount {
		seed := *firstSeed + i
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			evidence, err := os.MkdirTemp("", fmt.Sprintf("simcluster-%d-", seed))
			require.NoError(t, err)

			dataDir, err := os.MkdirTemp(memoryDir(), "simcluster")
			require.NoError(t, err)
			defer os.RemoveAll(dataDir)

			cmd := testenv.Command(t.Context(), os.Args[0], "-test.run=^TestSeeds$", fmt.Sprint("-first=", seed))
			cmd.Env = append(cmd.Env, evidenceVariable+"="+evidence, "TMPDIR="+dataDir, "GOMAXPROCS=1", "GOGC=400")
			output, err := cmd.CombinedOutput()
			if err == nil {
				t.Logf("%s", output)
				require.NoError(t, os.RemoveAll(evidence))
				return
			}

			require.NoError(t, os.WriteFile(filepath.Join(evidence, "output.txt"), output, 0o600))
			t.Fatalf("%.3000s\nThe whole output and the evidence are in %s.\n"+
				"A seed repeats the conditions and the faults, but not the history. To retry it until it fails again:\n"+
				"\tgo test ./final/test/simcluster -timeout 0 -run Seeds -first %d -seeds 1 -count 1000 -failfast",
				output, evidence, seed)
		})
	}
}

// simulate runs a storm in virtual time. It prints and returns what went wrong. If script is not nil, it is the
// only fault. The evidence directory receives these files:
//
//	log.txt      the members' logs and the faults
//	history.txt  the last round, if the storm fails
//	stuck.txt    the members' Raft status and the goroutines' stacks, if a rule about progress is broken
func simulate(t *testing.T, conditions Conditions, evidence string,
	script func(*Cluster) error) (v storm.Verdict, failures []string) {
	save := func(name string, write func(io.Writer)) {
		var content bytes.Buffer
		write(&content)
		assert.NoError(t, os.WriteFile(filepath.Join(evidence, name), content.Bytes(), 0o600))
	}

	logFile, err := os.Create(filepath.Join(evidence, "log.txt"))
	require.NoError(t, err)
	defer logFile.Close()
	conditions.Storm.Log = slog.New(slog.NewTextHandler(logFile, nil))
	fmt.Fprintln(logFile, conditions)

	dir := t.TempDir()
	tick := watchClock(t)
	synctest.Test(t, func(t *testing.T) {
		go tick(t.Context())
		cluster, err := New(conditions, dir, conditions.Storm.Log)
		require.NoError(t, err)
		if script != nil {
			do := func(context.Context, *storm.Injection) (string, error) { return "all", script(cluster) }
			conditions.Storm.Faults = []storm.Fault{{Name: "script", Do: do}}
		}
		conditions.Storm.Stuck = func() { save("stuck.txt", cluster.WriteState) }

		v = storm.Run(t.Context(), cluster, conditions.Storm)
		cluster.Close()

		// Print the failures inside the bubble, whose end panics if a goroutine is left behind.
		failures = cluster.Failures(v)
		if len(failures) > 0 {
			fmt.Println(strings.Join(failures, "\n"))
			save("history.txt", v.WriteHistory)
		}
		fmt.Printf("%d rounds, %v simulated in %v, %d requests answered, faults: %v\n",
			v.Rounds, v.Took.Round(time.Second), testenv.CPUTime().Round(time.Millisecond), v.Answered, v.Faults)
	})
	return v, failures
}

// watchClock panics with the stacks of all goroutines if the storm hangs. Either virtual time stands still, which
// can be noticed only in real time, or it runs on and on. The caller must run tick inside the bubble.
func watchClock(t *testing.T) (tick func(context.Context)) {
	debug.SetTraceback("all")
	var hasTicked atomic.Bool
	go func() {
		for {
			select {
			case <-t.Context().Done():
				return
			case <-time.After(30 * time.Second):
			}
			if !hasTicked.Swap(false) {
				panic("virtual time stands still; look for a goroutine that spins or waits for a mutex")
			}
		}
	}()

	return func(ctx context.Context) {
		for began := time.Now(); ctx.Err() == nil; {
			if time.Since(began) > 15*time.Minute {
				panic("the storm does not end; look for a goroutine that ignores its context")
			}
			hasTicked.Store(true)
			select {
			case <-time.After(100 * time.Millisecond):
			case <-ctx.Done():
			}
		}
	}
}

// memoryDir returns a directory whose files are kept in memory, or "" if there is none. The members' syncs take
// virtual time, so a real disk would only slow the simulation down.
func memoryDir() string {
	if _, err := os.Stat("/dev/shm"); err != nil {
		return ""
	}
	return "/dev/shm"
}
