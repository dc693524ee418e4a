package wal

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"time"

	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/fileutil"
	"insideetcd/ch05-wal-snap/wal/walpb"
)

// Create creates a log in dir and opens the log for appending (book §5.1.1). The metadata identifies
// the log's owner, and is returned by [WAL.ReadAll]. If dir already contains a log, the error wraps
// [os.ErrExist]. If lg is nil, the default logger is used.
//
// Creation is atomic: the log is built under a temporary name, and renamed only after it has been
// synced. If a crash interrupts this, the next Create removes the leftovers.
func Create(lg *slog.Logger, dir string, metadata []byte) (*WAL, error) {
	return Config{Logger: lg}.Create(dir, metadata)
}

// Create is like the package-level [Create], but uses the settings in c.
func (c Config) Create(dir string, metadata []byte) (*WAL, error) {
	c = c.withDefaults()
	dir = filepath.Clean(dir)
	exists, err := c.Exist(dir)
	if exists {
		err = os.ErrExist
	}
	if err != nil {
		return nil, fmt.Errorf("wal: create %s: %w", dir, err)
	}

	w := &WAL{lg: c.Logger, disk: c.FS, dir: dir, segmentBytes: c.SegmentBytes, metadata: metadata}
	stage, err := w.chooseStaging()
	if err != nil {
		return nil, fmt.Errorf("wal: create %s: %w", dir, err)
	}
	first, err := w.buildFirst(stage)
	if err != nil {
		return nil, fmt.Errorf("wal: create %s: %w", dir, err)
	}
	if err := w.publish(stage); err != nil {
		return nil, fmt.Errorf("wal: create %s: %w", dir, err)
	}

	if err := w.openFirst(first); err != nil {
		broken := stage.to + ".broken." + time.Now().Format("20060102.150405.000000")
		c.Logger.Error("a new log could not be opened, so it is set aside", "log", stage.to, "as", broken, "error", err)
		_ = w.closeFiles()
		_ = c.FS.Rename(stage.to, broken)
		return nil, fmt.Errorf("wal: create %s: %w", dir, err)
	}
	return w, nil
}

// staging describes where a new log is built before it gets its final name. Normally the log is built
// in a temporary directory, which is then renamed. If the log's directory already exists, only the
// first segment gets a temporary name.
type staging struct {
	segment  string // temporary path of the first segment
	from, to string // temporary and final path of the directory or segment that is renamed
}

// chooseStaging decides where to build the log. If the log's directory already exists, the log is
// built inside it, because the directory may be a mount point (given as --wal-dir), which can be
// neither removed nor renamed. Such a directory must be empty, since files in it are not ours to delete.
func (w *WAL) chooseStaging() (staging, error) {
	name := segmentName{}.String()
	entries, err := w.disk.ReadDir(w.dir)
	if os.IsNotExist(err) {
		return staging{segment: filepath.Join(w.dir+".tmp", name), from: w.dir + ".tmp", to: w.dir}, nil
	}
	if err != nil {
		return staging{}, fmt.Errorf("the directory cannot be used: %w", err)
	}

	for _, e := range entries {
		// Tolerate the leftovers of an earlier Create, and a mounted file system's lost+found.
		if !strings.HasPrefix(e.Name(), name) && e.Name() != "lost+found" {
			return staging{}, fmt.Errorf("the directory already contains %q; empty it or choose another", e.Name())
		}
	}
	segment := filepath.Join(w.dir, name+".tmp")
	return staging{segment: segment, from: segment, to: filepath.Join(w.dir, name)}, nil
}

// buildFirst writes and syncs the log's first segment. It returns the encoder that it used, so that
// the log can continue from that encoder's offset and checksum.
func (w *WAL) buildFirst(stage staging) (*encoder, error) {
	if err := w.disk.RemoveAll(stage.from); err != nil {
		return nil, err
	}
	if err := fileutil.MakeDirAllIn(w.disk, filepath.Dir(stage.to)); err != nil { // publish syncs the directory
		return nil, err
	}
	within := filepath.Dir(stage.segment)
	if err := w.disk.MkdirAll(within); err != nil {
		return nil, err
	}

	f, err := createSegment(w.disk, stage.segment, w.segmentBytes)
	if err != nil {
		return nil, err
	}
	enc := newEncoder(f, 0, 0)
	err = w.writeHead(enc, raftpb.HardState{})
	if err == nil {
		err = enc.data(SnapshotType, walpb.Snapshot{})
	}
	if err == nil {
		err = enc.flush()
	}
	if err == nil {
		err = f.Sync()
	}

	// Close the file now, because Windows cannot rename a directory that contains an open file.
	if closeErr := f.Close(); err == nil {
		err = closeErr
	}
	if err == nil {
		err = w.disk.SyncDir(within)
	}
	return enc, err
}

// writeHead writes the records with which every segment begins.
func (w *WAL) writeHead(enc *encoder, st raftpb.HardState) error {
	enc.empty(CrcType)
	if err := enc.data(MetadataType, bytesMessage(w.metadata)); err != nil {
		return err
	}
	if st == (raftpb.HardState{}) {
		return nil
	}
	return enc.state(st)
}

// publish gives the finished log its final name, and makes the rename durable.
func (w *WAL) publish(stage staging) error {
	if err := w.disk.Rename(stage.from, stage.to); err != nil {
		return err
	}
	return w.disk.SyncDir(filepath.Dir(stage.to))
}

// openFirst reopens the first segment under its final name, and prepares to append to it. The built
// argument is the encoder that wrote the segment.
func (w *WAL) openFirst(built *encoder) error {
	f, err := openSegment(w.disk, w.path(segmentName{}))
	if err != nil {
		return err
	}
	w.locks = []lockedSegment{{File: f}}
	w.encoder = newEncoder(f, built.offset, built.crc)
	w.fp = newFilePipeline(w.lg, w.disk, w.dir, w.segmentBytes)
	return nil
}
