package appendlog

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/fileutil"
	"insideetcd/ch05-wal-snap/sim/simdisk"
	"insideetcd/ch05-wal-snap/snap"
	"insideetcd/ch05-wal-snap/wal"
	"insideetcd/ch05-wal-snap/wal/walpb"
	"insideetcd/labs/internal/explain"
)

const (
	walDir, snapDir = "/member/wal", "/member/snap"
	neverFull       = 1 << 16 // a segment size, in bytes, that the tests do not reach
)

var (
	expect    = explain.Expect
	unchanged pb.HardState
	errDisk   = errors.New("the disk fails")
)

// These labels say which value a failed call to expect was checking.
var (
	labelCalls     = lang.Text{EN: "calls", ZH: "磁碟操作"}
	labelLoaded    = lang.Text{EN: "loaded", ZH: "載入的快照"}
	labelValid     = lang.Text{EN: "valid", ZH: "有效的快照"}
	labelError     = lang.Text{EN: "error of Save", ZH: "Save傳回的錯誤"}
	labelDiskError = lang.Text{EN: "Save returns the disk's error", ZH: "Save是否傳回了磁碟的錯誤"}
)

// member has a log and snapshot files on its own simulated disk.
type member struct {
	*explain.Story
	disk   *simdisk.Disk
	cfg    wal.Config
	w      *wal.WAL
	snaps  *snap.Snapshotter
	calls  []string // the disk operations since the last Save began
	failIn int      // if n > 0, the nth disk operation from now fails

	closeErr error // what closing one of the log's files returns
}

// closingDisk is the member's disk as the log sees it. It lets a test make Close fail, which simdisk never does.
type closingDisk struct {
	*simdisk.Disk
	closeErr *error
}

func (d closingDisk) TryLockFile(path string, flag int, perm os.FileMode) (fileutil.File, error) {
	f, err := d.Disk.TryLockFile(path, flag, perm)
	if err != nil {
		return nil, err
	}
	return closingFile{f, d.closeErr}, nil
}

type closingFile struct {
	fileutil.File
	closeErr *error
}

func (f closingFile) Close() error { return errors.Join(f.File.Close(), *f.closeErr) }

// begin creates a log. Its first records are a checksum, the metadata and snapshot 0/t0.
func begin(t testing.TB, segmentBytes int64) *member {
	t.Helper()
	return beginOn(t, simdisk.New(1), segmentBytes)
}

// beginOn is like begin, but uses the given disk.
func beginOn(t testing.TB, disk *simdisk.Disk, segmentBytes int64) *member {
	t.Helper()
	quiet := slog.New(slog.DiscardHandler)
	m := &member{Story: explain.Begin(t), disk: disk, snaps: snap.NewOn(disk, quiet, snapDir)}
	m.cfg = wal.Config{Logger: quiet, FS: closingDisk{disk, &m.closeErr}, SegmentBytes: segmentBytes}
	m.Tell(lang.Text{EN: "a new log; a segment is full at %d bytes", ZH: "創建一份日誌，每個日誌檔案到%d位元組就算寫滿"}, segmentBytes)

	m.must(fileutil.MakeDirAllIn(disk, snapDir))
	var err error
	m.w, err = m.cfg.Create(walDir, []byte("me"))
	m.must(err)
	m.must(m.w.Prepare())

	disk.SetBefore(func(c simdisk.Call) error {
		call := fmt.Sprintf("%s %s", c.Op, shortName(c.Path))
		m.calls = append(m.calls, call)
		m.failIn--
		if m.failIn == 0 {
			m.Tell(lang.Text{EN: "the disk fails at: %s", ZH: "這次磁碟操作失敗了：%s"}, call)
			return errDisk
		}
		return nil
	})
	return m
}

// must fails the test if err is not nil.
func (m *member) must(err error) {
	m.T.Helper()
	if err != nil {
		m.T.Fatal(err)
	}
}

var leadingZeros = regexp.MustCompile(`\b0+\B`)

// shortName returns a file's name without its directory and leading zeros, such as "1-4.wal".
func shortName(path string) string { return leadingZeros.ReplaceAllString(filepath.Base(path), "") }

// state returns a HardState.
func state(term, vote, commit uint64) pb.HardState {
	return pb.HardState{Term: term, Vote: vote, Commit: commit}
}

// at returns the record of a snapshot. Note that the term comes before the index.
func at(term, index uint64) walpb.Snapshot { return walpb.Snapshot{Term: term, Index: index} }

// entries returns entries from the given term with the indexes first to last.
func entries(term, first, last uint64) (list []pb.Entry) {
	for i := first; i <= last; i++ {
		list = append(list, pb.Entry{Term: term, Index: i})
	}
	return list
}

// show describes entries, states and snapshots.
func show[V any](list ...V) string {
	var all []string
	for _, v := range list {
		switch v := any(v).(type) {
		case pb.Entry:
			all = append(all, fmt.Sprintf("entry %d/t%d", v.Index, v.Term))
		case pb.HardState:
			all = append(all, fmt.Sprintf("term %d vote %d commit %d", v.Term, v.Vote, v.Commit))
		case walpb.Snapshot:
			all = append(all, fmt.Sprintf("snapshot %d/t%d", v.Index, v.Term))
		default:
			all = append(all, fmt.Sprint(v))
		}
	}
	return "[" + strings.Join(all, ", ") + "]"
}

// trySave calls Save and returns its error. Afterward, m.calls lists the disk operations that Save made.
func (m *member) trySave(st pb.HardState, list ...pb.Entry) error {
	m.T.Helper()
	description := show(list...)
	if len(list) > 3 {
		description = show[any](list[0], "…", list[len(list)-1])
	} else if len(list) == 1 && list[0].Data != nil {
		description = explain.Sprintf(lang.Text{
			EN: "%s with %d bytes of data",
			ZH: "%s，帶有%d位元組的資料",
		}, description, len(list[0].Data))
	}
	m.Tell("Save %s %s", show(st), description)
	m.calls = nil
	return m.w.Save(st, list)
}

// save calls Save and expects it to succeed. It returns the disk operations that Save made, such as
// "[write 0-0.wal, datasync 0-0.wal]".
func (m *member) save(st pb.HardState, list ...pb.Entry) string {
	m.T.Helper()
	expect(m, ruleSucceeds, labelError, nil, m.trySave(st, list...))
	return show(m.calls...)
}

// saveFile writes a snapshot's file.
func (m *member) saveFile(s walpb.Snapshot) error {
	m.T.Helper()
	m.Tell(lang.Text{EN: "SaveSnap writes the file of %s", ZH: "SaveSnap寫入快照檔案%s"}, show(s))
	metadata := pb.SnapshotMetadata{Term: s.Term, Index: s.Index}
	return m.snaps.SaveSnap(pb.Snapshot{Data: []byte("keys"), Metadata: metadata})
}

// saveRecord writes a snapshot's record to the log.
func (m *member) saveRecord(s walpb.Snapshot) error {
	m.T.Helper()
	m.Tell(lang.Text{EN: "SaveSnapshot writes and syncs the record of %s", ZH: "SaveSnapshot寫入快照記錄%s並落盤"}, show(s))
	return m.w.SaveSnapshot(s)
}

// load returns the snapshot that LoadNewestAvailable chooses, or its error.
func (m *member) load(named ...walpb.Snapshot) any {
	m.T.Helper()
	m.Tell("LoadNewestAvailable %s", show(named...))
	s, err := m.snaps.LoadNewestAvailable(named)
	if err != nil || s == nil {
		return err
	}
	return show(at(s.Metadata.Term, s.Metadata.Index))
}

// valid returns the result of ValidSnapshotEntries, or its error.
func (m *member) valid() any {
	list, err := m.cfg.ValidSnapshotEntries(walDir)
	if err != nil {
		return err
	}
	return show(list...)
}

// records describes the entries and HardStates in a segment. It also returns the offset at which the segment's
// last record ends.
func (m *member) records(segment string) (text string, end int64) {
	m.T.Helper()
	var all []any
	err := m.cfg.Scan(walDir, func(l wal.Location, rec walpb.Record) (err error) {
		if shortName(l.File) != segment {
			return nil
		}
		end = l.Offset + l.Bytes
		switch rec.Type {
		case wal.EntryType:
			var e pb.Entry
			err = e.Unmarshal(rec.Data)
			all = append(all, e)
		case wal.StateType:
			var st pb.HardState
			err = st.Unmarshal(rec.Data)
			all = append(all, st)
		}
		return err
	})
	expect(m, ruleHead, lang.Text{EN: "error when the log is read", ZH: "讀取日誌時的錯誤"}, nil, err)
	return show(all...), end
}

// expectRecords checks the entries and HardStates in a segment.
func (m *member) expectRecords(rule, segment, want string) {
	m.T.Helper()
	got, end := m.records(segment)
	if end == 0 && got != want {
		got = explain.Sprintf(lang.Text{
			EN: "this segment is missing or empty; the log's segments are %v",
			ZH: "這個檔案不存在或者是空的，現有的日誌檔案是%v",
		}, m.segments())
	}
	expect(m, rule, explain.Sprintf(lang.Text{EN: "entries and states in %s", ZH: "%s中的條目和HardState"}, segment),
		want, got)
}

// segments returns the short names of the log's segments.
func (m *member) segments() (names []string) {
	files, err := m.disk.ReadDir(walDir)
	m.must(err)
	for _, f := range files {
		if strings.HasSuffix(f.Name(), ".wal") {
			names = append(names, shortName(f.Name()))
		}
	}
	return names
}
