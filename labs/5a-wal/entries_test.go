package tornlog

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/wal"
	"insideetcd/ch05-wal-snap/wal/walpb"
	"insideetcd/labs/internal/explain"

	"github.com/stretchr/testify/require"
)

// Task 5A.2: replaying entries.

// mixed returns entries of three kinds: a membership change, an entry without data, and a large entry.
func mixed(first, term uint64) []pb.Entry {
	return []pb.Entry{
		{Index: first, Term: term, Type: pb.EntryConfChange, Data: []byte("add a member")},
		{Index: first + 1, Term: term},
		large(first+2, term, 1200),
	}
}

// The entries of three Saves are read back as one list, whatever their kind. The first argument of save is the
// commit index. The arguments of entries are the first index, followed by the term of each entry.
func TestEntriesComeBackInOrder(t *testing.T) {
	b := begin(t, 1<<16)
	b.save(0, entries(1, 1)...)
	b.save(1, entries(2, 1, 1, 1)...)
	b.save(4, mixed(5, 2)...)
	b.close().expectEntries(ruleOrder, walpb.Snapshot{}, append(entries(1, 1, 1, 1, 1), mixed(5, 2)...))
}

// If an entry is saved at an index that the log already has, it replaces the old entry and all that follow it. Each
// case starts with five entries of term 1, and then saves each list in c.again. The arguments of entries() are the
// first index, followed by the term of each entry.
func TestALaterEntryReplacesTheOldOne(t *testing.T) {
	for _, c := range []struct {
		reason string
		again  [][]pb.Entry
		want   []pb.Entry
	}{
		{"the last entry", [][]pb.Entry{entries(5, 2)}, entries(1, 1, 1, 1, 1, 2)},
		{"the last three entries", [][]pb.Entry{entries(3, 2, 2, 2)}, entries(1, 1, 1, 2, 2, 2)},
		{"one entry and all that follow it", [][]pb.Entry{entries(3, 2)}, entries(1, 1, 1, 2)},
		{"all entries", [][]pb.Entry{entries(1, 3)}, entries(1, 3)},
		{"repeatedly", [][]pb.Entry{entries(4, 2, 2), entries(4, 3), entries(2, 4, 4)}, entries(1, 1, 4, 4)},
		{"and the log then continues", [][]pb.Entry{entries(2, 2), entries(3, 2, 2)}, entries(1, 1, 2, 2, 2)},
		{"by an entry of the same term", [][]pb.Entry{entries(3, 1)}, entries(1, 1, 1, 1)},
		{"by an entry of a lower term", [][]pb.Entry{entries(3, 3, 3), entries(3, 2)}, entries(1, 1, 1, 2)},
		{"by entries of other kinds", [][]pb.Entry{mixed(1, 2)}, mixed(1, 2)},
		{"by an entry without data", [][]pb.Entry{{{Index: 1, Term: 2}}}, []pb.Entry{{Index: 1, Term: 2}}},
	} {
		t.Run(c.reason, func(t *testing.T) {
			b := begin(t, 1<<16)
			b.save(2, entries(1, 1, 1, 1, 1, 1)...)
			for _, list := range c.again {
				b.save(1, list...)
			}
			b.close().expectEntries(ruleReplace, walpb.Snapshot{}, c.want)
		})
	}
}

// snapshotted returns a closed log that holds the entries 1 to 5, a snapshot at index 3, and then the given entries.
func snapshotted(t *testing.T, later ...pb.Entry) *testLog {
	b := begin(t, 1<<16)
	b.save(3, entries(1, 1, 1, 1, 1, 1)...)
	b.Tell("SaveSnapshot 3/t1")
	require.NoError(t, b.w.SaveSnapshot(walpb.Snapshot{Index: 3, Term: 1}))
	if len(later) > 0 {
		b.save(3, later...)
	}
	return b.close()
}

// Reading from a snapshot returns only the entries after it. The last case reads from the start of the log instead,
// and gets all of them.
//
// The helper snapshotted() writes the entries 1 to 5 of term 1, a snapshot at index 3, and then the entries that it
// is given. The arguments of entries() are the first index, followed by the term of each entry.
func TestOnlyEntriesAfterTheSnapshotAreReturned(t *testing.T) {
	at3 := walpb.Snapshot{Index: 3, Term: 1}
	snapshotted(t).expectEntries(ruleBehind, at3, entries(4, 1, 1))
	snapshotted(t, entries(6, 1)...).expectEntries(ruleBehind, at3, entries(4, 1, 1, 1))
	snapshotted(t, entries(4, 2)...).expectEntries(ruleBehind, at3, entries(4, 2))
	snapshotted(t, entries(5, 2)...).expectEntries(ruleBehind, at3, entries(4, 1, 2))
	snapshotted(t, entries(4, 2)...).expectEntries(ruleBehind, walpb.Snapshot{}, entries(1, 1, 1, 1, 2))
}

// A log whose entries skip an index cannot be read, and the error names the entries on both sides of the gap.
//
// The helper snapshotted() writes the entries 1 to 5 of term 1, a snapshot at index 3, and then the entries that it
// is given. The arguments of entries() are the first index, followed by the term of each entry.
func TestAGapIsRefused(t *testing.T) {
	// gap expects ReadAll to fail with the error "entry <index> follows entry <last>".
	gap := func(b *testLog, from walpb.Snapshot, index, last int) {
		t.Helper()
		_, got, err := b.read(from)
		expect(b, ruleGap, lang.Text{EN: "the error is ErrSliceOutOfRange", ZH: "錯誤是否為ErrSliceOutOfRange"},
			true, errors.Is(err, wal.ErrSliceOutOfRange))
		text := fmt.Sprintf("entry %d follows entry %d", index, last)
		explain.That(t, strings.Contains(err.Error(), text), explain.Case{
			Given:    b.Given(),
			Expected: explain.Sprintf(lang.Text{EN: "an error that says %q", ZH: "錯誤的內容包含%q"}, text),
			Got:      err.Error(),
			Rule:     ruleGap,
		})
		expect(b, ruleGap, lang.Text{EN: "entries", ZH: "讀到的條目"}, "[]", show(got))
	}

	b := begin(t, 1<<16)
	b.saveAfterGap(2, 1)
	gap(b.close(), walpb.Snapshot{}, 2, 0)

	b = begin(t, 1<<16)
	b.save(0, entries(1, 1, 1)...)
	b.saveAfterGap(4, 2)
	gap(b.close(), walpb.Snapshot{}, 4, 2)

	b = begin(t, 1<<16)
	b.save(3, entries(1, 1, 1, 1, 1, 1)...)
	b.Tell("SaveSnapshot 3/t1")
	require.NoError(t, b.w.SaveSnapshot(walpb.Snapshot{Index: 3, Term: 1}))
	b.saveAfterGap(7, 1)
	gap(b.close(), walpb.Snapshot{Index: 3, Term: 1}, 7, 5)

	// No entry has followed the snapshot yet, so the error names the snapshot's index.
	b = begin(t, 1<<16)
	b.Tell("SaveSnapshot 3/t1")
	require.NoError(t, b.w.SaveSnapshot(walpb.Snapshot{Index: 3, Term: 1}))
	b.saveAfterGap(9, 2)
	gap(b.close(), walpb.Snapshot{Index: 3, Term: 1}, 9, 3)

	// Entry 3/t2 removes the entries 4 and 5, which leaves a gap before entry 6.
	b = begin(t, 1<<16)
	b.save(0, entries(1, 1, 1, 1, 1, 1)...)
	b.save(0, entries(3, 2)...)
	b.saveAfterGap(6, 2)
	gap(b.close(), walpb.Snapshot{}, 6, 3)
}

// saveAfterGap saves an entry that does not follow the last one. Save allows that only after a snapshot, which
// makes no difference to a reader that starts from an earlier one.
func (b *testLog) saveAfterGap(index, term uint64) {
	b.T.Helper()
	require.NoError(b.T, b.w.SaveSnapshot(walpb.Snapshot{Index: index - 1, Term: term}))
	b.save(0, entries(index, term)...)
}
