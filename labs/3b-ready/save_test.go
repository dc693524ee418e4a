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

// newRecorder returns a recorder whose storage holds no entries, and a HardState with term 1.
func newRecorder(t *testing.T, failing int) *recorder {
	r := &recorder{Story: explain.Begin(t), storage: raft.NewMemoryStorage(), failing: failing}
	require.NoError(t, r.storage.SetHardState(pb.HardState{Term: 1}))
	return r
}

func (r *recorder) SaveSnapshot(s pb.Snapshot) error {
	return r.record(fmt.Sprintf("SaveSnapshot(%d)", s.Metadata.Index))
}

func (r *recorder) Save(st pb.HardState, list []pb.Entry) error {
	return r.record(fmt.Sprintf("Save(Term %d Vote %d Commit %d, %v)", st.Term, st.Vote, st.Commit, indexes(list)))
}

// record notes a call to the log, and checks that the in-memory storage has not been updated before it.
func (r *recorder) record(call string) error {
	what := lang.Text{EN: "storage during %s", ZH: "執行%s時，storage的內容"}
	expect(r, ruleDiskFirst, explain.Sprintf(what, call), untouched, r.inStorage())

	r.calls = append(r.calls, call)
	if len(r.calls) == r.failing {
		r.Tell(lang.Text{EN: "%s fails", ZH: "%s失敗"}, call)
		return errDisk
	}
	return nil
}

// untouched is what inStorage returns as long as nothing has been saved in the storage.
const untouched = "Term 1 Vote 0 Commit 0, LastIndex 0"

// inStorage describes the contents of the in-memory storage.
func (r *recorder) inStorage() string {
	st, _, err := r.storage.InitialState()
	require.NoError(r.T, err)
	last, err := r.storage.LastIndex()
	require.NoError(r.T, err)
	return fmt.Sprintf("Term %d Vote %d Commit %d, LastIndex %d", st.Term, st.Vote, st.Commit, last)
}

// saveReady calls SaveReady with the recorder as the log.
func (r *recorder) saveReady(rd raft.Ready) error {
	r.Tell("%s", describe(rd))
	return raft.SaveReady(rd, r, r.storage)
}

// withSnapshot is a Ready that has a snapshot, entries and a HardState to save.
var withSnapshot = raft.Ready{
	Snapshot:         snapshot(5),
	Entries:          entries(6, 7),
	CommittedEntries: entries(6, 6),
	HardState:        pb.HardState{Term: 2, Vote: 3, Commit: 6},
}

// Each row of saves gives a Ready, the expected calls to the log, and the contents of the storage afterward.
var saves = []struct {
	rd      raft.Ready
	calls   []string
	storage string
}{
	{
		raft.Ready{Entries: entries(1, 2)},
		[]string{"Save(Term 0 Vote 0 Commit 0, [1 2])"}, "Term 1 Vote 0 Commit 0, LastIndex 2",
	},
	{
		raft.Ready{HardState: pb.HardState{Term: 2, Vote: 3}},
		[]string{"Save(Term 2 Vote 3 Commit 0, [])"}, "Term 2 Vote 3 Commit 0, LastIndex 0",
	},
	{
		withSnapshot,
		[]string{"SaveSnapshot(5)", "Save(Term 2 Vote 3 Commit 6, [6 7])"}, "Term 2 Vote 3 Commit 6, LastIndex 7",
	},
	{
		raft.Ready{Snapshot: snapshot(5), HardState: pb.HardState{Term: 1, Commit: 5}},
		[]string{"SaveSnapshot(5)", "Save(Term 1 Vote 0 Commit 5, [])"}, "Term 1 Vote 0 Commit 5, LastIndex 5",
	},
}

// SaveReady saves a snapshot before the HardState and the entries, and also updates the in-memory storage. See saves
// for the Readies. With the argument 0, the recorder makes no call fail.
func TestAReadyIsSavedInOrder(t *testing.T) {
	for _, row := range saves {
		r := newRecorder(t, 0)
		expect(r, ruleError, lang.Text{EN: "error", ZH: "傳回的錯誤"}, nil, r.saveReady(row.rd))
		expect(r, ruleOrder, lang.Text{EN: "calls to log", ZH: "對log的呼叫"}, row.calls, r.calls)
		expect(r, ruleDiskFirst, "storage", row.storage, r.inStorage())
	}
}

// SaveReady returns the first error and writes nothing after it. The error comes from each call to the log in turn,
// and finally from the in-memory storage.
func TestAnErrorEndsTheSave(t *testing.T) {
	for _, row := range saves {
		for failing := 1; failing <= len(row.calls); failing++ {
			r := newRecorder(t, failing)
			r.expectError(errDisk, r.saveReady(row.rd))
			expect(r, ruleError, lang.Text{EN: "number of calls to log", ZH: "呼叫log的次數"}, failing, len(r.calls))
			expect(r, ruleError, "storage", untouched, r.inStorage())
		}
	}

	r, newer := newRecorder(t, 0), raft.NewMemoryStorage()
	require.NoError(t, newer.ApplySnapshot(snapshot(9)))
	r.Tell(lang.Text{
		EN: "storage has a snapshot up to 9, and refuses one up to 5",
		ZH: "storage中的快照已經涵蓋到條目9，再存入只涵蓋到條目5的快照就會出錯",
	})
	r.expectError(raft.ErrSnapOutOfDate, raft.SaveReady(withSnapshot, r, newer))
}

// expectError checks that got is want, or wraps it.
func (r *recorder) expectError(want, got error) {
	if !errors.Is(got, want) {
		label := lang.Text{EN: "returned error (only %w may wrap it)", ZH: "傳回的錯誤（如果要包裝，只能用%w）"}
		expect(r, ruleError, label, fmt.Sprintf("errors.Is(err, %q)", want), got)
	}
}
