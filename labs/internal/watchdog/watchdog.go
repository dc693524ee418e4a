// Package watchdog limits the time of a process in a way that does not depend on the machine's load.
//
// A limit on wall-clock time would fail a correct program on a busy machine, and a limit on CPU time would
// never stop a program that sleeps forever. A watchdog therefore counts both the CPU time of a process and
// the time that it sleeps, but not the time that it waits for a free CPU or for the disk.
//
// The measurements come from Linux's /proc. On other systems, a watchdog counts wall-clock time.
package watchdog

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

const (
	// interval is the time between two samples of a process.
	interval = 100 * time.Millisecond

	// minCharge is the least that an interval counts, so that even a process that is stuck in the kernel
	// reaches its limit eventually.
	minCharge = interval / 100

	// clockTick is the unit of the CPU times in /proc.
	clockTick = 10 * time.Millisecond
)

// Start calls expire in another goroutine when p and its descendants have used up limit, counting from now.
// The caller must call stop when it no longer needs the watchdog.
func Start(p *os.Process, limit time.Duration, expire func()) (stop func()) {
	return start(func() sample { return measure(strconv.Itoa(p.Pid)) }, limit, expire)
}

// Run is like cmd.Run, but calls expire when the command has used up limit.
func Run(cmd *exec.Cmd, limit time.Duration, expire func()) error {
	if err := cmd.Start(); err != nil {
		return err
	}
	stop := Start(cmd.Process, limit, expire)
	defer stop()
	return cmd.Wait()
}

func start(takeSample func() sample, limit time.Duration, expire func()) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())

	// Most watchdogs are stopped within microseconds, so the first interval is not measured.
	timer := time.AfterFunc(interval, func() {
		previous := takeSample()
		for used := time.Duration(0); used < limit; {
			select {
			case <-ctx.Done():
				return
			case <-time.After(interval):
			}

			current := takeSample()
			charge := interval
			if current.awake {
				charge = minCharge
			}
			used += max(charge, current.cpu-previous.cpu)
			previous = current
		}
		expire()
	})
	return func() {
		timer.Stop()
		cancel()
	}
}

// A sample describes a process and its descendants at one moment.
type sample struct {
	cpu   time.Duration // the CPU time that they have used so far
	awake bool          // whether any of their threads is running, or is waiting for a CPU or the disk
}

// measure takes a sample of a process. A process that cannot be found in /proc appears to be asleep.
func measure(pid string) (s sample) {
	_, s.cpu = readStat("/proc/" + pid)

	threads, _ := filepath.Glob("/proc/" + pid + "/task/*")
	for _, thread := range threads {
		state, _ := readStat(thread)
		s.awake = s.awake || state == "R" || state == "D"

		children, _ := os.ReadFile(thread + "/children")
		for id := range strings.FieldsSeq(string(children)) {
			child := measure(id)
			s.cpu += child.cpu
			s.awake = s.awake || child.awake
		}
	}
	return s
}

// readStat returns the state and the CPU time of the process or thread that dir describes. The time includes
// that of children that have exited. See proc_pid_stat(5) for the format.
func readStat(dir string) (state string, cpu time.Duration) {
	text, _ := os.ReadFile(dir + "/stat")
	_, afterName, _ := strings.CutLast(string(text), ")")
	fields := strings.Fields(afterName)
	if len(fields) < 15 {
		return "", 0
	}

	for _, field := range fields[11:15] { // utime, stime, cutime and cstime
		ticks, _ := strconv.Atoi(field)
		cpu += time.Duration(ticks) * clockTick
	}
	return fields[0], cpu
}
