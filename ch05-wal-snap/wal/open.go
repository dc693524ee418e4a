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

// Open opens the log in dir, as [Config.Open] describes. If lg is nil, the default logger is used.
func Open(lg *slog.Logger, dir string, snap walpb.Snapshot) (*WAL, error) {
	return Config{Logger: lg}.Open(dir, snap)
}

// Open opens the log in dir (book §5.1.2). The caller must read it with [WAL.ReadAll] before
// appending to it. Reading starts at snap, which must be either a snapshot that was recorded with
// [WAL.SaveSnapshot] or the zero Snapshot, which means the beginning of the log.
//
// Open locks the segments that it needs. If another process has one of them locked, the error wraps
// [fileutil.ErrLocked] and names the file.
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

// OpenForRead is like [Open], but the log can only be read. It takes no locks, so another process
// may be writing the log at the same time. For that reason ReadAll treats an incomplete last record
// as the end of the log rather than as an error.
func OpenForRead(lg *slog.Logger, dir string, snap walpb.Snapshot) (*WAL, error) {
	return Config{Logger: lg}.OpenForRead(dir, snap)
}

// OpenForRead is like the package-level [OpenForRead], but uses the settings in c.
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

// reader returns a WAL that will read the log in dir starting at snap. It does not open any files.
func (c Config) reader(dir string, snap walpb.Snapshot) *WAL {
	c = c.withDefaults()
	return &WAL{lg: c.Logger, disk: c.FS, dir: filepath.Clean(dir), start: snap, segmentBytes: c.SegmentBytes}
}

// selectWALFiles returns the segments that are needed to read the log starting at w.start.
func (w *WAL) selectWALFiles() ([]segmentName, error) {
	names, err := readWalNames(w.lg, w.disk, w.dir)
	if err != nil {
		return nil, err
	}
	return segmentsFrom(w.dir, names, w.start.Index)
}

// openSources opens the named segments read-only, without locking them. It also returns a function
// for closing each one.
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
