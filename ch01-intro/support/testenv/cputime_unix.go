//go:build unix

package testenv

import (
	"syscall"
	"time"
)

// CPUTime returns the CPU time that this process has used so far, on all cores. Benchmarks use it
// because it is much less sensitive than elapsed time to other programs running on the machine.
func CPUTime() time.Duration {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		panic(err)
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
