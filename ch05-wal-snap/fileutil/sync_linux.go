package fileutil

import (
	"os"

	"golang.org/x/sys/unix"
)

// Fdatasync syncs a file's contents, but skips metadata that is not needed to read them. For example,
// it syncs the length but not the timestamps. For a preallocated file, this avoids a write to the
// file system's journal.
func Fdatasync(f *os.File) error {
	for {
		err := unix.Fdatasync(int(f.Fd()))
		if err == unix.EINTR {
			continue
		}
		if err != nil {
			return &os.PathError{Op: "fdatasync", Path: f.Name(), Err: err}
		}
		return nil
	}
}
