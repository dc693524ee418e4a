package wal

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"

	"insideetcd/ch05-wal-snap/fileutil"
	"insideetcd/ch05-wal-snap/wal/walpb"
)

// Open opens the log in dir for reading from snap on, and then for appending (book §5.1.2). The
// log must name snap; the zero Snapshot is the beginning. The segments are locked; if another
// process has a lock, the error wraps fileutil.ErrLocked and names the file. ReadAll MUST be
// called BEFORE Save.
func Open(lg *slog.Logger, dir string, snap walpb.Snapshot) (*WAL, error) {
	return Config{Logger: lg}.Open(dir, snap)
}

// Open is the function Open on the file system of c.
func (c Config) Open(dir string, snap walpb.Snapshot) (*WAL, error) {
	w := c.reader(dir, snap)
	names, err := w.selectWALFiles()
	if err != nil {
		return nil, err
	}
	var sources []source
	for _, n := range names {
		f, err := openSegment(w.disk, w.path(n))
		if err != nil {
			return nil, errors.Join(fmt.Errorf("wal: open: %w", err), w.closeFiles())
		}
		w.locks = append(w.locks, lockedSegment{name: n, File: f})
		size, err := f.Size()
		if err != nil {
			return nil, errors.Join(fmt.Errorf("wal: open: %w", err), w.closeFiles())
		}
		sources = append(sources, source{ReaderAt: f, path: w.path(n), size: size, index: n.index})
	}
	w.decoder = newDecoder(sources...)
	return w, nil
}

// OpenForRead opens the log in dir for reading from snap on, without locks: another process may
// be writing it. So an incomplete last record is not an error, but the end.
func OpenForRead(lg *slog.Logger, dir string, snap walpb.Snapshot) (*WAL, error) {
	return Config{Logger: lg}.OpenForRead(dir, snap)
}

// OpenForRead is the function OpenForRead on the file system of c.
func (c Config) OpenForRead(dir string, snap walpb.Snapshot) (*WAL, error) {
	w := c.reader(dir, snap)
	names, err := w.selectWALFiles()
	if err != nil {
		return nil, err
	}
	sources, closers, err := openSources(w.disk, w.dir, names)
	if err != nil {
		return nil, err
	}
	w.closers = closers
	w.decoder = newDecoder(sources...)
	return w, nil
}

// reader returns a log whose files are not open yet.
func (c Config) reader(dir string, snap walpb.Snapshot) *WAL {
	c = c.withDefaults()
	return &WAL{lg: c.Logger, disk: c.FS, dir: filepath.Clean(dir), start: snap, segmentBytes: c.SegmentBytes}
}

// selectWALFiles returns the segments that are needed to read from w.start on.
func (w *WAL) selectWALFiles() ([]segmentName, error) {
	names, err := readWalNames(w.lg, w.disk, w.dir)
	if err != nil {
		return nil, err
	}
	return segmentsFrom(w.dir, names, w.start.Index)
}

// openSources opens segments for reading only.
func openSources(fsys fileutil.FS, dir string, names []segmentName) ([]source, []func() error, error) {
	var sources []source
	var closers []func() error
	for _, n := range names {
		path := filepath.Join(dir, n.String())
		var size int64
		f, err := fsys.OpenFile(path, os.O_RDONLY, 0)
		if err == nil {
			closers = append(closers, f.Close)
			size, err = f.Size()
		}
		if err != nil {
			for _, c := range closers {
				_ = c()
			}
			return nil, nil, fmt.Errorf("wal: open: %w", err)
		}
		sources = append(sources, source{ReaderAt: f, path: path, size: size, index: n.index})
	}
	return sources, closers, nil
}
