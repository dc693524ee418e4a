package wal

import (
	"errors"
	"log/slog"
	"os"
	"time"

	"insideetcd/ch05-wal-snap/fileutil"
)

// Config says where logs are and how they are written. The functions of this package use the zero
// Config: the file system of this machine, segments of the usual size, the default logger.
// Simulations use another file system (package simdisk), tests smaller segments.
type Config struct {
	Logger       *slog.Logger
	FS           fileutil.FS
	SegmentBytes int64 // at which a segment is full
}

func (c Config) withDefaults() Config {
	if c.Logger == nil {
		c.Logger = slog.Default()
	}
	if c.FS == nil {
		c.FS = fileutil.OS
	}
	if c.SegmentBytes == 0 {
		c.SegmentBytes = DefaultSegmentBytes
	}
	return c
}

// createSegment creates a locked file that is size bytes long and all zeros. An existing file of
// this name is left from a crash; it is emptied, but only after its lock was taken.
func createSegment(fsys fileutil.FS, path string, size int64) (fileutil.File, error) {
	f, err := fsys.TryLockFile(path, os.O_RDWR|os.O_CREATE, fileutil.PrivateFileMode)
	if err != nil {
		return nil, err
	}
	err = f.Truncate(0)
	if err == nil {
		err = f.Preallocate(size)
	}
	if err != nil {
		f.Close()
		fsys.Remove(path) // free the space: the disk may be full
		return nil, err
	}
	return f, nil
}

// openSegment opens an existing segment for reading and writing, and locks it. While this process
// starts another program, that program has all open files with their locks between fork and exec,
// even files that are closed here in the meantime. So a lock that is not free is tried again for
// a moment.
func openSegment(fsys fileutil.FS, path string) (fileutil.File, error) {
	for pause := time.Millisecond; ; pause *= 2 {
		f, err := fsys.TryLockFile(path, os.O_RDWR, fileutil.PrivateFileMode)
		if pause > 500*time.Millisecond || !errors.Is(err, fileutil.ErrLocked) {
			return f, err
		}
		time.Sleep(pause)
	}
}
