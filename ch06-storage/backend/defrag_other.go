//go:build !linux

package backend

import "math"

func keepBlocks(string) (free func()) { return func() {} } // the file is freed at once

func freeBytes(string) int64 { return math.MaxInt64 } // the copy fails when the disk is full
