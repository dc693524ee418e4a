//go:build !unix

package testenv

import "time"

var processStart = time.Now()

// CPUTime returns the time since this process started. On systems without getrusage it stands in for
// the CPU time, which is good enough on an idle machine.
func CPUTime() time.Duration { return time.Since(processStart) }
