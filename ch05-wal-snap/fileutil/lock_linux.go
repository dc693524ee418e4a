package fileutil

import (
	"io"
	"os"

	"golang.org/x/sys/unix"
)

// wholeFile describes a write lock on the entire file, however much it grows. It is the same range
// that etcd locks.
func wholeFile() unix.Flock_t {
	return unix.Flock_t{Type: unix.F_WRLCK, Whence: int16(io.SeekStart), Start: 0, Len: 0}
}

// lock takes an open file description (OFD) lock, as etcd does, so that the two programs exclude each
// other. A lock taken with flock(2) would not achieve that, because on a local file system the two
// kinds of lock are independent. See F_OFD_SETLK in fcntl(2).
func lock(f *os.File) error {
	for {
		l := wholeFile()
		err := unix.FcntlFlock(f.Fd(), unix.F_OFD_SETLK, &l)
		switch err {
		case unix.EINTR:
			continue
		case unix.EINVAL: // kernels before 3.15 do not support OFD locks
			return flock(f)
		case unix.EAGAIN, unix.EACCES:
			return ErrLocked
		}
		return err
	}
}
