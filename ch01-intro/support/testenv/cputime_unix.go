//go:build unix

package testenv

import (
	"syscall"
	"time"
)

// CPUTime returns the CPU time that this process has used so far, on all cores. Benchmarks report it
// because other programs on the machine affect it much less than they affect the elapsed time.
func CPUTime() time.Duration {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		panic(err)
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
