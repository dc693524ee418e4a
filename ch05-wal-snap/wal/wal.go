package wal

import (
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"sync"
	"time"

	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/fileutil"
	"insideetcd/ch05-wal-snap/wal/walpb"
)

// A WAL is an open write-ahead log. A log returned by [Create] is ready for appending, whereas one
// returned by [Open] must first be read with [WAL.ReadAll]. A WAL is safe for concurrent use.
//
// Invariants:
//  1. When Save or SaveSnapshot has synced and returned nil, everything saved so far survives a
//     power failure.
//  2. After a write or a sync has failed, every later attempt returns the same error. Retrying
//     would prove nothing, because the operating system may have dropped the unwritten pages and
//     would then report success for the next sync.
//  3. Every segment except the last ends right after its last record. The last one ends in zeros.
//  4. The segments needed to read from the index last passed to ReleaseLockTo are locked. Purging
//     stops at a locked file, so it never removes them.
//  5. When ReadAll succeeds on a log that is open for appending, everything that it returned
//     survives a power failure.
//  6. A snapshot becomes valid when a HardState commits its index. That HardState is synced, and is
//     written before the entries that follow the snapshot, so a reader never finds a gap.
type WAL struct {
	lg           *slog.Logger
	disk         fileutil.FS
	dir          string
	segmentBytes int64

	metadata []byte         // written at the head of each segment
	start    walpb.Snapshot // ReadAll returns the entries after this snapshot
	decoder  *decoder       // nil once the log has been read
	closers  []func() error // functions that close the segments of a read-only log

	mu            sync.Mutex
	state         raftpb.HardState // the last HardState saved
	enti          uint64           // index of the last entry saved
	snapshotIndex uint64           // highest index passed to SaveSnapshot
	encoder       *encoder         // nil if the log is not open for appending
	locks         []lockedSegment  // oldest first; records are appended to the last one
	fp            *filePipeline
	unsafeNoFsync bool
	failed        error // the first failure of a write or sync, or ErrClosed
}

type lockedSegment struct {
	name segmentName
	fileutil.File
}

// slowSync is how long a sync may take before a warning is logged. For comparison, the leader sends
// a heartbeat every 100 ms by default.
const slowSync = time.Second

// tail returns the segment that records are appended to.
func (w *WAL) tail() lockedSegment { return w.locks[len(w.locks)-1] }

func (w *WAL) path(n segmentName) string { return filepath.Join(w.dir, n.String()) }

// SetUnsafeNoFsync stops the log from syncing the records that it saves, so a power failure may
// lose acknowledged entries. It is meant for experiments and tests.
func (w *WAL) SetUnsafeNoFsync() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.unsafeNoFsync = true
}

// writable returns nil if the log can be appended to, and otherwise an error that says why not.
func (w *WAL) writable() error {
	if w.failed != nil {
		return w.failed
	}
	if w.encoder == nil {
		return ErrNotWritable
	}
	return nil
}

// fail remembers err if it is the log's first failure, so that all later writes fail too (invariant 2
// of [WAL]). It returns the first failure, or nil if there has been none.
func (w *WAL) fail(err error) error {
	if err != nil && w.failed == nil {
		w.failed = fmt.Errorf("wal: %s can no longer be trusted to keep what is written; restart this member: %w",
			w.path(w.tail().name), err)
	}
	return w.failed
}

// Sync makes all the records that have been saved so far durable, including a HardState that [WAL.Save]
// did not need to sync.
func (w *WAL) Sync() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if err := w.writable(); err != nil {
		return err
	}
	return w.fail(w.sync())
}

func (w *WAL) sync() error {
	if err := w.encoder.flush(); err != nil {
		return err
	}
	if w.unsafeNoFsync {
		return nil
	}

	t := startTimer(fsyncSeconds)
	err := w.tail().Datasync()
	if took := t.stop(); took > slowSync {
		w.lg.Warn("slow sync of the write-ahead log: disk overloaded or failing?", "took", took, "dir", w.dir)
	}
	return err
}

// Close syncs any remaining records, closes the segments and releases their locks. Calling it again
// has no effect.
func (w *WAL) Close() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if errors.Is(w.failed, ErrClosed) {
		return nil
	}

	var errs []error
	if w.fp != nil {
		w.fp.Close()
	}
	if w.encoder != nil && w.failed == nil {
		errs = append(errs, w.fail(w.sync()))
	}

	errs = append(errs, w.closeFiles())
	w.failed = ErrClosed
	return errors.Join(errs...)
}

func (w *WAL) closeFiles() error {
	var errs []error
	for _, l := range w.locks {
		errs = append(errs, l.Close())
	}
	for _, c := range w.closers {
		errs = append(errs, c())
	}
	w.locks, w.closers = nil, nil
	return errors.Join(errs...)
}

// ReleaseLockTo unlocks the segments that are not needed to read from the snapshot at index, which
// allows them to be purged. The newest segment that begins below index stays locked, because it may
// contain the snapshot's record and the entries right after it. All later segments stay locked too.
func (w *WAL) ReleaseLockTo(index uint64) error {
	w.mu.Lock()
	defer w.mu.Unlock()

	older := 0 // number of segments that begin below index
	for _, l := range w.locks {
		if l.name.index >= index {
			break
		}
		older++
	}

	for ; older > 1; older-- {
		if err := w.locks[0].Close(); err != nil {
			return fmt.Errorf("wal: release segment %s: %w", w.locks[0].name, err)
		}
		w.locks = w.locks[1:]
	}
	return nil
}

// Config holds optional settings for a log. The zero value is ready to use. A package-level function
// with the name of one of its methods uses the defaults for everything except the logger.
type Config struct {
	// Logger receives the log's messages. If nil, slog.Default() is used.
	Logger *slog.Logger

	// FS is the file system that holds the log. If nil, the operating system's is used.
	// Simulations substitute one from package simdisk.
	FS fileutil.FS

	// SegmentBytes is the size at which a segment is full. If zero, DefaultSegmentBytes is used.
	SegmentBytes int64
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
