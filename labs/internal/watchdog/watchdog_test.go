package watchdog

import (
	"os"
	"runtime"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// Sleeping and computing count toward the watchdog's limit, but time spent waiting for a CPU does not. A process
// that is awake without using any CPU time is still charged a hundredth of the elapsed time. The limit is 10
// seconds, and each case gives the elapsed time after which the watchdog must expire.
func TestWaitingForACPUDoesNotCount(t *testing.T) {
	for name, c := range map[string]struct {
		each sample // what the process does in each interval
		want time.Duration
	}{
		// A sample holds the CPU time that the process has used, and whether the process is awake.
		"asleep":              {sample{}, 10 * time.Second},
		"on its own CPU":      {sample{interval, true}, 10 * time.Second},
		"on a tenth of a CPU": {sample{interval / 10, true}, 100 * time.Second},
		"stuck in the kernel": {sample{0, true}, 1000 * time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			total := c.each
			takeSample := func() sample {
				total.cpu += c.each.cpu
				return total
			}
			began := time.Now()
			expired := make(chan time.Duration)
			stop := start(takeSample, 10*time.Second, func() { expired <- time.Since(began) })
			defer stop()

			// The watchdog does not measure its first interval.
			require.Equal(t, c.want+interval, <-expired, name)
		})
	}
}

func TestAStoppedWatchdogDoesNotExpire(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		stop := start(func() sample { return sample{} }, time.Second, func() { t.Error("it expired") })
		time.Sleep(time.Second / 2)
		stop()
		time.Sleep(time.Hour)
	})
}

// A sample of a process must cover its child processes too. The test is a running child of its parent process, so a
// sample of the parent must include the test's CPU time, and must count as awake.
func TestASampleIncludesTheChildren(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux has /proc")
	}
	require.Eventually(t, func() bool {
		self := measure(strconv.Itoa(os.Getpid()))
		parent := measure(strconv.Itoa(os.Getppid()))
		return self.cpu > 0 && parent.cpu >= self.cpu && parent.awake
	}, time.Minute, time.Microsecond)
}
