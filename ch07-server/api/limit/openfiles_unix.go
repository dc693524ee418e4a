//go:build unix

package limit

import (
	"math"
	"syscall"
)

// MaxOpenFiles returns how many files the process may have open. (The Go runtime has already raised
// the soft limit to the hard limit.)
func MaxOpenFiles() (int, error) {
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		return 0, err
	}
	return int(min(uint64(limit.Cur), math.MaxInt32)), nil
}
