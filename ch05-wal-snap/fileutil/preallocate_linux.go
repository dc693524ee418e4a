package fileutil

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// reserveAndExtend implements [Preallocate]. The have argument is the file's current length. If the
// file system does not support fallocate, reserveAndExtend only sets the length.
func reserveAndExtend(f *os.File, have, size int64) error {
	for {
		err := unix.Fallocate(int(f.Fd()), 0, 0, size)
		if errors.Is(err, unix.EINTR) {
			continue
		}
		if errors.Is(err, unix.ENOTSUP) || errors.Is(err, unix.ENOSYS) {
			return extendTo(f, have, size)
		}
		if err != nil {
			return &os.PathError{Op: "fallocate", Path: f.Name(), Err: err}
		}
		return nil
	}
}
