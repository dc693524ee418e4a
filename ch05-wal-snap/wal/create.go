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

// Create creates a log in dir (book §5.1.1) and opens it for appending. metadata says to which
// member the log belongs; ReadAll returns it. If dir already has a log, the error is os.ErrExist.
//
// The log is complete or does not exist: it is built under a temporary name (staging), and
// renamed after it was synced. The next Create removes what a crash has left.
func Create(lg *slog.Logger, dir string, metadata []byte) (*WAL, error) {
	return Config{Logger: lg}.Create(dir, metadata)
}

// Create is the function Create on the file system of c.
func (c Config) Create(dir string, metadata []byte) (*WAL, error) {
	c = c.withDefaults()
	dir = filepath.Clean(dir)
	if c.Exist(dir) {
		return nil, fmt.Errorf("wal: create %s: %w", dir, os.ErrExist)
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

// staging says where a new log is built until it is complete. Then from is renamed to to: this is
// a directory, or, if the directory already existed, the first segment.
type staging struct {
	segment  string // path of the first segment until then
	from, to string
}

// chooseStaging keeps an existing directory: it may be a file system that was mounted for
// --wal-dir, which can be neither removed nor renamed. The directory has to be empty, because
// other files in it are not ours to delete.
func (w *WAL) chooseStaging() (staging, error) {
	name := segmentName{}.String()
	entries, err := w.disk.ReadDir(w.dir)
	if os.IsNotExist(err) {
		return staging{segment: filepath.Join(w.dir+".tmp", name), from: w.dir + ".tmp", to: w.dir}, nil
	}
	if err != nil {
		return staging{}, fmt.Errorf("something is in the way: %w", err)
	}
	for _, e := range entries {
		// Allowed are the leftovers of an earlier Create, and lost+found of a mounted file system.
		if !strings.HasPrefix(e.Name(), name) && e.Name() != "lost+found" {
			return staging{}, fmt.Errorf("something is in the way: the directory holds %q; empty it or choose another", e.Name())
		}
	}
	segment := filepath.Join(w.dir, name+".tmp")
	return staging{segment: segment, from: segment, to: filepath.Join(w.dir, name)}, nil
}

// buildFirst writes the first segment of the log, and returns the encoder after its last record.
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
	// Closed before the rename: Windows does not rename a directory that has an open file.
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

// publish gives the finished log its name, and syncs the directory above.
func (w *WAL) publish(stage staging) error {
	if err := w.disk.Rename(stage.from, stage.to); err != nil {
		return err
	}
	return w.disk.SyncDir(filepath.Dir(stage.to))
}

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
