package simcluster

import (
	"encoding/binary"
	"fmt"
	"io"

	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/wal"
	"insideetcd/ch05-wal-snap/wal/walpb"
)

// A position identifies an entry in the logs of all members.
type position struct{ term, index uint64 }

// A syncedLog is the part of a member's write-ahead log that would survive a power cut. It is built from the
// bytes on the simulated disk, so it does not depend on what the server believes that it has saved. It is
// guarded by Cluster.mu.
type syncedLog struct {
	state    raftpb.HardState
	snapshot uint64 // the index of the newest snapshot
	last     uint64 // the index of the last entry

	terms   map[uint64]uint64             // the term of each entry, keyed by its index
	everHad map[position]raftpb.EntryType // also has the entries that were overwritten later
}

func newSyncedLog() *syncedLog {
	return &syncedLog{terms: map[uint64]uint64{}, everHad: map[position]raftpb.EntryType{}}
}

// has reports whether the log has an entry, or a committed snapshot that covers it. The term 0 matches any entry
// at that index.
func (l *syncedLog) has(e position) bool {
	if e.index <= min(l.snapshot, l.state.Commit) {
		return true
	}
	return e.index <= l.last && (e.term == 0 || e.term == l.terms[e.index])
}

// read adds the records of a segment that has just been synced, beginning at offset. It returns the offset at
// which the records end. Package wal describes the format.
func (l *syncedLog) read(segment io.ReaderAt, offset int64) (end int64, err error) {
	const headerBytes, lengthMask = 8, 1<<56 - 1
	for {
		var header [headerBytes]byte
		_, _ = segment.ReadAt(header[:], offset) // at the end of the file, the header stays zero
		length := int64(binary.LittleEndian.Uint64(header[:]) & lengthMask)
		if length == 0 {
			return offset, nil
		}

		encoded := make([]byte, length)
		if _, err := segment.ReadAt(encoded, offset+headerBytes); err != nil {
			return offset, err
		}
		if err := l.add(encoded); err != nil {
			return offset, err
		}
		padded := (length + 7) / 8 * 8
		offset += headerBytes + padded
	}
}

func (l *syncedLog) add(encoded []byte) error {
	var record walpb.Record
	err := record.Unmarshal(encoded)
	if err != nil {
		return err
	}

	switch record.Type {
	case wal.StateType:
		err = l.state.Unmarshal(record.Data)
		if l.state.Commit > max(l.last, l.snapshot) { // a power cut could end the log right here
			return fmt.Errorf("the commit index %d was written before the entries or the snapshot", l.state.Commit)
		}
	case wal.SnapshotType:
		var s walpb.Snapshot
		err = s.Unmarshal(record.Data)
		l.snapshot = max(l.snapshot, s.Index)
	case wal.EntryType:
		var e raftpb.Entry
		err = e.UnmarshalAliased(record.Data)
		l.last, l.terms[e.Index] = e.Index, e.Term
		l.everHad[position{e.Term, e.Index}] = e.Type
	}
	return err
}
