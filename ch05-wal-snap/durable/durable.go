// Package durable manages a member's persistent Raft state, which consists of its log and its
// snapshots. Packages wal and snap write the individual files. This package calls them in an order
// that is safe against a crash at any point.
//
// On the first start, a member calls Create. On later starts it calls LoadSnapshot, brings its
// database up to that snapshot with RecoverDB, and then calls Load to read the rest of the log. While
// running, it calls Save for each Ready. It saves a snapshot in two steps, so that the slow one can
// overlap with Save: SaveSnapshotFile writes the file, and RecordSnapshot records it in the log.
//
// A snapshot becomes valid once the log also has a HardState whose Commit is at least the snapshot's
// index. Until then, a restart uses the previous snapshot and all the entries after it.
//
// The package starts no goroutines. A real member runs KeepPrepared and KeepPurged in the background,
// to reserve space for the next log segment and to delete old files. The simulator (package simlog)
// calls Prepare and Purge instead, at moments of its own choosing.
package durable

import (
	"log/slog"
	"path/filepath"
	"sync/atomic"
	"time"

	"insideetcd/ch01-intro/chanlock"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/fileutil"
	"insideetcd/ch05-wal-snap/snap"
	"insideetcd/ch05-wal-snap/wal"
	"insideetcd/ch05-wal-snap/wal/walpb"
)

// Config holds the settings for a [Log].
type Config struct {
	Logger        *slog.Logger  // defaults to slog.Default()
	FS            fileutil.FS   // defaults to the operating system's file system
	Dir           string        // parent of the snap directory, and by default of the wal directory
	WALDir        string        // directory of the write-ahead log; defaults to Dir/wal
	SegmentBytes  int64         // defaults to wal.DefaultSegmentBytes
	KeepSegments  uint          // minimum number of log segments that [Log.Purge] keeps, or 0 to keep all
	KeepSnapshots uint          // minimum number of snapshots that [Log.Purge] keeps, or 0 to keep all
	PurgeInterval time.Duration // how often [Log.KeepPurged] purges; defaults to the constant PurgeInterval
	UnsafeNoFsync bool          // disables syncs of the log, so a power failure may lose entries
}

// A Log holds the write-ahead log and the snapshots of one member. A snapshot is called valid once
// the log contains both a record of it and a HardState that commits its index.
//
// Once Create or Load has returned, a Log's methods are safe for concurrent use, with two exceptions.
// Calls to Save must not overlap, because the order of their entries would be undefined. Nor may two
// goroutines write the file for the same snapshot.
//
// Invariants:
//
//	D1  A snapshot's file is on disk before the log records it, and older segments are removed only
//	    after a synced HardState has made the snapshot valid. A restart therefore always finds either
//	    the new snapshot or everything that it replaces.
//	D2  A torn (partly written) record is removed only if the log before it has every entry that the
//	    commit index or the database shows to have been synced.
//	D3  Whenever Save succeeds, the log has no gaps. Every entry follows either another entry or a
//	    valid snapshot.
//	D4  Purge keeps the newest valid snapshot, and all newer ones, since those may soon become valid.
type Log struct {
	cfg         Config
	lg          *slog.Logger
	wal         *wal.WAL // nil until Create or Load has succeeded
	snapshotter *snap.Snapshotter
	saving      atomic.Bool      // whether a call to Save is in progress
	named       []walpb.Snapshot // see ValidSnapshots

	mu       chanlock.Mutex // guards the following fields
	commit   uint64         // the last HardState.Commit that was saved
	recorded walpb.Snapshot // the newest snapshot that the log has a record of
	valid    walpb.Snapshot // the newest valid snapshot; the segments that it replaces have been unlocked
}

// New returns a Log for the directories in cfg, and creates the snapshot directory if necessary. The
// caller must then open the log with Create or Load.
func New(cfg Config) (*Log, error) {
	if cfg.Logger == nil {
		cfg.Logger = slog.Default()
	}
	if cfg.FS == nil {
		cfg.FS = fileutil.OS
	}
	if cfg.WALDir == "" {
		cfg.WALDir = filepath.Join(cfg.Dir, "wal")
	}

	l := &Log{cfg: cfg, lg: cfg.Logger, mu: chanlock.NewMutex()}
	if err := fileutil.TouchDirAllIn(cfg.FS, l.SnapDir()); err != nil {
		return nil, err
	}
	l.snapshotter = snap.NewOn(cfg.FS, cfg.Logger, l.SnapDir())
	return l, nil
}

// WALDir returns the directory that holds the write-ahead log.
func (l *Log) WALDir() string { return l.cfg.WALDir }

// SnapDir returns the directory that holds the snapshots.
func (l *Log) SnapDir() string { return filepath.Join(l.cfg.Dir, "snap") }

func (l *Log) files() wal.Config {
	return wal.Config{Logger: l.lg, FS: l.cfg.FS, SegmentBytes: l.cfg.SegmentBytes}
}

// setWAL makes l use w, which must be open for appending.
func (l *Log) setWAL(w *wal.WAL) {
	if l.cfg.UnsafeNoFsync {
		w.SetUnsafeNoFsync()
	}
	l.wal = w
}

// Close closes the log, so that another process can open it.
func (l *Log) Close() error {
	if l.wal == nil {
		return nil
	}
	return l.wal.Close()
}

func recordOf(s raftpb.Snapshot) walpb.Snapshot {
	return walpb.Snapshot{Index: s.Metadata.Index, Term: s.Metadata.Term}
}
