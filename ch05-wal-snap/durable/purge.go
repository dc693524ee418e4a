package durable

import (
	"context"
	"time"

	"insideetcd/ch05-wal-snap/fileutil"
)

// PurgeInterval is the time between two purges, as in etcd.
const PurgeInterval = 30 * time.Second

// Purge removes the oldest segments and snapshots as far as the Config wants it and no restart
// needs them (D4), and databases that came with snapshots older than those. It takes as long as the
// file system needs to give back gigabytes, and no Save waits for it. What fails is logged: too
// many old files are no reason to stop serving.
func (l *Log) Purge() {
	l.mu.Lock()
	valid := l.valid
	l.mu.Unlock()
	if err := l.snapshotter.ReleaseSnapDBs(valid.Index); err != nil {
		l.lg.Warn("could not remove the databases of older snapshots", "error", err)
	}
	if keep := l.cfg.KeepSnapshots; keep > 0 {
		removed, err := l.snapshotter.Purge(valid, keep)
		l.logPurged(l.SnapDir(), ".snap", removed, err)
	}
	if keep := l.cfg.KeepSegments; keep > 0 {
		removed, err := fileutil.PurgeOnce(l.cfg.FS, l.WALDir(), ".wal", keep)
		l.logPurged(l.WALDir(), ".wal", removed, err)
	}
}

// logPurged logs which files of one kind were removed.
func (l *Log) logPurged(dir, suffix string, removed []string, err error) {
	for _, path := range removed {
		l.lg.Info("purged an old file", "path", path)
	}
	if err != nil {
		l.lg.Warn("could not purge old files", "dir", dir, "suffix", suffix, "error", err)
	}
}

// KeepPurged calls Purge now and then every PurgeInterval, until ctx is done.
func (l *Log) KeepPurged(ctx context.Context) {
	ticker := time.NewTicker(PurgeInterval)
	defer ticker.Stop()
	for {
		l.Purge()
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
	}
}

// Prepare reserves space for the next segment, unless that was done; a Save that fills the
// current segment then does not have to wait for it.
func (l *Log) Prepare() error { return l.wal.Prepare() }

// KeepPrepared calls Prepare now and after each new segment, until ctx is done.
func (l *Log) KeepPrepared(ctx context.Context) { l.wal.KeepPrepared(ctx) }
