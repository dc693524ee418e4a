//go:build !linux

package main

import "time"

// cpuTime is implemented only on Linux. Elsewhere it returns 0, which the report shows as unknown.
func cpuTime([]int) (time.Duration, error) { return 0, nil }
