//go:build unix && !solaris && !illumos && !aix

package fileutil

import (
	"os"

	"golang.org/x/sys/unix"
)

// flock takes a BSD lock. Like a Linux OFD lock, it belongs to the open file rather than the process.
func flock(f *os.File) error {
	for {
		err := unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB)
		if err == unix.EINTR {
			continue
		}
		if err == unix.EWOULDBLOCK {
			return ErrLocked
		}
		return err
	}
}
