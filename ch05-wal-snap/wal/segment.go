package wal

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"insideetcd/ch05-wal-snap/fileutil"
)

const (
	segmentSuffix = ".wal"
	// DefaultSegmentBytes is the size at which a segment is full: 64 million, not 64 MiB.
	DefaultSegmentBytes int64 = 64 * 1000 * 1000
)

// segmentName is the file name of a segment.
type segmentName struct {
	seq   uint64 // position in the sequence, from 0, without gaps
	index uint64 // of the first entry that it may contain
}

func (n segmentName) String() string {
	return fmt.Sprintf("%016x-%016x%s", n.seq, n.index, segmentSuffix)
}

func parseWalName(name string) (segmentName, error) {
	var n segmentName
	_, err := fmt.Sscanf(name, "%016x-%016x"+segmentSuffix, &n.seq, &n.index)
	if err != nil || n.String() != name {
		return segmentName{}, fmt.Errorf("wal: %q is not the name of a segment", name)
	}
	return n, nil
}

// Exist reports whether dir has a log: at least one file whose name ends in .wal.
func Exist(dir string) bool { return Config{}.Exist(dir) }

// Exist is the function Exist on the file system of c.
func (c Config) Exist(dir string) bool {
	entries, err := c.withDefaults().FS.ReadDir(dir)
	if err != nil {
		return false
	}
	return slices.ContainsFunc(entries, func(e os.DirEntry) bool { return strings.HasSuffix(e.Name(), segmentSuffix) })
}

// readWalNames returns the segments of dir in sequence.
func readWalNames(lg *slog.Logger, fsys fileutil.FS, dir string) ([]segmentName, error) {
	entries, err := fsys.ReadDir(dir) // sorted by name, which is the sequence
	if err != nil {
		return nil, fmt.Errorf("wal: list segments: %w", err)
	}
	var names []segmentName
	for _, e := range entries {
		if !strings.HasSuffix(e.Name(), segmentSuffix) {
			continue
		}
		n, err := parseWalName(e.Name())
		if err != nil {
			lg.Warn("ignored a file with a strange name in the log directory", "path", filepath.Join(dir, e.Name()))
			continue
		}
		names = append(names, n)
	}
	if len(names) == 0 {
		return nil, fmt.Errorf("%w: no segments in %s", ErrFileNotFound, dir)
	}
	return names, nil
}

// segmentsFrom returns the segments that are needed to read from index on: the newest one that
// begins at or before it, and all later ones.
func segmentsFrom(dir string, names []segmentName, index uint64) ([]segmentName, error) {
	first := -1
	for i, n := range names {
		if n.index <= index {
			first = i
		}
	}
	if first < 0 {
		return nil, fmt.Errorf("%w: %s begins at index %d, but index %d is needed",
			ErrFileNotFound, dir, names[0].index, index)
	}
	return contiguous(dir, names[first:])
}

// contiguous refuses a sequence with a gap: the missing entries were acknowledged.
func contiguous(dir string, names []segmentName) ([]segmentName, error) {
	for i := 1; i < len(names); i++ {
		if names[i].seq != names[i-1].seq+1 {
			return nil, fmt.Errorf("%w: in %s, %s is followed by %s", ErrFileNotFound, dir, names[i-1], names[i])
		}
	}
	return names, nil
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
		_ = fsys.Remove(path) // free the space: the disk may be full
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
