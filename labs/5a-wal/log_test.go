package tornlog

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/fileutil"
	"insideetcd/ch05-wal-snap/sim/simdisk"
	"insideetcd/ch05-wal-snap/wal"
	"insideetcd/ch05-wal-snap/wal/walpb"
	"insideetcd/labs/internal/explain"

	"github.com/stretchr/testify/require"
)

const (
	dir     = "/member/wal"
	segment = dir + "/0000000000000000-0000000000000000.wal"
)

// testLog is the log under test, on its own simulated disk.
type testLog struct {
	*explain.Story // the steps of the test so far
	disk           *simdisk.Disk
	cfg            wal.Config
	w              *wal.WAL
}

// onDisk returns a testLog for the given disk. It does not create any files.
func onDisk(t testing.TB, disk *simdisk.Disk, segmentBytes int64) *testLog {
	cfg := wal.Config{Logger: slog.New(slog.DiscardHandler), FS: disk, SegmentBytes: segmentBytes}
	return &testLog{Story: explain.Begin(t), disk: disk, cfg: cfg}
}

// begin creates a log whose segments are full at segmentBytes.
func begin(t testing.TB, segmentBytes int64) *testLog {
	t.Helper()
	b := onDisk(t, simdisk.New(1), segmentBytes)
	b.create()
	return b
}

// create creates the log's directory and first segment, and opens the log for writing.
func (b *testLog) create() {
	b.T.Helper()
	require.NoError(b.T, b.disk.MkdirAll("/member"))
	require.NoError(b.T, b.disk.SyncDir("/"))
	var err error
	b.w, err = b.cfg.Create(dir, []byte("me"))
	require.NoError(b.T, err)
	b.T.Cleanup(func() { b.w.Close() })
}

// entries returns one entry for each of the given terms, with consecutive indexes that start at first.
// Their data contains no zero bytes.
func entries(first uint64, terms ...uint64) (list []pb.Entry) {
	for i, term := range terms {
		index := first + uint64(i)
		data := fmt.Appendf(nil, "entry %d of term %d", index, term)
		list = append(list, pb.Entry{Index: index, Term: term, Data: data})
	}
	return list
}

// large returns an entry with the given number of bytes of data.
func large(index, term uint64, bytes int) pb.Entry {
	return pb.Entry{Index: index, Term: term, Data: []byte(strings.Repeat("x", bytes))}
}

// show formats entries as index and term, such as "[7/t3 8/t3]".
func show(list []pb.Entry) string {
	var b strings.Builder
	for _, e := range list {
		fmt.Fprintf(&b, "%d/t%d ", e.Index, e.Term)
	}
	return "[" + strings.TrimSpace(b.String()) + "]"
}

// showState describes a HardState in the user's language.
func showState(st pb.HardState) string {
	return explain.Sprintf(lang.Text{
		EN: "term %d vote %d commit %d",
		ZH: "任期%d、投給%d、提交索引%d",
	}, st.Term, st.Vote, st.Commit)
}

// showRepair describes what Repair did in the user's language.
func showRepair(r wal.RepairReport) string {
	if !r.Repaired {
		return explain.Phrase(lang.Text{EN: "Repair cuts nothing off", ZH: "Repair沒有截掉任何內容"})
	}
	return explain.Sprintf(lang.Text{EN: "Repair cuts the log off at byte %d", ZH: "Repair在位置%d截斷了日誌"}, r.Offset)
}

// save saves the entries, followed by a HardState with the given commit index and the last entry's term.
func (b *testLog) save(commit uint64, list ...pb.Entry) {
	b.T.Helper()
	st := pb.HardState{Term: list[len(list)-1].Term, Vote: 1, Commit: commit}
	b.Tell(lang.Text{EN: "Save %s, %s", ZH: "Save %s，%s"}, show(list), showState(st))
	require.NoError(b.T, b.w.Save(st, list))
}

// close closes the log for writing, and returns b.
func (b *testLog) close() *testLog {
	b.T.Helper()
	require.NoError(b.T, b.w.Close())
	return b
}

// read reads the log, starting at the given snapshot.
func (b *testLog) read(from walpb.Snapshot) (pb.HardState, []pb.Entry, error) {
	b.T.Helper()
	b.Tell(lang.Text{EN: "read from the snapshot at %d/t%d on", ZH: "從快照%d/t%d開始讀日誌"}, from.Index, from.Term)
	r, err := b.cfg.OpenForRead(dir, from)
	require.NoError(b.T, err)
	defer r.Close()
	_, st, list, err := r.ReadAll()
	return st, list, err
}

// record is a log record together with its location.
type record struct {
	wal.Location
	rec walpb.Record
}

// end returns the offset just past the record in file, not counting any padding.
func (r record) end(file []byte) int64 {
	// The record begins with an eight-byte field whose low 56 bits are its length.
	length := binary.LittleEndian.Uint64(file[r.Offset:]) & (1<<56 - 1)
	return r.Offset + 8 + int64(length)
}

func (r record) String() string {
	switch r.rec.Type {
	case wal.EntryType:
		var e pb.Entry
		if e.Unmarshal(r.rec.Data) == nil {
			return explain.Sprintf(lang.Text{EN: "entry %d/t%d", ZH: "條目%d/t%d"}, e.Index, e.Term)
		}
	case wal.StateType:
		var st pb.HardState
		if st.Unmarshal(r.rec.Data) == nil {
			return explain.Sprintf(lang.Text{EN: "state %s", ZH: "HardState：%s"}, showState(st))
		}
	}
	return wal.TypeName(r.rec.Type)
}

// records returns all records in the log.
func (b *testLog) records() (all []record) {
	b.T.Helper()
	require.NoError(b.T, b.cfg.Scan(dir, func(l wal.Location, rec walpb.Record) error {
		rec.Data = append([]byte(nil), rec.Data...)
		all = append(all, record{l, rec})
		return nil
	}))
	return all
}

// file returns the contents of the log's only segment, including up to 2,048 of the zeros after the last record.
func (b *testLog) file() []byte {
	b.T.Helper()
	content, err := fileutil.ReadFile(b.disk, segment)
	require.NoError(b.T, err)
	all := b.records()
	last := all[len(all)-1]
	return content[:min(int64(len(content)), last.Offset+last.Bytes+2048)]
}

// put returns a new log whose only segment has the given content. The format and its arguments describe the
// content in the new log's story.
func (b *testLog) put(content []byte, format explain.Words, args ...any) *testLog {
	b.T.Helper()
	other := onDisk(b.T, simdisk.New(1), b.cfg.SegmentBytes)
	other.Story = b.Branch()
	other.Tell(format, args...)
	require.NoError(b.T, other.disk.MkdirAll(dir))

	f, err := other.disk.OpenFile(segment, os.O_RDWR|os.O_CREATE, 0o600)
	require.NoError(b.T, err)
	_, err = f.WriteAt(content, 0)
	require.NoError(b.T, err)
	require.NoError(b.T, f.Close())
	return other
}

// expect fails the test with an explanation unless want and got print the same.
var expect = explain.Expect

// expectEntries reads the log from the given snapshot and checks the entries that follow it.
func (b *testLog) expectEntries(rule string, from walpb.Snapshot, want []pb.Entry) {
	b.T.Helper()
	_, got, err := b.read(from)
	expect(b, rule, lang.Text{EN: "error", ZH: "讀日誌時的錯誤"}, nil, err)
	expect(b, rule, lang.Text{EN: "entries", ZH: "讀到的條目"}, show(want), show(got))
	b.expectData(rule, want, got)
}

// expectData checks that the entries of two equally long lists have the same type and data.
func (b *testLog) expectData(rule string, want, got []pb.Entry) {
	b.T.Helper()
	for i := range got {
		what := explain.Sprintf(lang.Text{EN: "data of entry %s", ZH: "條目%s的資料"}, show(got[i:i+1]))
		expect(b, rule, what, fmt.Sprintf("%q", want[i].Data), fmt.Sprintf("%q", got[i].Data))
		what = explain.Sprintf(lang.Text{EN: "Type of entry %s", ZH: "條目%s的Type"}, show(got[i:i+1]))
		expect(b, rule, what, want[i].Type, got[i].Type)
	}
}

// expectRepair checks that Repair truncates the log at offset at, and that all records before it can then be read.
func (b *testLog) expectRepair(rule string, at int64) {
	b.T.Helper()
	report, err := b.cfg.Repair(dir)
	expect(b, rule, lang.Text{EN: "error of Repair", ZH: "Repair傳回的錯誤"}, nil, err)
	expect(b, rule, lang.Text{EN: "cut off", ZH: "是否截斷了日誌"}, true, report.Repaired)
	expect(b, rule, lang.Text{EN: "cut off at byte", ZH: "截斷的位置"}, at, report.Offset)

	all := b.records()
	last := all[len(all)-1]
	expect(b, rule, lang.Text{EN: "the log then ends at byte", ZH: "截斷後日誌末尾的位置"}, at, last.Offset+last.Bytes)
}

// expectRefusal checks that Repair reports a damaged record at offset at, and that the file still holds content.
func (b *testLog) expectRefusal(rule string, at int64, content []byte) {
	b.T.Helper()
	report, err := b.cfg.Repair(dir)
	var damage *wal.DamageError
	explain.That(b.T, errors.As(err, &damage), explain.Case{
		Given:    b.Given(),
		Expected: explain.Phrase(lang.Text{EN: "Repair refuses with a *DamageError", ZH: "Repair拒絕修復，傳回*DamageError"}),
		Got:      showRepair(report),
		Rule:     rule,
	})
	expect(b, rule, lang.Text{EN: "torn", ZH: "是否被當作不完整的記錄"}, false, damage.Torn)
	expect(b, rule, lang.Text{EN: "damaged at byte", ZH: "壞記錄的位置"}, at, damage.Offset)
	expect(b, rule, lang.Text{EN: "the file has changed", ZH: "檔案是否被修改"},
		false, !bytes.Equal(content, b.content(len(content))))
}

// content returns up to n bytes from the start of the segment.
func (b *testLog) content(n int) []byte {
	f, err := b.disk.OpenFile(segment, 0, 0)
	if err != nil {
		return nil
	}
	defer f.Close()
	got := make([]byte, n)
	n, _ = f.ReadAt(got, 0)
	return got[:n]
}

// zeroed returns a copy of content in which content[from:to] is zero.
func zeroed(content []byte, from, to int64) []byte {
	content = bytes.Clone(content)
	clear(content[from:to])
	return content
}

// flipped returns a copy of content in which one bit of the byte at offset at is inverted.
func flipped(content []byte, at int64, bit int) []byte {
	content = bytes.Clone(content)
	content[at] ^= 1 << bit
	return content
}

// smallLog writes a few small records followed by the entry last, which is the final record. It returns the
// closed log, the contents of its segment, and its records.
func smallLog(t testing.TB, last pb.Entry) (b *testLog, file []byte, records []record) {
	b = begin(t, 1<<16)
	b.save(0, entries(1, 1, 1)...)
	b.save(2, entries(3, 1)...)
	b.Tell(lang.Text{EN: "Save %s, of %d bytes", ZH: "Save %s，共%d個位元組"}, show([]pb.Entry{last}), last.Size())
	if err := b.w.Save(pb.HardState{}, []pb.Entry{last}); err != nil {
		t.Fatal(err)
	}
	b.close()
	return b, b.file(), b.records()
}
