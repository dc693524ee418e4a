package mvcc

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"insideetcd/ch06-storage/interval"
)

// example builds the history shown in the comment on type keyIndex.
func example(t *testing.T) *treeIndex {
	t.Helper()
	x := newTreeIndex()
	put := func(main int64, sub int32) { x.put([]byte("k"), Revision{Main: main, Sub: sub}, false) }
	del := func(main int64, sub int32) { x.tombstone([]byte("k"), Revision{Main: main, Sub: sub, Tombstone: true}) }
	put(2, 0)
	put(4, 0)
	del(5, 0)
	put(8, 0)
	del(9, 0)
	put(9, 1)
	del(11, 0)
	return x
}

func show(revs []Revision) string {
	texts := make([]string, len(revs))
	for i, rev := range revs {
		texts[i] = rev.String()
	}
	return strings.Join(texts, " ")
}

// A deletion, marked †, ends a generation of a key. A read finds the newest put at or before its revision, or
// nothing ("") if the key does not exist then. The history is the one in the comment on type keyIndex.
func TestWorkedExample(t *testing.T) {
	x := example(t)
	ki := x.historyOf([]byte("k"))

	require.Equal(t, "2.0 4.0 5.0† 8.0 9.0† 9.1 11.0†", show(ki.revs()))
	require.Zero(t, ki.open(), "the key is deleted: no generation is open")
	var generations []string
	for _, generation := range ki.generations() {
		generations = append(generations, show(generation))
	}
	require.Equal(t, []string{"2.0 4.0 5.0†", "8.0 9.0†", "9.1 11.0†"}, generations)

	for at, want := range map[int64]string{
		1: "", 2: "2.0", 3: "2.0", 4: "4.0", 5: "", 7: "", 8: "8.0", 9: "9.1", 10: "9.1", 11: "", 20: "",
	} {
		revs, total := x.Revisions(interval.Point([]byte("k")), at, 0)
		require.Equal(t, want, show(revs), "read at %d", at)
		require.EqualValues(t, len(revs), total)
	}
}

// A compaction keeps each put that a read at the compact revision or later can return. It also keeps a deletion
// at the compact revision, because a watch from there must see it. Each case compacts the history 2.0 4.0 5.0†
// 8.0 9.0† 9.1 11.0†, where † marks a deletion, and lists the changes that must be left.
func TestWorkedExampleCompacted(t *testing.T) {
	for _, c := range []struct {
		at   int64
		left string
	}{
		{3, "2.0 4.0 5.0† 8.0 9.0† 9.1 11.0†"},
		{4, "4.0 5.0† 8.0 9.0† 9.1 11.0†"},
		{5, "5.0† 8.0 9.0† 9.1 11.0†"},
		{6, "8.0 9.0† 9.1 11.0†"},
		{9, "9.0† 9.1 11.0†"},
		{11, "11.0†"},
		{12, ""},
	} {
		x := example(t)
		compactIndex(x, c.at)
		if c.left == "" {
			require.Zero(t, x.len(), "compacted at %d: the key is gone", c.at)
			continue
		}
		require.Equal(t, c.left, show(x.historyOf([]byte("k")).revs()), "compacted at %d", c.at)
	}
}

// compactIndex does to a key index what a whole compaction does, without a backend: it checks all
// changes in the order of revisions.
func compactIndex(x *treeIndex, compactRev int64) {
	var all []unneeded
	x.visit(interval.All(), func(b *block, i, j int) (int, bool) {
		for ; i < j; i++ {
			for _, rev := range b.keys[i].revs() {
				all = append(all, unneeded{bytes.Clone(b.name(i)), rev})
			}
		}
		return 0, true
	})
	sortByRevision(all)
	for _, v := range all {
		if v.rev.Main < compactRev && !x.needs(v.key, v.rev, compactRev) {
			x.forget(v.key, v.rev)
		}
	}
}

// Undoing a put or a deletion restores the key's history and its generation (its create revision and version).
// x.put and x.tombstone return the previous generation for x.undo to restore, and open() returns the current
// one. The last argument of x.put says whether the key has a lease.
func TestUndoRevertsTheNewestChange(t *testing.T) {
	x := newTreeIndex()
	key := []byte("k")
	_, before := x.put(key, Revision{Main: 2}, false)
	x.undo(key, before)
	require.Zero(t, x.len(), "the first put undone: the key does not exist")

	x.put(key, Revision{Main: 2}, false)
	want := x.historyOf(key).open()
	before = x.tombstone(key, Revision{Main: 3, Tombstone: true})
	_, beforePut := x.put(key, Revision{Main: 3, Sub: 1}, false)
	x.undo(key, beforePut)
	x.undo(key, before)
	require.Equal(t, want, x.historyOf(key).open())
	require.Equal(t, "2.0", show(x.historyOf(key).revs()))
}

// The index panics if an unknown key is deleted, or if a key's revisions do not increase (invariant 1 of
// keyIndex).
func TestBrokenHistoryPanics(t *testing.T) {
	x := newTreeIndex()
	require.PanicsWithValue(t, `mvcc: delete: key "k" is not in the index`, func() {
		x.tombstone([]byte("k"), Revision{Main: 3, Tombstone: true})
	})
	x.put([]byte("k"), Revision{Main: 3}, false)
	require.Panics(t, func() { x.put([]byte("k"), Revision{Main: 3}, false) }, "invariant 1")
}

func sortByRevision(all []unneeded) {
	slices.SortFunc(all, func(a, b unneeded) int { return a.rev.Compare(b.rev) })
}
