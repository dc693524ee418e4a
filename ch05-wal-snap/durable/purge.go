package durable

import (
	"context"
	"time"

	"insideetcd/ch05-wal-snap/fileutil"
)

// PurgeInterval is how often KeepPurged calls Purge. etcd uses the same interval.
const PurgeInterval = 30 * time.Second

// Purge removes old log segments and snapshots. It keeps at least as many as the Config specifies,
// and never removes a file that a restart needs (invariant D4 of [Log]). It also removes any database
// received from the leader if that database is older than the newest valid snapshot.
//
// Freeing gigabytes can be slow, so Purge does not block Save. It logs errors instead of returning
// them, because a member can keep serving even if old files remain.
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

// logPurged logs the outcome of purging one kind of file.
func (l *Log) logPurged(dir, suffix string, removed []string, err error) {
	for _, path := range removed {
		l.lg.Info("purged an old file", "path", path)
	}
	if err != nil {
		l.lg.Warn("could not purge old files", "dir", dir, "suffix", suffix, "error", err)
	}
}

// KeepPurged calls Purge immediately and then once every [PurgeInterval], until ctx is done.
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

// Prepare reserves disk space for the next log segment in advance, so that the Save that fills the
// current segment does not have to wait for the space to be allocated.
func (l *Log) Prepare() error { return l.wal.Prepare() }

// KeepPrepared calls Prepare immediately and again whenever a new segment is started, until ctx is
// done.
func (l *Log) KeepPrepared(ctx context.Context) { l.wal.KeepPrepared(ctx) }
