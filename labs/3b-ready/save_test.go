package ready

import (
	"errors"
	"fmt"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/labs/internal/explain"

	"github.com/stretchr/testify/require"
)

// Task 3B.1: saving a Ready.

var errDisk = errors.New("the disk is full")

// recorder is a raft.Log that records its calls.
type recorder struct {
	*explain.Story
	storage *raft.MemoryStorage
	calls   []string
	failing int // the number of the call that fails, counting from 1, or 0 if none does
}

func newRecorder(t *testing.T, failing int) *recorder {
	return &recorder{Story: explain.Begin(t), storage: raft.NewMemoryStorage(), failing: failing}
}

func (r *recorder) SaveSnapshot(s pb.Snapshot) error {
	return r.record(fmt.Sprintf("SaveSnapshot(%d)", s.Metadata.Index))
}

func (r *recorder) Save(st pb.HardState, list []pb.Entry) error {
	return r.record(fmt.Sprintf("Save(Term %d Commit %d, %v)", st.Term, st.Commit, indexes(list)))
}

// record notes a call to the log, and checks that the in-memory storage has not been updated before it.
func (r *recorder) record(call string) error {
	what := lang.Text{EN: "last index of storage during %s", ZH: "執行%s時，storage的最後一個索引"}
	expect(r, ruleDiskFirst, explain.Sprintf(what, call), 0, r.lastIndex())

	r.calls = append(r.calls, call)
	if len(r.calls) == r.failing {
		r.Tell(lang.Text{EN: "%s fails", ZH: "%s失敗"}, call)
		return errDisk
	}
	return nil
}

// lastIndex returns the last index of the in-memory storage.
func (r *recorder) lastIndex() uint64 {
	last, err := r.storage.LastIndex()
	require.NoError(r.T, err)
	return last
}

// saveReady calls SaveReady with the recorder as the log.
func (r *recorder) saveReady(rd raft.Ready) error {
	r.Tell("%s", describe(rd))
	return raft.SaveReady(rd, r, r.storage)
}

// withSnapshot is a Ready that has a snapshot, entries and a HardState to save.
var withSnapshot = raft.Ready{
	Snapshot:  snapshot(5),
	Entries:   entries(6, 7),
	HardState: pb.HardState{Term: 2, Commit: 6},
}

// SaveReady saves a snapshot before the HardState and the entries, and also updates the in-memory storage. Each row
// gives a Ready, the expected calls to the log, and the storage's last index afterward.
//
// The fixture withSnapshot has a snapshot up to 5, the entries 6 and 7, and a HardState. With the argument 0, the
// recorder makes no call fail.
func TestAReadyIsSavedInOrder(t *testing.T) {
	for _, row := range []struct {
		rd    raft.Ready
		calls string
		last  uint64
	}{
		{raft.Ready{Entries: entries(1, 2)}, "[Save(Term 0 Commit 0, [1 2])]", 2},
		{raft.Ready{HardState: pb.HardState{Term: 2}}, "[Save(Term 2 Commit 0, [])]", 0},
		{withSnapshot, "[SaveSnapshot(5) Save(Term 2 Commit 6, [6 7])]", 7},
	} {
		r := newRecorder(t, 0)
		expect(r, ruleError, lang.Text{EN: "error", ZH: "傳回的錯誤"}, nil, r.saveReady(row.rd))
		expect(r, ruleOrder, lang.Text{EN: "calls to log", ZH: "對log的呼叫"}, row.calls, r.calls)
		expect(r, ruleDiskFirst, lang.Text{EN: "last index of storage", ZH: "storage的最後一個索引"}, row.last, r.lastIndex())
	}
}

// SaveReady returns the first error and writes nothing after it. The error comes from the log's first call, then
// from its second call, and finally from the in-memory storage.
func TestAnErrorEndsTheSave(t *testing.T) {
	for failing := 1; failing <= 2; failing++ {
		r := newRecorder(t, failing)
		expect(r, ruleError, lang.Text{EN: "the error is returned", ZH: "是否傳回了這個錯誤"},
			true, errors.Is(r.saveReady(withSnapshot), errDisk))
		expect(r, ruleError, lang.Text{EN: "number of calls to log", ZH: "呼叫log的次數"}, failing, len(r.calls))
		expect(r, ruleError, lang.Text{EN: "last index of storage", ZH: "storage的最後一個索引"}, 0, r.lastIndex())
	}

	r, newer := newRecorder(t, 0), raft.NewMemoryStorage()
	require.NoError(t, newer.ApplySnapshot(snapshot(9)))
	r.Tell(lang.Text{
		EN: "storage has a snapshot up to 9, and refuses one up to 5",
		ZH: "storage中的快照已經涵蓋到條目9，再存入只涵蓋到條目5的快照就會出錯",
	})
	err := raft.SaveReady(withSnapshot, r, newer)
	expect(r, ruleError, lang.Text{EN: "the error is returned", ZH: "是否傳回了這個錯誤"},
		true, errors.Is(err, raft.ErrSnapOutOfDate))
}
