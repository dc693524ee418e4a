package wal

import (
	"errors"
	"fmt"
)

var (
	// ErrFileNotFound: the directory has no segments from the wanted index on.
	ErrFileNotFound = errors.New("wal: file not found")
	// ErrSnapshotNotFound: the log does not name the wanted snapshot.
	ErrSnapshotNotFound = errors.New("wal: snapshot not found")
	// ErrSnapshotMismatch: in the log the wanted snapshot has another term.
	ErrSnapshotMismatch = errors.New("wal: snapshot mismatch")
	// ErrMetadataConflict: the directory has segments of different members.
	ErrMetadataConflict = errors.New("wal: conflicting metadata found")
	// ErrSliceOutOfRange: an entry is missing between two others.
	ErrSliceOutOfRange = errors.New("wal: slice bounds out of range")
	// ErrCRCMismatch: this record or an earlier one has changed since it was written.
	ErrCRCMismatch = errors.New("wal: crc mismatch")
	// ErrWrongType: a record's data do not match its type, which the checksum does not cover.
	ErrWrongType = errors.New("wal: the type of a record does not fit its data")
	// ErrTorn: a crash left the last record incomplete; Repair cuts it off.
	ErrTorn = errors.New("wal: torn write at the end of the log")
	// ErrLostEntries: synced entries are missing at the end of the log.
	ErrLostEntries = errors.New("wal: synced entries are missing")
	// ErrClosed: the log was used after Close.
	ErrClosed = errors.New("wal: closed")
	// ErrNotReadable: ReadAll was called twice, or on a log that was just created.
	ErrNotReadable = errors.New("wal: nothing to read: a log is read once, after it was opened")
	// ErrNotWritable: Save was called BEFORE ReadAll, or the log was opened for reading.
	ErrNotWritable = errors.New("wal: not open for writing: ReadAll must have returned first")
)

// DamageError says where a log stops being readable. errors.Is(err, ErrTorn) reports whether
// Repair may cut it off there.
type DamageError struct {
	File   string // path of the segment
	Offset int64  // of the frame that cannot be read, in bytes
	Torn   bool   // it looks like an incomplete write
	Reason error
}

// Error names the file and the byte and, unless the record is torn, what may have been lost.
func (e *DamageError) Error() string {
	if e.Torn {
		return fmt.Sprintf("%v: %s, byte %d: %v", ErrTorn, e.File, e.Offset, e.Reason)
	}
	return fmt.Sprintf("wal: %s is damaged at byte %d: %v; a crash leaves this only if the disk wrote the sectors "+
		"of one write out of order; if it did not, entries that were acknowledged may be gone",
		e.File, e.Offset, e.Reason)
}

// Is reports whether target is ErrTorn and the record is torn.
func (e *DamageError) Is(target error) bool { return target == ErrTorn && e.Torn }

// Unwrap returns the reason, for example ErrCRCMismatch.
func (e *DamageError) Unwrap() error { return e.Reason }

// recordError adds file and offset to the error of a record that passed its checksum. If the record
// cannot have been written like this, the log is damaged.
func recordError(err error, file string, offset int64) error {
	for _, impossible := range []error{ErrMetadataConflict, ErrSliceOutOfRange, ErrWrongType} {
		if errors.Is(err, impossible) {
			return &DamageError{File: file, Offset: offset, Reason: err}
		}
	}
	return fmt.Errorf("%w (%s, byte %d)", err, file, offset)
}

type sizeMismatch struct {
	typ                int64
	announced, written int
}

func (e sizeMismatch) Error() string {
	return fmt.Sprintf("wal: %s record: Size() is %d, AppendTo wrote %d bytes", TypeName(e.typ), e.announced, e.written)
}

// CheckComplete checks that the log has not lost entries at its end. A log that was cut off
// between two records can be read without an error, so other numbers are needed: lastIndex is the
// index of the last entry (or of the snapshot, if that is newer); commit is HardState.Commit;
// consistentIndex is the index of the last entry in the database, 0 if there is none. An entry is
// always synced before either number is written. So if one of them is larger than lastIndex,
// synced entries are missing.
func CheckComplete(lastIndex, commit, consistentIndex uint64) error {
	proofs := []struct {
		name  string
		index uint64
	}{
		{"HardState.Commit", commit},
		{"the backend's consistent index", consistentIndex},
	}
	for _, proof := range proofs {
		if proof.index > lastIndex {
			return fmt.Errorf("%w: the log ends at index %d, %s is %d", ErrLostEntries, lastIndex, proof.name, proof.index)
		}
	}
	return nil
}
