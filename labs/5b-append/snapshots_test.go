package appendlog

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/snap"
	"insideetcd/ch05-wal-snap/wal"
	"insideetcd/ch05-wal-snap/wal/walpb"
	"insideetcd/labs/internal/explain"
)

// A snapshot file is loaded only if both its term and its index are in the list that is passed to load. A snapshot
// is written as at(term, index).
func TestTheNewestListedSnapshotIsLoaded(t *testing.T) {
	m := begin(t, neverFull)
	m.must(errors.Join(m.saveFile(at(1, 3)), m.saveFile(at(2, 6)), m.saveFile(at(2, 9))))
	expect(m, ruleNamed, labelLoaded, "[snapshot 6/t2]", m.load(at(1, 3), at(2, 6)))
	expect(m, ruleNamed, labelLoaded, "[snapshot 9/t2]",
		m.load(at(1, 3), at(2, 12), at(2, 9), at(2, 6), at(3, 9), at(0, 0)))
	expect(m, ruleNamed, labelLoaded, "[snapshot 3/t1]", m.load(at(1, 3), at(2, 7), at(3, 9)))
	expect(m, ruleNamed, labelLoaded, snap.ErrNoSnapshot, m.load(at(0, 0), at(1, 6)))
	expect(m, ruleNamed, labelLoaded, snap.ErrNoSnapshot, m.load())
}

func TestADamagedFileIsSkipped(t *testing.T) {
	m := begin(t, neverFull)
	m.must(m.saveFile(at(1, 3)))
	m.Tell(lang.Text{EN: "the files of snapshots 6/t2 and 9/t2 are damaged", ZH: "快照6/t2和9/t2的檔案損壞了"})
	m.writeFile(snapDir+"/"+snap.FileName(2, 6), []byte("damaged"))
	m.writeFile(snapDir+"/"+snap.FileName(2, 9), nil)
	expect(m, ruleNamed, labelLoaded, "[snapshot 3/t1]", m.load(at(1, 3), at(2, 6), at(2, 9)))
}

// The log grows by one segment at a time. A snapshot becomes valid once the last HardState commits its index,
// which never happens for the snapshots at indexes 8 and 9. The snapshot's term does not matter, and the result is in
// the order of the records.
//
// The arguments of segment are the index in the segment's name, and then its records: at(term, index) is a snapshot,
// and state(term, vote, commit) is a HardState.
func TestOnlyCommittedSnapshotsAreValid(t *testing.T) {
	l := byHand(t)
	l.segment(0, at(0, 0), at(1, 5))
	expect(l, ruleValid, labelValid, show(at(0, 0)), l.valid())
	l.segment(6, state(1, 1, 5))
	expect(l, ruleValid, labelValid, show(at(0, 0), at(1, 5)), l.valid())
	l.segment(6, pb.Entry{Term: 1, Index: 6}, state(1, 1, 6), at(2, 8), at(2, 9), at(2, 7), at(1, 6))
	expect(l, ruleValid, labelValid, show(at(0, 0), at(1, 5), at(1, 6)), l.valid())
	l.segment(10, state(1, 1, 9), state(1, 1, 7))
	expect(l, ruleValid, labelValid, show(at(0, 0), at(1, 5), at(2, 7), at(1, 6)), l.valid())

	// The oldest segments have been purged, so this log does not begin with the empty snapshot.
	l = byHand(t)
	l.segment(4, at(1, 5))
	expect(l, ruleValid, labelValid, "[]", l.valid())
}

// The snapshots at indexes 3 and 4 are committed, but their records are in the first segment. Reading from either
// index begins with the second segment, and so would never find the record. The other snapshots are not affected.
//
// The arguments of segment are the index in the segment's name, and then its records: at(term, index) is a snapshot,
// and state(term, vote, commit) is a HardState.
func TestASnapshotInASkippedSegmentIsNotValid(t *testing.T) {
	l := byHand(t)
	l.segment(0, at(0, 0), at(1, 2), at(1, 3), at(1, 4))
	l.segment(3, at(1, 5), state(1, 1, 5))
	expect(l, ruleSkipped, labelValid, show(at(0, 0), at(1, 2), at(1, 5)), l.valid())
}

// A torn record ends the log. Here it is the HardState that commits the snapshot at index 9, so only the earlier
// snapshot is valid. Any other damage is an error, and so is a snapshot or a HardState that cannot be decoded.
// Entries are not decoded at all.
//
// The arguments of segment are the index in the segment's name, and then its records: at(term, index) is a snapshot,
// and state(term, vote, commit) is a HardState.
func TestOnlyATornRecordIsTolerated(t *testing.T) {
	l := byHand(t)
	path, content := l.segment(0, at(1, 5), undecodable(wal.EntryType), state(1, 1, 5), at(1, 9), state(1, 1, 9))
	l.Tell(lang.Text{EN: "the last record is torn", ZH: "最後一筆記錄只寫了一部分"})
	l.writeFile(path, content[:len(content)-10])
	expect(l, ruleTorn, labelValid, show(at(1, 5)), l.valid())

	l.Tell(lang.Text{
		EN: "instead, the last record is complete, but has a flipped bit",
		ZH: "換一種情況：最後一筆記錄寫完了，但是翻轉了一個位元",
	})
	content[len(content)-1] ^= 1
	l.writeFile(path, content)
	l.expectError()

	l.Tell(lang.Text{EN: "instead, the segment is missing", ZH: "再換一種情況：日誌檔案不存在"})
	l.must(l.disk.Remove(path))
	l.expectError()

	for _, kind := range []int64{wal.SnapshotType, wal.StateType} {
		l = byHand(t)
		l.segment(0, at(0, 0), undecodable(kind), state(1, 1, 0))
		l.expectError()
	}
}

// expectError checks that ValidSnapshotEntries returns an error.
func (l *handmade) expectError() {
	l.T.Helper()
	_, failed := l.valid().(error)
	expect(l, ruleTorn, lang.Text{EN: "an error is returned", ZH: "是否傳回了錯誤"}, true, failed)
}

// handmade is a log whose segments the test encodes itself, so that it does not depend on the task that
// implements Save.
type handmade struct {
	*member
	seq int
	crc uint32
}

// byHand returns a handmade log. Its first call to segment overwrites the segment that begin created.
func byHand(t *testing.T) *handmade { return &handmade{member: begin(t, neverFull)} }

// message is anything that can be encoded as the data of a record.
type message interface{ AppendTo([]byte) []byte }

// undecodable is a record whose checksum is correct but whose data cannot be decoded. Its value is the record's type.
type undecodable int64

func (undecodable) AppendTo(b []byte) []byte { return append(b, 0xff) }
func (u undecodable) String() string {
	return explain.Sprintf(lang.Text{EN: "undecodable %s", ZH: "無法解碼的%s記錄"}, wal.TypeName(int64(u)))
}

// segment writes the next segment, with the given index in its name and one record for each message.
func (l *handmade) segment(index uint64, messages ...message) (path string, content []byte) {
	path = fmt.Sprintf("%s/%016x-%016x.wal", walDir, l.seq, index)
	l.seq++
	l.Tell(lang.Text{EN: "%s has %s", ZH: "%s中有%s"}, shortName(path), show(messages...))

	content = append(l.frame(wal.CrcType, nil), l.frame(wal.MetadataType, []byte("me"))...)
	for _, m := range messages {
		kind := wal.EntryType
		switch m := m.(type) {
		case pb.HardState:
			kind = wal.StateType
		case walpb.Snapshot:
			kind = wal.SnapshotType
		case undecodable:
			kind = int64(m)
		}
		content = append(content, l.frame(kind, m.AppendTo(nil))...)
	}

	l.writeFile(path, content)
	return path, content
}

// frame returns a record with its length field and its padding; see ch05-wal-snap/wal/record.go.
func (l *handmade) frame(kind int64, data []byte) []byte {
	l.crc = crc32.Update(l.crc, crc32.MakeTable(crc32.Castagnoli), data)
	rec := walpb.Record{Type: kind, Crc: l.crc, Data: data}
	length, padding := uint64(rec.Size()), -rec.Size()&7
	if padding > 0 {
		length |= uint64(0x80|padding) << 56
	}
	framed := binary.LittleEndian.AppendUint64(nil, length)
	framed = rec.AppendTo(framed)
	return append(framed, make([]byte, padding)...)
}

// writeFile creates or replaces a file on the member's disk.
func (m *member) writeFile(path string, content []byte) {
	f, err := m.disk.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o600)
	m.must(err)
	_, err = f.WriteAt(content, 0)
	m.must(errors.Join(err, f.Close()))
}
