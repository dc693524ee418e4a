//go:build unix && !solaris && !illumos && !aix

package fileutil

import (
	"os"

	"golang.org/x/sys/unix"
)

// flock locks f with flock(2). Like an open file description lock on Linux, the lock belongs to the
// open file rather than to the process.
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
