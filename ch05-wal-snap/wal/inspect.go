package wal

import (
	"errors"
	"log/slog"
	"slices"

	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/wal/walpb"
)

// A Location is the position of a record on disk.
type Location struct {
	File   string // path of the segment
	Offset int64  // byte offset of the record's frame
	Bytes  int64  // size of the frame, including the length field and padding
}

// location returns the position of the record that was last decoded.
func (d *decoder) location() Location {
	return Location{File: d.path(), Offset: d.frameOff, Bytes: d.lastValidOff - d.frameOff}
}

// Scan calls visit for every record of the log in dir, oldest first, after verifying the record's
// checksum. If a segment is missing, Scan starts after the gap. The record's Data is valid only
// during the call to visit. Scan takes no locks, and stops at the first error.
func Scan(lg *slog.Logger, dir string, visit func(Location, walpb.Record) error) error {
	return Config{Logger: lg}.Scan(dir, visit)
}

// Scan is like the package-level [Scan], but uses the settings in c.
func (c Config) Scan(dir string, visit func(Location, walpb.Record) error) error {
	return c.scanFrom(dir, func(d *decoder, rec walpb.Record) error {
		return visit(d.location(), rec)
	})
}

// Verify reads the log in dir from snap to its end, and returns the error of [WAL.ReadAll]. Like
// [OpenForRead], it takes no locks and accepts an incomplete last record.
func Verify(lg *slog.Logger, dir string, snap walpb.Snapshot) error {
	w, err := OpenForRead(lg, dir, snap)
	if err != nil {
		return err
	}
	defer w.Close()
	_, _, _, err = w.ReadAll()
	return err
}

// ValidSnapshotEntries returns the snapshots that a member can start from, in the order in which the
// log records them. A snapshot qualifies only if the last HardState has a Commit of at least the
// snapshot's index. Otherwise the member crashed before it had finished saving the Ready that
// contained the snapshot. A partly written last record is ignored, because it was never acknowledged.
//
// After such a crash, the member may receive the snapshot's entries one by one, and so commit the
// snapshot's index after all. Even then, the snapshot is left out if [Open], starting from that
// index, would skip the segment that holds the snapshot's record.
func ValidSnapshotEntries(lg *slog.Logger, dir string) ([]walpb.Snapshot, error) {
	return Config{Logger: lg}.ValidSnapshotEntries(dir)
}

// ValidSnapshotEntries is like the package-level [ValidSnapshotEntries], but uses the settings in c.
func (c Config) ValidSnapshotEntries(dir string) ([]walpb.Snapshot, error) {
	var snaps []walpb.Snapshot
	var state raftpb.HardState
	err := c.scanFrom(dir, func(d *decoder, rec walpb.Record) error {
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

// skippedFrom reports whether opening the log at index would skip the current segment.
func (d *decoder) skippedFrom(index uint64) bool {
	return slices.ContainsFunc(d.brs[1:], func(later source) bool { return later.index <= index })
}

// allSegments returns the segments after the last gap in the sequence, or all of them if there is
// no gap. Segments before a gap are unusable.
func allSegments(names []segmentName) []segmentName {
	first := len(names) - 1
	for first > 0 && names[first-1].seq+1 == names[first].seq {
		first--
	}
	return names[first:]
}

// scanFrom calls visit for every record in the usable segments of dir. It takes no locks.
func (c Config) scanFrom(dir string, visit func(*decoder, walpb.Record) error) error {
	c = c.withDefaults()
	names, err := readWalNames(c.Logger, c.FS, dir)
	if err != nil {
		return err
	}

	sources, closers, err := openSources(c.FS, dir, allSegments(names))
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
