//go:build !unix

package testenv

import "time"

var processStart = time.Now()

// CPUTime returns the time since this process started. This system has no getrusage, so the elapsed
// time stands in for the CPU time. The approximation is good enough on an idle machine.
func CPUTime() time.Duration { return time.Since(processStart) }
