//go:build !linux

package backend

import "math"

// keepBlocks does nothing on this system, so a replaced file is freed as soon as it is closed.
func keepBlocks(string) (free func()) { return func() {} }

// freeBytes reports unlimited space on this system, so a defragmentation fails only when the disk is
// actually full.
func freeBytes(string) int64 { return math.MaxInt64 }
