package wal

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"sync"

	"insideetcd/ch05-wal-snap/fileutil"
)

// cut ends the current segment and begins the next one (book §5.1.5).
//
//	1  Cut the old segment off after its last record, and sync it: it is complete now.
//	2  Write the head of the new one under its .tmp name: checksum, metadata and HardState, so
//	   that older segments can be removed later. Sync it BEFORE it gets its name: a segment
//	   that exists has a complete head.
//	3  Rename it, and sync the directory.
//
// After a crash before step 3 the old segment is still the last one. The .tmp file is overwritten
// later, and the next Save cuts again.
func (w *WAL) cut() error {
	if err := w.finishTail(); err != nil {
		return fmt.Errorf("finish a full segment: %w", err)
	}
	spare, err := w.fp.Open()
	if err != nil {
		return err
	}
	next, err := w.fillHead(spare)
	if err != nil {
		return fmt.Errorf("fill the next segment: %w", err)
	}
	name := segmentName{seq: w.tail().name.seq + 1, index: w.enti + 1}
	f, err := w.nameSegment(spare.path, name)
	if err != nil {
		return fmt.Errorf("name the next segment: %w", err)
	}
	w.locks = append(w.locks, lockedSegment{name: name, File: f})
	w.encoder.continueIn(f, next.offset, next.crc)
	w.lg.Info("began a new log segment", "path", w.path(name))
	return nil
}

func (w *WAL) finishTail() error {
	if err := w.encoder.flush(); err != nil {
		return err
	}
	if err := w.tail().Truncate(w.encoder.offset); err != nil {
		return err
	}
	if w.unsafeNoFsync {
		return nil
	}
	return w.tail().Sync()
}

func (w *WAL) fillHead(spare spareFile) (*encoder, error) {
	enc := newEncoder(spare, 0, w.encoder.crc)
	err := w.writeHead(enc, w.state)
	if err == nil {
		err = enc.flush()
	}
	if err == nil {
		err = spare.Sync()
	}
	// Closed before the rename, for Windows. No other process can take the lock in the meantime:
	// to open this log it needs the lock of the previous segment first.
	return enc, errors.Join(err, spare.Close())
}

func (w *WAL) nameSegment(tmp string, name segmentName) (fileutil.File, error) {
	if err := w.disk.Rename(tmp, w.path(name)); err != nil {
		return nil, err
	}
	if err := w.disk.SyncDir(w.dir); err != nil {
		return nil, err
	}
	return openSegment(w.disk, w.path(name))
}

// filePipeline prepares the next segment before it is needed: reserving 64 MB may take longer
// than a client waits for a put. It has no goroutine, so that a simulation can decide when it
// works. Its files are called 0.tmp and 1.tmp in turn, because the previous one may not have been
// renamed yet.
type filePipeline struct {
	lg    *slog.Logger
	disk  fileutil.FS
	dir   string
	size  int64
	taken chan struct{} // has an element if a file was taken since KeepPrepared last prepared one

	mu     sync.Mutex // held while a file is made
	count  int        // files made so far
	spare  spareFile  // File is nil: none is ready
	closed bool
}

// spareFile is an empty file.
type spareFile struct {
	fileutil.File
	path string
}

func newFilePipeline(lg *slog.Logger, d fileutil.FS, dir string, size int64) *filePipeline {
	return &filePipeline{lg: lg, disk: d, dir: dir, size: size, taken: make(chan struct{}, 1)}
}

// prepare creates the next file if there is none.
func (fp *filePipeline) prepare() error {
	fp.mu.Lock()
	defer fp.mu.Unlock()
	return fp.alloc()
}

// Open returns the next file. If it could not be prepared, Open tries again: there may be free
// space now.
func (fp *filePipeline) Open() (spareFile, error) {
	fp.mu.Lock()
	defer fp.mu.Unlock()
	if err := fp.alloc(); err != nil {
		return spareFile{}, err
	}
	f := fp.spare
	fp.spare = spareFile{}
	select {
	case fp.taken <- struct{}{}:
	default:
	}
	return f, nil
}

func (fp *filePipeline) alloc() error {
	switch {
	case fp.closed:
		return ErrClosed
	case fp.spare.File != nil:
		return nil
	}
	path := filepath.Join(fp.dir, fmt.Sprintf("%d.tmp", fp.count%2))
	f, err := createSegment(fp.disk, path, fp.size)
	if err != nil {
		// Logged now, because there is still time to free space: the current segment is not full.
		fp.lg.Warn("cannot reserve space for the next log segment", "path", path, "bytes", fp.size, "error", err)
		return fmt.Errorf("reserve the next segment: %w", err)
	}
	fp.count++
	fp.spare = spareFile{File: f, path: path}
	return nil
}

// Close removes the file that was not used.
func (fp *filePipeline) Close() {
	fp.mu.Lock()
	defer fp.mu.Unlock()
	fp.closed = true
	if fp.spare.File != nil {
		fp.spare.Close()
		_ = fp.disk.Remove(fp.spare.path)
		fp.spare = spareFile{}
	}
}

// Prepare reserves space for the next segment, unless that was done. It may run at the same time
// as every other method. A Save waits for it only if it fills the current segment; if nothing is
// prepared, Save reserves the space itself. The log MUST be open for writing.
func (w *WAL) Prepare() error { return w.fp.prepare() }

// KeepPrepared calls Prepare now and after each cut, until ctx is done. The log's owner runs it
// in a goroutine.
func (w *WAL) KeepPrepared(ctx context.Context) {
	for ctx.Err() == nil {
		_ = w.Prepare() // a failure was logged, and the cut tries again
		select {
		case <-ctx.Done():
		case <-w.fp.taken:
		}
	}
}
