//go:build !linux

package main

import "time"

// cpuTime returns zero, which stands for an unknown time, because only Linux is supported.
func cpuTime([]int) (time.Duration, error) { return 0, nil }
