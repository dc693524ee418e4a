package mvcc

import (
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
	require.Equal(t, []string{`"k" 11.0† [[2.0 4.0 5.0†] [8.0 9.0†] [9.1 11.0†]]`}, contents(x))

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
			require.Zero(t, x.tree.Len(), "compacted at %d: the key is gone", c.at)
			continue
		}
		require.Equal(t, c.left, show(slices.Concat(x.generations([]byte("k"))...)), "compacted at %d", c.at)
	}
}

// compactIndex does to a key index what a whole compaction does, without a backend: it checks all
// changes in the order of revisions.
func compactIndex(x *treeIndex, compactRev int64) {
	var all []unneeded
	x.tree.Ascend(func(ki *keyIndex) bool {
		for _, rev := range slices.Concat(x.generations(ki.key)...) {
			all = append(all, unneeded{ki.key, rev})
		}
		return true
	})
	sortByRevision(all)
	for _, v := range all {
		if v.rev.Main < compactRev && !x.needs(v.key, v.rev, compactRev) {
			x.forget(v.key, v.rev)
		}
	}
}

// Undoing puts and deletions restores the key's history, its create revision and its version. The last argument
// of x.put says whether the key has a lease.
func TestUndoRevertsTheNewestChange(t *testing.T) {
	x := newTreeIndex()
	key := []byte("k")
	x.put(key, Revision{Main: 2}, false)
	x.put(key, Revision{Main: 3}, false)
	x.tombstone(key, Revision{Main: 3, Sub: 1, Tombstone: true})
	x.put(key, Revision{Main: 3, Sub: 2}, false)

	for _, want := range []string{
		`"k" 3.1† [[2.0 3.0 3.1†]]`,
		`"k" 3.0 [[2.0 3.0]] created 2, version 2`,
		`"k" 2.0 [[2.0]] created 2, version 1`,
	} {
		x.undo(key)
		require.Equal(t, []string{want}, contents(x))
	}
	x.undo(key)
	require.Empty(t, contents(x), "undoing the first put should remove the key")
}

// The index panics rather than accept a change that would break one of the invariants of keyIndex.
func TestBrokenHistoryPanics(t *testing.T) {
	x := example(t) // The key k was deleted at revision 11.
	deletion := Revision{Main: 12, Tombstone: true}
	require.PanicsWithValue(t, `mvcc: delete: key "other" is not in the index`, func() {
		x.tombstone([]byte("other"), deletion)
	})
	require.Panics(t, func() { x.put([]byte("k"), Revision{Main: 11}, false) }, "invariant 1")
	require.Panics(t, func() { x.tombstone([]byte("k"), deletion) }, "invariant 2")
}

// Removing a key's oldest revision must not move all the others, because compacting a million revisions
// would then take quadratic time. The memory of removed revisions must still be released.
func TestCompactingAKeyWithALongHistory(t *testing.T) {
	const revisions = 1000
	var ki keyIndex
	for i := range int64(revisions) {
		ki.put(Revision{Main: i + 2})
	}

	g := ki.lastGeneration()
	moves := 0
	for i := range int64(revisions - 1) {
		second := &g.revs[1]
		ki.forget(Revision{Main: i + 2})
		if &g.revs[0] != second {
			moves++
		}
	}

	// A list of 1,000 revisions can be halved about ten times.
	require.InDelta(t, 10, moves, 2, "the revisions should be copied only when their number has halved")
	require.Equal(t, []generation{{created: 2, ver: revisions, revs: []Revision{{Main: 1001}}}}, ki.generations)
}

// The same holds for a key that was created and deleted many times. Removing its oldest generation must not
// move the others.
func TestCompactingAKeyWithManyGenerations(t *testing.T) {
	var ki keyIndex
	for i := range int64(100) {
		ki.put(Revision{Main: i + 2})
		ki.tombstone(Revision{Main: i + 2, Sub: 1, Tombstone: true})
	}

	second := &ki.generations[1]
	ki.forget(Revision{Main: 2})
	ki.forget(Revision{Main: 2, Sub: 1, Tombstone: true})
	require.Same(t, second, &ki.generations[0])
}

func sortByRevision(all []unneeded) {
	slices.SortFunc(all, func(a, b unneeded) int { return a.rev.Compare(b.rev) })
}
