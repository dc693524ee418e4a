package mvcc

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"unsafe"

	"insideetcd/ch06-storage/interval"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

// A block stores its sorted keys back to back (b.names), with the offset at which each one ends (b.ends). It
// also stores its newest revision and its number of live keys, so that it can often count them without looking
// at each. This is the example in the comment on type block. A † marks a deletion, and the false passed to x.put
// means that the key has no lease.
func TestWorkedExampleOfABlock(t *testing.T) {
	x := newTreeIndex()
	x.put([]byte("banana"), Revision{Main: 2}, false)
	x.tombstone([]byte("banana"), Revision{Main: 3, Tombstone: true})
	x.put([]byte("apple"), Revision{Main: 7}, false)
	x.put([]byte("cherry"), Revision{Main: 9, Sub: 1}, false)
	first, _ := x.tree.Min()
	b := first.block
	require.Equal(t, "applebananacherry", string(b.names))
	require.Equal(t, []uint32{5, 11, 17}, b.ends)
	require.Equal(t, "7.0 3.0† 9.1", show([]Revision{b.keys[0].newest, b.keys[1].newest, b.keys[2].newest}))
	require.Equal(t, 2, b.live)
	require.EqualValues(t, 9, b.newest)

	// For each revision, the map gives the number of live keys and the number of keys that countLive looks at.
	// From revision 9 on, it can use the stored count, which counts as looking at one key.
	for at, want := range map[int64][2]int64{9: {2, 1}, 20: {2, 1}, 8: {1, 3}, 2: {1, 3}, 1: {0, 3}} {
		n, looked := b.countLive(0, 3, at)
		require.Equal(t, want, [2]int64{n, int64(looked)}, "worked example of a block: counted at %d", at)
	}

	// Positions 1 and 2 hold banana and cherry, and only cherry is live at revision 9.
	n, looked := b.countLive(1, 3, 9)
	require.Equal(t, [2]int64{1, 2}, [2]int64{n, int64(looked)},
		"counting part of a block should examine each key in that part")
}

// The size of keyIndex matters, because with a million keys every byte costs a megabyte. The field ki.past must
// therefore stay nil, unless it has to hold older revisions or the key's create revision and version.
func TestAKeyPutOnceIsSmall(t *testing.T) {
	require.LessOrEqual(t, unsafe.Sizeof(keyIndex{}), uintptr(24))
	var ki keyIndex
	ki.put(Revision{Main: 7})
	require.Nil(t, ki.past)
	ki.put(Revision{Main: 8})
	ki.undo(generation{created: 7, ver: 1})
	require.Nil(t, ki.past, "undoing the second put should free the history again")

	// A compaction forgets revision 7. Now ki.past is needed to record that the key was created at 7 and
	// has version 2.
	ki.put(Revision{Main: 9})
	ki.forget(Revision{Main: 7})
	require.Equal(t, generation{7, 2}, ki.open(), "the generation should survive although its first revision is gone")
	require.NotNil(t, ki.past)
}

// A keys-only range builds its results from the index, but the index does not store leases. The range
// therefore has to read the records of blocks in which a key may have a lease, and no others. This must still
// hold after blocks are split and merged (invariant 4 of block).
func TestRecordsThatMayHaveALeaseAreRead(t *testing.T) {
	x := newTreeIndex()
	x.blockLimit = 4
	read := func() (fetched []int64) {
		record := func(rev Revision) []byte {
			fetched = append(fetched, rev.Main)
			return []byte{}
		}
		lookUpKeysOnly(x, record, interval.All(), 100, 0) // Read at revision 100, without a limit.
		return fetched
	}

	// The keys fill two blocks, and only h has a lease. Calling read() gives the revisions of the records
	// that have to be read, from 2 for a to 9 for h.
	for i, key := range []string{"a", "b", "c", "d", "e", "f", "g", "h"} {
		x.put([]byte(key), Revision{Main: int64(i) + 2}, key == "h")
	}
	require.Equal(t, []int64{6, 7, 8, 9}, read(), "invariant 4 of block: the block of h")
	for i, key := range []string{"a", "b", "c", "e", "f", "g"} {
		x.tombstone([]byte(key), Revision{Main: int64(i) + 20, Tombstone: true})
	}
	compactIndex(x, 50)
	require.Equal(t, 1, x.tree.Len())
	require.Equal(t, []int64{5, 9}, read(), "invariant 4 of block: d is in that block now")
}

// Counting keys should use the totals of whole blocks. It may examine individual keys only in blocks
// that have changed since the requested revision.
func TestCountingLooksIntoFewBlocks(t *testing.T) {
	x := newTreeIndex()
	const keys = 10_000
	for i := range keys {
		x.put(benchKey(i), Revision{Main: int64(i) + 2}, false)
	}
	blocks := x.tree.Len()
	require.LessOrEqual(t, blocks, keys/maxBlockKeys+1, "keys that come in order fill their blocks")
	lookedAt := func(at int64) (total int) {
		x.visit(interval.All(), func(b *block, i, j int) (int, bool) {
			_, looked := b.countLive(i, j, at)
			total += looked
			return looked, true
		})
		return total
	}

	// The newest revision is keys+1. Using a block's total counts as looking at one key.
	require.Equal(t, blocks, lookedAt(keys+1))
	x.put(benchKey(5_000), Revision{Main: keys + 2}, false)
	require.Equal(t, blocks, lookedAt(keys+2))
	require.Equal(t, blocks-1+maxBlockKeys, lookedAt(keys+1), "one block has changed since")
}

func TestARangeSkipsBlocksOfDeletedKeys(t *testing.T) {
	x := newTreeIndex()
	for i := range maxBlockKeys + 1 {
		x.put(benchKey(i), Revision{Main: 2, Sub: int32(i)}, false)
	}
	for i := range maxBlockKeys { // This deletes all keys of the first block.
		x.tombstone(benchKey(i), Revision{Main: 3, Sub: int32(i), Tombstone: true})
	}
	before, _ := x.Revisions(interval.All(), 2, 0)
	require.Len(t, before, maxBlockKeys+1, "a read before the deletion still finds the keys")

	// Make one of the deleted keys look alive without telling its block. A range would return this key
	// if it looked into the block.
	first, _, _ := x.find(benchKey(0))
	first.keys[0].newest.Tombstone = false
	after, _ := x.Revisions(interval.All(), 3, 0)
	require.Equal(t, []Revision{{Main: 2, Sub: maxBlockKeys}}, after)
}

// plainHistory is a simple model of the key index. It keeps a list of all changes to each key.
type plainHistory struct {
	x       *treeIndex
	changes map[string][]Revision
	open    map[string]generation
	main    int64
	last    []undoable // the newest transaction
	floor   int64      // the compact revision
}

type undoable struct {
	key    string
	before generation
}

func (c *plainHistory) key(t *rapid.T) string {
	key := fmt.Sprintf("%02d", rapid.IntRange(0, 40).Draw(t, "key"))
	if key > "38" {
		key += strings.Repeat("x", maxBlockBytes) // fills a block by itself
	}
	return key
}

func (c *plainHistory) interval(t *rapid.T) interval.Interval {
	from, to := c.key(t), c.key(t)
	return rapid.SampledFrom([]interval.Interval{
		interval.All(), interval.Point([]byte(from)),
		interval.New([]byte(from), []byte(to)), interval.New([]byte(from), []byte{0}),
	}).Draw(t, "interval")
}

// liveAt returns the keys of iv that are live at a revision, and their revisions.
func (c *plainHistory) liveAt(iv interval.Interval, at int64) (keys []string, revs []Revision) {
	for key, changes := range c.changes {
		n := len(changes)
		for n > 0 && changes[n-1].Main > at {
			n--
		}
		if n > 0 && !changes[n-1].Tombstone && iv.Contains([]byte(key)) {
			keys = append(keys, key)
		}
	}
	slices.Sort(keys)
	for _, key := range keys {
		changes := c.changes[key]
		for n := len(changes); ; n-- {
			if changes[n-1].Main <= at {
				revs = append(revs, changes[n-1])
				break
			}
		}
	}
	return keys, revs
}

// Txn puts and deletes some keys.
func (c *plainHistory) Txn(t *rapid.T) {
	c.main++
	c.last = nil
	for sub := range int32(rapid.IntRange(1, 6).Draw(t, "changes")) {
		key, rev := c.key(t), Revision{Main: c.main, Sub: sub}
		before := c.open[key]
		var got generation
		if open := before; open.ver > 0 && rapid.Bool().Draw(t, "delete") {
			rev.Tombstone = true
			got = c.x.tombstone([]byte(key), rev)
			delete(c.open, key)
		} else {
			if open.ver == 0 {
				open.created = c.main
			}
			open.ver++
			var now generation
			now, got = c.x.put([]byte(key), rev, false)
			require.Equal(t, open, now)
			c.open[key] = open
		}
		require.Equal(t, before, got)
		c.changes[key] = append(c.changes[key], rev)
		c.last = append(c.last, undoable{key, before})
	}
}

// Undo undoes the newest transaction.
func (c *plainHistory) Undo(t *rapid.T) {
	for _, u := range slices.Backward(c.last) {
		c.x.undo([]byte(u.key), u.before)
		changes := c.changes[u.key]
		c.changes[u.key] = changes[:len(changes)-1]
		if len(changes) == 1 {
			delete(c.changes, u.key)
		}
		c.open[u.key] = u.before
		if u.before.ver == 0 {
			delete(c.open, u.key)
		}
	}
	c.last = nil
}

// Compact removes changes that are not needed.
func (c *plainHistory) Compact(t *rapid.T) {
	c.last = nil
	c.floor = rapid.Int64Range(c.floor, c.main).Draw(t, "compact at")
	compactIndex(c.x, c.floor)
	for key, changes := range c.changes {
		n := 0
		for n < len(changes) && changes[n].Main < c.floor {
			n++
		}
		if n > 0 && !changes[n-1].Tombstone && (n == len(changes) || changes[n].Main > c.floor) {
			n--
		}
		c.changes[key] = slices.Clone(changes[n:])
		if n == len(changes) {
			delete(c.changes, key)
		}
	}
}

// Reload rebuilds the key index as a restart does, from the changes in revision order.
func (c *plainHistory) Reload(t *rapid.T) {
	fresh := newTreeIndex()
	fresh.blockLimit = c.x.blockLimit
	var all []unneeded
	for key, changes := range c.changes {
		for _, rev := range changes {
			all = append(all, unneeded{[]byte(key), rev})
		}
	}
	sortByRevision(all)
	for _, change := range all {
		open := generation{}
		// A real record would supply the generation. Only that of a key's newest record matters.
		if !change.rev.Tombstone {
			open = c.open[string(change.key)]
			if open.ver == 0 {
				open = generation{1, 1}
			}
		}
		fresh.restore(restoredChange{change.key, change.rev, open, false})
	}
	require.Equal(t, contents(c.x), contents(fresh))
	c.x, c.last = fresh, nil
}

func (c *plainHistory) Check(t *rapid.T) {
	requireBlocks(t, c.x)
	require.Equal(t, len(c.changes), c.x.len())
	iv, at := c.interval(t), rapid.Int64Range(max(0, c.floor), c.main+1).Draw(t, "at")
	keys, want := c.liveAt(iv, at)
	require.EqualValues(t, len(want), c.x.count(iv, at), "count of %v at %d", iv, at)
	limit := rapid.Int64Range(0, 8).Draw(t, "limit")
	revs, total := c.x.Revisions(iv, at, limit)
	require.EqualValues(t, len(want), total)
	if limit > 0 {
		want = want[:min(len(want), int(limit))]
	}
	require.Equal(t, show(want), show(revs))
	var names []string
	for _, key := range c.x.keys(iv, at) {
		names = append(names, string(key))
	}
	require.Equal(t, keys, names)
	everything, _ := c.liveAt(interval.All(), at)
	require.Equal(t, len(everything) > 0, c.x.anyLive(at))
}

// len returns the number of keys that have a history.
func (x *treeIndex) len() (n int) {
	x.tree.Ascend(func(b treeItem) bool {
		n += len(b.keys)
		return true
	})
	return n
}

// requireBlocks checks the invariants of block, and that no two overlap.
func requireBlocks(t require.TestingT, x *treeIndex) {
	var before []byte
	x.tree.Ascend(func(b treeItem) bool {
		require.True(t, len(b.keys) > 0 || b.from == nil, "an empty block at %q (invariant 1 of block)", b.from)
		require.True(t, before == nil || bytes.Compare(before, b.from) < 0, "%q is before its place", before)
		require.LessOrEqual(t, len(b.keys), x.blockLimit)
		require.True(t, len(b.names) <= maxBlockBytes || len(b.keys) == 1,
			"%d bytes of names of %d keys", len(b.names), len(b.keys))
		require.Len(t, b.ends, len(b.keys))
		if len(b.keys) > 0 {
			require.LessOrEqual(t, string(b.from), string(b.name(0)), "a key before its place")
		}
		live := 0
		for i := range b.keys {
			require.True(t, i == 0 && before == nil || bytes.Compare(before, b.name(i)) < 0,
				"%q after %q (invariant 1 of block)", b.name(i), before)
			before = b.name(i)
			require.NotZero(t, b.keys[i].newest.Main, "%q without history (invariant 1 of block)", before)
			require.LessOrEqual(t, b.keys[i].newest.Main, b.newest, "invariant 3 of block")
			if b.keys[i].isLive() {
				live++
			}
		}
		require.Equal(t, live, b.live, "invariant 2 of block")
		return true
	})
}

// TestIndexAgreesWithAPlainHistory runs random transactions, undos, compactions and restarts. It uses
// blocks so small that they are often split and merged.
func TestIndexAgreesWithAPlainHistory(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		c := &plainHistory{x: newTreeIndex(), changes: map[string][]Revision{}, open: map[string]generation{}, main: 1}
		c.x.blockLimit = rapid.SampledFrom([]int{2, 4, 8, maxBlockKeys}).Draw(rt, "keys in a block")
		rt.Repeat(map[string]func(*rapid.T){
			"Txn": c.Txn, "Txn more": c.Txn, "Undo": c.Undo, "Compact": c.Compact, "Reload": c.Reload, "": c.Check,
		})
	})
}

// When only every hundredth of 10,000 keys is left, the nearly empty blocks must be merged. A block holds up
// to 128 keys, and is merged with a neighbor once it is down to 32. The 100 keys should therefore need at most
// four blocks.
func TestSmallBlocksAreJoined(t *testing.T) {
	x := newTreeIndex()
	for i := range 10_000 {
		x.put(benchKey(i), Revision{Main: int64(i) + 2}, false)
	}
	for i := range 10_000 {
		if i%100 != 0 {
			x.tombstone(benchKey(i), Revision{Main: 20_000, Sub: int32(i), Tombstone: true})
		}
	}
	compactIndex(x, 30_000)
	requireBlocks(t, x)
	require.Equal(t, 100, x.len())
	require.LessOrEqual(t, x.tree.Len(), 4)
}

// Removing a key's oldest revision must not move all the others, because compacting a million revisions
// would then take quadratic time. The memory of removed revisions must still be released.
func TestCompactingAKeyWithALongHistory(t *testing.T) {
	const revisions = 1000
	var ki keyIndex
	for i := range int64(revisions) {
		ki.put(Revision{Main: i + 2})
	}
	moves := 0
	for i := range int64(revisions - 2) {
		second := &ki.past.older[1]
		ki.forget(Revision{Main: i + 2})
		if &ki.past.older[0] != second {
			moves++
		}
	}

	// A list of 1,000 revisions can be halved about nine times.
	require.InDelta(t, 9, moves, 2, "the revisions should be copied only when their number has halved")
	ki.forget(Revision{Main: revisions})
	require.Equal(t, generation{2, revisions}, ki.open())
	require.Equal(t, "1001.0", show(ki.revs()))
	require.Nil(t, ki.past.older)
}
