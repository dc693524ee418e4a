package fileutil

import (
	"errors"
	"fmt"
	"os"
	"runtime"
)

// ErrLocked means that another process, or another handle of this process, holds a file's lock.
// Errors that wrap ErrLocked name the file.
var ErrLocked = errors.New("file is locked by another process")

// TryLockFile opens a file and locks it exclusively until the file is closed. TryLockFile never waits.
// If the file is already locked, the error wraps [ErrLocked] and names the file.
func TryLockFile(path string, flag int, perm os.FileMode) (*os.File, error) {
	// An exclusive lock needs a writable handle (fcntl(2)), even if the caller only reads.
	if flag&(os.O_WRONLY|os.O_RDWR) == 0 {
		flag |= os.O_RDWR
	}
	f, err := os.OpenFile(path, flag, perm)
	if err != nil {
		return nil, err
	}
	if err := lock(f); err != nil {
		f.Close()
		return nil, fmt.Errorf("lock %s: %w", path, err)
	}
	return f, nil
}

// Preallocate reserves disk blocks for the first size bytes of f, and extends the file with zeros
// if it is shorter than that. If the file system cannot reserve blocks, Preallocate only sets the
// length, and a full disk is then not noticed until the data is written.
func Preallocate(f *os.File, size int64) error {
	if size <= 0 {
		return nil
	}
	info, err := f.Stat()
	if err != nil {
		return err
	}
	return reserveAndExtend(f, info.Size(), size)
}

// extendTo grows f to the wanted length in bytes, without reserving any disk blocks. The have argument
// is the file's current length. extendTo never shrinks the file.
func extendTo(f *os.File, have, want int64) error {
	if have >= want {
		return nil
	}
	return f.Truncate(want)
}

// SyncDir makes the names in a directory durable. Until SyncDir has been called, a power failure may
// undo the creation, renaming or removal of a file.
func SyncDir(dir string) error {
	d, err := os.Open(dir)
	if err != nil {
		return err
	}
	defer d.Close()
	if runtime.GOOS == "windows" {
		return nil // Windows cannot flush a directory, but NTFS journals name changes anyway
	}
	return d.Sync()
}
