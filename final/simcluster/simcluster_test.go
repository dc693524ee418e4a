package simcluster

import (
	"bytes"
	"flag"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"runtime/debug"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/final/storm"
)

var (
	firstSeed = flag.Uint64("first", 1, "the first seed that TestSeeds runs")
	seedCount = flag.Uint64("seeds", 0, "the number of seeds that TestSeeds runs")
)

// evidenceVariable is set for the process that runs one seed. It names the directory for the evidence.
const evidenceVariable = "SIMCLUSTER_EVIDENCE"

// TestSeeds is the search for bugs. Each seed runs in a process of its own, so that a panic in a member fails
// only that seed. One thread is enough for it, and is much cheaper than several.
func TestSeeds(t *testing.T) {
	if evidence := os.Getenv(evidenceVariable); evidence != "" {
		simulate(t, Choose(*firstSeed), evidence)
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
			t.Fatalf("%.3000s\nThe whole output, the log and the history are in %s.\n"+
				"A seed repeats the conditions and the faults, but not the history. To retry it until it fails again:\n"+
				"\tgo test ./final/simcluster -timeout 0 -run Seeds -first %d -seeds 1 -count 1000 -failfast",
				output, evidence, seed)
		})
	}
}

// simulate runs a storm in virtual time. It writes the members' logs and the faults to log.txt in the evidence
// directory and, if the storm fails, the last round to history.txt.
func simulate(t *testing.T, conditions Conditions, evidence string) (v storm.Verdict) {
	logFile, err := os.Create(filepath.Join(evidence, "log.txt"))
	require.NoError(t, err)
	defer logFile.Close()
	conditions.Storm.Log = slog.New(slog.NewTextHandler(logFile, nil))
	fmt.Fprintln(logFile, conditions)

	dir := t.TempDir()
	tick := watchClock(t)
	synctest.Test(t, func(t *testing.T) {
		go func() {
			for t.Context().Err() == nil {
				tick()
				select {
				case <-time.After(time.Second):
				case <-t.Context().Done():
				}
			}
		}()

		cluster, err := New(conditions, dir, conditions.Storm.Log)
		require.NoError(t, err)
		v = storm.Run(t.Context(), cluster, conditions.Storm)
		for _, violation := range v.Violations {
			t.Errorf("%s %s: %s", violation.Rule, violation.Member, violation.Detail)
		}
		assert.NoError(t, v.GaveUp)
		assert.NoError(t, cluster.Close())

		fmt.Printf("%d rounds, %v simulated in %v, %d requests answered, faults: %v\n",
			v.Rounds, v.Took.Round(time.Second), testenv.CPUTime().Round(time.Millisecond), v.Answered, v.Faults)
		if t.Failed() {
			var history bytes.Buffer
			v.WriteHistory(&history)
			require.NoError(t, os.WriteFile(filepath.Join(evidence, "history.txt"), history.Bytes(), 0o600))
		}
	})
	return v
}

// watchClock panics with the stacks of all goroutines if tick is not called for a while in real time. A goroutine
// that waits for a mutex or spins stops the virtual clock, which nobody inside the bubble can notice.
func watchClock(t *testing.T) (tick func()) {
	var hasTicked atomic.Bool
	go func() {
		for {
			select {
			case <-t.Context().Done():
				return
			case <-time.After(20 * time.Second):
			}
			if !hasTicked.Swap(false) {
				debug.SetTraceback("all")
				panic("virtual time stands still; look for a goroutine that spins or waits for a mutex")
			}
		}
	}()
	return func() { hasTicked.Store(true) }
}

// memoryDir returns a directory whose files are kept in memory, or "" if there is none. The members' syncs take
// virtual time, so a real disk would only slow the simulation down.
func memoryDir() string {
	if _, err := os.Stat("/dev/shm"); err != nil {
		return ""
	}
	return "/dev/shm"
}
