package main

import (
	"errors"
	"fmt"
	"log/slog"

	"insideetcd/ch03-etcdraft/raftexample"
	"insideetcd/ch05-wal-snap/durable"
	"insideetcd/ch05-wal-snap/fileutil"
	"insideetcd/ch05-wal-snap/wal"
)

// diskLog adapts a durable.Log to raftexample.Log, and rewords its errors for this command's users.
type diskLog struct {
	*durable.Log
	dir   string
	owner string // stored as the log's metadata, to detect the directory of another member or cluster
}

// keepFiles is the minimum number of log segments, and of snapshot files, that a purge leaves on
// disk, even if a restart does not need them.
const keepFiles = 5

var _ raftexample.Log = (*diskLog)(nil)

// errForeign means that the directory belongs to another member or cluster.
var errForeign = errors.New("the directory belongs to another member or cluster")

// openLog prepares a member's directory. The log itself is not opened until Load is called.
func openLog(lg *slog.Logger, dir, owner string) (*diskLog, error) {
	l, err := durable.New(durable.Config{Logger: lg, Dir: dir, KeepSegments: keepFiles, KeepSnapshots: keepFiles})
	if err != nil {
		return nil, fmt.Errorf("cannot use -dir %s: %w", dir, err)
	}
	return &diskLog{Log: l, dir: dir, owner: owner}, nil
}

// Load returns what the member has saved. If there is no log yet, it creates an empty one.
func (l *diskLog) Load() (raftexample.Saved, error) {
	found, err := l.load()
	switch {
	case errors.Is(err, fileutil.ErrLocked):
		err = fmt.Errorf("another process uses %s; stop it, or choose another directory with -dir: %w", l.dir, err)
	case errors.Is(err, wal.ErrLostEntries):
		err = fmt.Errorf("%w: %w", raftexample.ErrLost, err)
	}
	return raftexample.Saved{Snapshot: found.Snapshot, HardState: found.HardState, Entries: found.Entries}, err
}

func (l *diskLog) load() (found durable.Found, err error) {
	exists, err := l.Exist()
	if err != nil {
		return found, err
	}
	if !exists {
		return found, l.Create([]byte(l.owner))
	}

	snapshot, err := l.LoadSnapshot()
	if err != nil {
		return found, err
	}
	found, err = l.Log.Load(snapshot, 0) // raftexample has no database, so its consistent index is 0
	if err == nil && string(found.Metadata) != l.owner {
		return durable.Found{}, fmt.Errorf("%w: %s was created with %q; use those flags, or choose another -dir",
			errForeign, l.dir, found.Metadata)
	}
	return found, err
}
