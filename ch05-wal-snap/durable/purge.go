package durable

import (
	"cmp"
	"context"
	"time"

	"insideetcd/ch05-wal-snap/fileutil"
)

// PurgeInterval is how often KeepPurged calls Purge by default. etcd uses the same interval.
const PurgeInterval = 30 * time.Second

// Purge removes old log segments and snapshots. It keeps at least as many as the Config specifies,
// and never removes a file that a restart needs (invariant D4 of [Log]). It also removes any database
// received from the leader if that database is older than the newest valid snapshot.
//
// Freeing gigabytes can be slow, so Purge does not block Save.
func (l *Log) Purge() error {
	l.mu.Lock()
	valid := l.valid
	l.mu.Unlock()

	if err := l.snapshotter.ReleaseSnapDBs(valid.Index); err != nil {
		return err
	}
	if keep := l.cfg.KeepSnapshots; keep > 0 {
		removed, err := l.snapshotter.Purge(valid, keep)
		l.logPurged(removed)
		if err != nil {
			return err
		}
	}
	if keep := l.cfg.KeepSegments; keep > 0 {
		removed, err := fileutil.PurgeOnce(l.cfg.FS, l.WALDir(), ".wal", keep)
		l.logPurged(removed)
		return err
	}
	return nil
}

func (l *Log) logPurged(paths []string) {
	for _, path := range paths {
		l.lg.Info("purged an old file", "path", path)
	}
}

// KeepPurged calls Purge immediately and then once every purge interval. It returns the first error
// from Purge, or nil when ctx is done.
func (l *Log) KeepPurged(ctx context.Context) error {
	ticker := time.NewTicker(cmp.Or(l.cfg.PurgeInterval, PurgeInterval))
	defer ticker.Stop()
	for {
		if err := l.Purge(); err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return nil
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
