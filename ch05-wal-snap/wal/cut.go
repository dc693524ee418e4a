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

// cut finishes the current segment and starts the next one (book §5.1.5). It takes three steps:
//
//  1. Truncate the old segment after its last record, and sync it.
//  2. Write the head of the new segment while the file still has its temporary name. The head
//     repeats the checksum, the metadata and the HardState, so that older segments can be purged.
//     The head is synced before the rename, so every segment that exists has a complete head.
//  3. Rename the new segment, and sync the directory.
//
// If a crash happens before step 3, the old segment is still the last one. The next Save then calls
// cut again, which overwrites the temporary file.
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
	w.encoder = newEncoder(f, next.offset, next.crc)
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

	// Windows cannot rename an open file, so close it first. That releases its lock, but no other
	// process can take over, because opening the log also requires the previous segment's lock.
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

// A filePipeline prepares the next segment before it is needed, because reserving 64 MB can take
// longer than a client is willing to wait for a put. The pipeline has no goroutine of its own, so that
// a simulation can decide when the work happens. The prepared files alternate between the names 0.tmp
// and 1.tmp, because the previous file may not have been renamed yet.
type filePipeline struct {
	lg    *slog.Logger
	disk  fileutil.FS
	dir   string
	size  int64
	taken chan struct{} // tells KeepPrepared that the spare file has been taken

	mu     sync.Mutex // guards the following fields, and is held while a file is being created
	count  int        // number of files created so far
	spare  spareFile  // its File is nil if no file is ready
	closed bool
}

// A spareFile is a preallocated file that is waiting to become a segment.
type spareFile struct {
	fileutil.File
	path string
}

func newFilePipeline(lg *slog.Logger, d fileutil.FS, dir string, size int64) *filePipeline {
	return &filePipeline{lg: lg, disk: d, dir: dir, size: size, taken: make(chan struct{}, 1)}
}

// prepare creates the spare file, unless one is already waiting.
func (fp *filePipeline) prepare() error {
	fp.mu.Lock()
	defer fp.mu.Unlock()
	return fp.alloc()
}

// Open returns the spare file, which then belongs to the caller. If none is ready, Open creates one,
// even if an earlier attempt failed, because disk space may have been freed since.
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
		// Warn now, while the current segment may still have room and there is time to free space.
		fp.lg.Warn("cannot reserve space for the next log segment", "path", path, "bytes", fp.size, "error", err)
		return fmt.Errorf("reserve the next segment: %w", err)
	}

	fp.count++
	fp.spare = spareFile{File: f, path: path}
	return nil
}

// Close shuts down the pipeline and removes the spare file, if there is one.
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

// Prepare reserves disk space for the next segment, unless that has already been done. Calling Prepare
// is optional, since Save otherwise reserves the space when necessary. Prepare delays a concurrent
// Save only if that Save fills the current segment. The log must be open for appending.
func (w *WAL) Prepare() error { return w.fp.prepare() }

// KeepPrepared calls [WAL.Prepare] immediately and again whenever a new segment is started, until
// ctx is done. The owner of the log typically runs KeepPrepared in a separate goroutine.
func (w *WAL) KeepPrepared(ctx context.Context) {
	for ctx.Err() == nil {
		_ = w.Prepare() // a failure has already been logged, and Save will retry when the segment is full
		select {
		case <-ctx.Done():
		case <-w.fp.taken:
		}
	}
}
