package wal

import (
	"errors"
	"log/slog"
	"slices"

	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/wal/walpb"
)

// Location says where a record is on the disk.
type Location struct {
	File   string // path of the segment
	Offset int64  // of its frame, in bytes
	Bytes  int64  // of the frame: length field, record and padding
}

// location returns the Location of the last record.
func (d *decoder) location() Location {
	return Location{File: d.path(), Offset: d.frameOff, Bytes: d.lastValidOff - d.frameOff}
}

// Scan calls visit for every record in dir, oldest first, after checking its checksum. The
// record's Data is valid only during the call. Scan takes no locks.
func Scan(lg *slog.Logger, dir string, visit func(Location, walpb.Record) error) error {
	return Config{Logger: lg}.Scan(dir, visit)
}

// Scan is the function Scan on the file system of c.
func (c Config) Scan(dir string, visit func(Location, walpb.Record) error) error {
	return c.scanFrom(dir, allSegments, func(d *decoder, rec walpb.Record) error {
		return visit(d.location(), rec)
	})
}

// Verify reads the log in dir from snap to its end like ReadAll, and returns the error that
// ReadAll would return. It does not keep the entries.
func Verify(lg *slog.Logger, dir string, snap walpb.Snapshot) error {
	return Config{Logger: lg}.Verify(dir, snap)
}

// Verify is the function Verify on the file system of c.
func (c Config) Verify(dir string, snap walpb.Snapshot) error {
	needed := func(dir string, names []segmentName) ([]segmentName, error) {
		return segmentsFrom(dir, names, snap.Index)
	}
	log := replay{start: snap, countOnly: true}
	err := c.scanFrom(dir, needed, func(_ *decoder, rec walpb.Record) error { return log.record(rec) })
	if err != nil {
		return err
	}
	return log.finish()
}

// ValidSnapshotEntries returns the snapshots from which a member may start, oldest first: those
// that the log names and whose index is at most the last HardState.Commit. For a later one the
// Ready was not finished. A torn record is treated as the end of the log, because it was never
// acknowledged.
//
// A snapshot that was never committed may be followed by entries of its own index and later ones.
// It is not valid either: reading from it would begin in a segment after its record.
func ValidSnapshotEntries(lg *slog.Logger, dir string) ([]walpb.Snapshot, error) {
	return Config{Logger: lg}.ValidSnapshotEntries(dir)
}

// ValidSnapshotEntries is the function ValidSnapshotEntries on the file system of c.
func (c Config) ValidSnapshotEntries(dir string) ([]walpb.Snapshot, error) {
	var snaps []walpb.Snapshot
	var state raftpb.HardState
	err := c.scanFrom(dir, allSegments, func(d *decoder, rec walpb.Record) error {
		switch rec.Type {
		case SnapshotType:
			var s walpb.Snapshot
			err := s.Unmarshal(rec.Data)
			if !d.skippedFrom(s.Index) {
				snaps = append(snaps, s)
			}
			return err
		case StateType:
			return state.Unmarshal(rec.Data)
		}
		return nil
	})
	if err != nil && !errors.Is(err, ErrTorn) {
		return nil, err
	}
	return slices.DeleteFunc(snaps, func(s walpb.Snapshot) bool { return s.Index > state.Commit }), nil
}

// skippedFrom reports whether a log that is opened at index begins after the current segment.
func (d *decoder) skippedFrom(index uint64) bool {
	return slices.ContainsFunc(d.brs[1:], func(later source) bool { return later.index <= index })
}

// allSegments returns the newest segments without a gap: those before a gap cannot be used.
func allSegments(dir string, names []segmentName) ([]segmentName, error) {
	first := len(names) - 1
	for first > 0 && names[first-1].seq+1 == names[first].seq {
		first--
	}
	return names[first:], nil
}

func (c Config) scanFrom(dir string, pick func(string, []segmentName) ([]segmentName, error),
	visit func(*decoder, walpb.Record) error) error {
	c = c.withDefaults()
	names, err := readWalNames(c.Logger, c.FS, dir)
	if err != nil {
		return err
	}
	if names, err = pick(dir, names); err != nil {
		return err
	}
	sources, closers, err := openSources(c.FS, dir, names)
	if err != nil {
		return err
	}
	defer func() {
		for _, c := range closers {
			_ = c()
		}
	}()
	d := newDecoder(sources...)
	return scan(d, func(rec walpb.Record) error { return visit(d, rec) })
}
