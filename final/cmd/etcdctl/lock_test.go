package main

import (
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/v3rpc/v3rpctest"
)

// The test binary also serves as the program that the lock command runs, because not every system has a shell.
func TestMain(m *testing.M) {
	flag.Parse()
	switch flag.Arg(0) {
	case "exit-with-42":
		os.Exit(42)
	case "wait-for-file":
		fmt.Println("ignores hangups:", signal.Ignored(syscall.SIGHUP))
		for _, err := os.Stat(flag.Arg(1)); err != nil; _, err = os.Stat(flag.Arg(1)) {
			time.Sleep(10 * time.Millisecond)
		}
	default:
		m.Run()
	}
}

// The lock and elect commands print a hint once they have waited for a second. A command that has failed
// is no longer waiting, so it must not print the hint.
func TestNoWaitingHintFollowsAFailure(t *testing.T) {
	member := v3rpctest.Start(t)
	tooLong := strings.Repeat("x", 2<<20) // too large for any request

	// Both commands listen for signals. The first use of package signal starts goroutines that never
	// exit, so it has to happen outside of synctest.Test.
	_, stop := signal.NotifyContext(t.Context(), os.Interrupt)
	stop()

	for _, command := range [][]string{{"lock", tooLong}, {"elect", tooLong, "me"}} {
		t.Run(command[0], func(t *testing.T) {
			// The virtual clock stands still while the command has a real connection open, so the
			// command always fails before the hint is due, even on a slow machine.
			synctest.Test(t, func(t *testing.T) {
				failure := warns(t, exitError, append(command, "--endpoints", member)...)
				require.Contains(t, failure, "larger than max")

				later := outputOf(t, &os.Stderr, func() { time.Sleep(time.Minute) })
				require.Zero(t, len(later), "printed after the failure: %.60s", later)
			})
		})
	}
}

// A script must be able to tell that its program did not hold the lock until the end.
func TestLockFailsIfTheLeaseEndsWhileTheProgramRuns(t *testing.T) {
	member := v3rpctest.Start(t)
	client := v3rpctest.Client(t, member)
	done := filepath.Join(t.TempDir(), "done")

	go func() {
		locked := <-client.Watch(t.Context(), "job/", clientv3.WithPrefix(), clientv3.WithRev(1))
		_, err := client.Revoke(t.Context(), clientv3.LeaseID(locked.Events[0].Kv.Lease))
		assert.NoError(t, err)
		assert.NoError(t, os.WriteFile(done, nil, 0o600))
	}()

	failure := warns(t, exitError, "--endpoints", member, "lock", "job", "--", os.Args[0], "wait-for-file", done)
	require.Contains(t, failure, "the lease ended early")
}

// As in etcdctl 3.5 and later, a script gets the exit status of its program. The lock is released anyway.
func TestLockExitsWithTheStatusOfItsProgram(t *testing.T) {
	member := v3rpctest.Start(t)
	warns(t, 42, "--endpoints", member, "lock", "job", "--", os.Args[0], "exit-with-42")
	warns(t, exitError, "--endpoints", member, "lock", "job", "--", "no-such-program")
	require.Empty(t, prints(t, exitSuccess, "--endpoints", member, "get", "--prefix", "job"))
}
