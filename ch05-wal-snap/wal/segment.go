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

	// DefaultSegmentBytes is the default size at which a segment is full. It is 64 MB, not 64 MiB.
	DefaultSegmentBytes int64 = 64 * 1000 * 1000
)

// segmentName is the file name of a segment.
type segmentName struct {
	seq   uint64 // position in the sequence of segments, starting at 0
	index uint64 // index of the first entry that the segment may contain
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

// Exist reports whether dir contains a log, that is, at least one file with the name of a segment. A
// directory that does not exist has no log. For one that cannot be listed, Exist returns an error,
// because a log that is only unreadable must not be taken for lost.
func Exist(dir string) (bool, error) { return Config{}.Exist(dir) }

// Exist is like the package-level [Exist], but uses the file system in c.
func (c Config) Exist(dir string) (bool, error) {
	entries, err := c.withDefaults().FS.ReadDir(dir)
	if err != nil && !os.IsNotExist(err) {
		return false, fmt.Errorf("cannot look for the write-ahead log: %w", err)
	}

	isSegment := func(e os.DirEntry) bool {
		_, err := parseWalName(e.Name())
		return err == nil
	}
	return slices.ContainsFunc(entries, isSegment), nil
}

// readWalNames returns the names of the segments in dir, oldest first.
func readWalNames(lg *slog.Logger, fsys fileutil.FS, dir string) ([]segmentName, error) {
	entries, err := fsys.ReadDir(dir) // sorted by name, and therefore by sequence number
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
			lg.Warn("ignored a file with an unexpected name in the log directory", "path", filepath.Join(dir, e.Name()))
			continue
		}
		names = append(names, n)
	}

	if len(names) == 0 {
		return nil, fmt.Errorf("%w: no segments in %s", ErrFileNotFound, dir)
	}
	return names, nil
}

// segmentsFrom returns the segments that are needed to read the log starting at index. These are
// the newest segment that begins at or before index, and all later ones.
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

// contiguous returns names unchanged, or an error if a segment is missing from the sequence. The
// entries in a missing segment were acknowledged, so the log must not be read without them.
func contiguous(dir string, names []segmentName) ([]segmentName, error) {
	for i := 1; i < len(names); i++ {
		if names[i].seq != names[i-1].seq+1 {
			return nil, fmt.Errorf("%w: in %s, %s is followed by %s", ErrFileNotFound, dir, names[i-1], names[i])
		}
	}
	return names, nil
}

// createSegment creates and locks a file of the given size, filled with zeros. If a crash has left a
// file with the same name, createSegment empties that file, but only after acquiring its lock.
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
		_ = fsys.Remove(path) // give the space back, since the disk may be full
		return nil, err
	}
	return f, nil
}

// openSegment opens and locks an existing segment for reading and writing.
//
// If the file is already locked, openSegment keeps trying for about half a second, because the lock
// may be our own. When this process starts another program, the child shares all open files and
// their locks between fork and exec, even if we close them in the meantime.
func openSegment(fsys fileutil.FS, path string) (fileutil.File, error) {
	for pause := time.Millisecond; ; pause *= 2 {
		f, err := fsys.TryLockFile(path, os.O_RDWR, fileutil.PrivateFileMode)
		if pause > 500*time.Millisecond || !errors.Is(err, fileutil.ErrLocked) {
			return f, err
		}
		time.Sleep(pause)
	}
}
