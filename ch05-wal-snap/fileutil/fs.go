package fileutil

import (
	"io"
	"os"
	"syscall"
)

// FS is the part of a file system that the log and the snapshots use. [OS] is the real
// implementation, and package simdisk provides one that simulates power failures. Errors are the
// same as in package os, so os.IsNotExist and errors.Is work on them.
//
// A file's contents survive a power failure only after Sync or Datasync. Its creation, renaming or
// removal survives only after SyncDir has been called for its directory.
type FS interface {
	// OpenFile is like os.OpenFile.
	OpenFile(path string, flag int, perm os.FileMode) (File, error)

	// TryLockFile is like OpenFile, but also locks the file until the file is closed. TryLockFile
	// never waits. If another handle holds the lock, the error wraps ErrLocked.
	TryLockFile(path string, flag int, perm os.FileMode) (File, error)

	// ReadDir returns the entries of a directory, sorted by name.
	ReadDir(dir string) ([]os.DirEntry, error)

	// MkdirAll creates a directory and any missing parents, with PrivateDirMode.
	MkdirAll(dir string) error

	// Rename atomically renames a file or directory. Both paths must have the same parent.
	Rename(from, to string) error

	// Remove is like os.Remove.
	Remove(path string) error

	// RemoveAll is like os.RemoveAll.
	RemoveAll(path string) error

	// SyncDir makes the names in a directory durable.
	SyncDir(dir string) error
}

// A File is an open file in an [FS].
type File interface {
	io.ReaderAt
	io.WriterAt
	io.Closer
	Size() (bytes int64, err error)
	// Preallocate reserves space and extends the file, like the package-level Preallocate.
	Preallocate(bytes int64) error
	Truncate(bytes int64) error
	Sync() error     // makes the contents and all metadata durable
	Datasync() error // like Sync, but skips metadata that is not needed to read the contents
}

// OS is the operating system's file system.
var OS FS = osFS{}

type osFS struct{}

func (osFS) OpenFile(path string, flag int, perm os.FileMode) (File, error) {
	f, err := os.OpenFile(path, flag, perm)
	if err != nil {
		return nil, err
	}
	return osFile{f}, nil
}

func (osFS) TryLockFile(path string, flag int, perm os.FileMode) (File, error) {
	f, err := TryLockFile(path, flag, perm)
	if err != nil {
		return nil, err
	}
	return osFile{f}, nil
}

func (osFS) ReadDir(dir string) ([]os.DirEntry, error) { return ReadDir(dir) }
func (osFS) MkdirAll(dir string) error                 { return os.MkdirAll(dir, PrivateDirMode) }
func (osFS) Rename(from, to string) error              { return os.Rename(from, to) }
func (osFS) Remove(path string) error                  { return os.Remove(path) }
func (osFS) RemoveAll(path string) error               { return os.RemoveAll(path) }
func (osFS) SyncDir(dir string) error                  { return SyncDir(dir) }

type osFile struct{ *os.File }

func (f osFile) Size() (int64, error) {
	info, err := f.Stat()
	if err != nil {
		return 0, err
	}
	if info.IsDir() { // on Windows, it would otherwise pass for an empty file
		return 0, &os.PathError{Op: "read", Path: f.Name(), Err: syscall.EISDIR}
	}
	return info.Size(), nil
}

func (f osFile) Preallocate(bytes int64) error { return Preallocate(f.File, bytes) }
func (f osFile) Datasync() error               { return Fdatasync(f.File) }

// ReadFile returns the entire contents of a file.
func ReadFile(fsys FS, path string) ([]byte, error) {
	f, err := fsys.OpenFile(path, os.O_RDONLY, 0)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	size, err := f.Size()
	if err != nil {
		return nil, err
	}
	b := make([]byte, size)
	_, err = io.ReadFull(io.NewSectionReader(f, 0, size), b)
	return b, err
}
