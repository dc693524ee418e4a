package wal

import (
	"errors"
	"fmt"
)

var (
	// ErrFileNotFound means that a segment needed to read from the requested snapshot is missing.
	ErrFileNotFound = errors.New("wal: file not found")

	// ErrSnapshotNotFound means that the log has no record of the requested snapshot.
	ErrSnapshotNotFound = errors.New("wal: snapshot not found")

	// ErrSnapshotMismatch means that the log records a different term for the requested snapshot.
	ErrSnapshotMismatch = errors.New("wal: snapshot mismatch")

	// ErrMetadataConflict means that the directory contains segments from different logs.
	ErrMetadataConflict = errors.New("wal: conflicting metadata found")

	// ErrSliceOutOfRange means that there is a gap between the indexes of two entries.
	ErrSliceOutOfRange = errors.New("wal: slice bounds out of range")

	// ErrCRCMismatch means that a record, or one before it, has changed since it was written.
	ErrCRCMismatch = errors.New("wal: crc mismatch")

	// ErrWrongType means that a record's data does not match the record's type. The checksum cannot
	// detect the mismatch, because the checksum does not cover the type.
	ErrWrongType = errors.New("wal: the type of a record does not fit its data")

	// ErrTorn means that a crash left the last write incomplete. [Repair] removes what is unreadable.
	ErrTorn = errors.New("wal: torn write at the end of the log")

	// ErrLostEntries means that entries which had been synced are missing from the end of the log.
	ErrLostEntries = errors.New("wal: synced entries are missing")

	// ErrClosed is returned when a log is written to after Close.
	ErrClosed = errors.New("wal: closed")

	// ErrDecoderNotFound is returned when ReadAll is called a second time, or on a newly created log.
	ErrDecoderNotFound = errors.New("wal: nothing to read: a log is read once, after it was opened")

	// ErrNotWritable is returned when a log is written to before ReadAll has succeeded, or when it
	// was opened with [OpenForRead].
	ErrNotWritable = errors.New("wal: not open for writing: ReadAll must have returned first")
)

// A DamageError describes the place at which a log stops being readable. Use errors.Is(err, ErrTorn)
// to find out whether [Repair] can fix the damage.
type DamageError struct {
	File   string // path of the segment
	Offset int64  // byte offset of the unreadable frame
	InTail bool   // whether the frame is in the last segment, after its head, which is all that a crash can damage
	Torn   bool   // whether the damage looks like an interrupted write
	Reason error  // what is wrong with the frame
}

// Error returns a message with the file and the offset. Unless the record is torn, the message also
// warns that entries may have been lost.
func (e *DamageError) Error() string {
	if e.Torn {
		return fmt.Sprintf("%v: %s, byte %d: %v", ErrTorn, e.File, e.Offset, e.Reason)
	}
	return fmt.Sprintf("wal: %s is damaged at byte %d: %v; entries that were acknowledged may be gone",
		e.File, e.Offset, e.Reason)
}

// Is reports whether target is [ErrTorn] and the damage looks like an interrupted write.
func (e *DamageError) Is(target error) bool { return target == ErrTorn && e.Torn }

// Unwrap returns e.Reason, the underlying error.
func (e *DamageError) Unwrap() error { return e.Reason }

// recordError adds the file and offset to err, which concerns a record that passed its checksum. If no
// correct writer could have produced the record, the result is a *DamageError.
func recordError(err error, file string, offset int64) error {
	for _, impossible := range []error{ErrMetadataConflict, ErrSliceOutOfRange, ErrWrongType} {
		if errors.Is(err, impossible) {
			return &DamageError{File: file, Offset: offset, Reason: err}
		}
	}
	return fmt.Errorf("%w (%s, byte %d)", err, file, offset)
}

// CheckComplete returns an error that wraps [ErrLostEntries] if entries are missing from the end of
// the log. ReadAll cannot detect this by itself, because a log that was truncated between two
// records looks perfectly valid.
//
// Pass the index of the last entry (or of the snapshot, if that is newer) as lastIndex, the
// HardState's Commit as commit, and the index of the last entry applied to the database as
// consistentIndex, or 0 if there is no database. An entry is always synced before commit or
// consistentIndex can reach it, so neither can exceed lastIndex unless synced entries were lost.
func CheckComplete(lastIndex, commit, consistentIndex uint64) error {
	if commit > lastIndex {
		return fmt.Errorf("%w: the log ends at index %d, HardState.Commit is %d",
			ErrLostEntries, lastIndex, commit)
	}
	if consistentIndex > lastIndex {
		return fmt.Errorf("%w: the log ends at index %d, the backend's consistent index is %d",
			ErrLostEntries, lastIndex, consistentIndex)
	}
	return nil
}
