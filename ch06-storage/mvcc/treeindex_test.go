package mvcc

import (
	"fmt"
	"slices"
	"testing"

	"insideetcd/ch06-storage/interval"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

// Writers must be able to change the index in the middle of a scan, even if most keys have been deleted. Here a
// compaction removes the very key at which the first chunk stopped, and the scan must still find each key once.
func TestAScanLetsWritersInBetweenChunks(t *testing.T) {
	const last = chunkKeys + 1
	x := newTreeIndex()
	for i := range last + 1 {
		x.put(benchKey(i), Revision{Main: 2, Sub: int32(i)}, false)
	}
	for i := 1; i < last; i++ { // Only the first and the last key are left.
		x.tombstone(benchKey(i), Revision{Main: 3, Sub: int32(i), Tombstone: true})
	}

	const at = 4
	chunk, _ := x.appendChunk(nil, interval.All(), new(keyIndex), at)
	require.Len(t, chunk, 1, "deleted keys should count toward the size of a chunk")

	var found [][]byte
	x.visit(interval.All(), at, func(m match) {
		require.True(t, x.mu.TryLock(), "the scan should not hold the lock")
		x.mu.Unlock()
		compactIndex(x, at)
		found = append(found, m.ki.key)
	})
	require.Equal(t, [][]byte{benchKey(0), benchKey(last)}, found)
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
	return fmt.Sprintf("%02d", rapid.IntRange(0, 15).Draw(t, "key"))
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
		if open := before; open.ver > 0 && rapid.Bool().Draw(t, "delete") {
			rev.Tombstone = true
			c.x.tombstone([]byte(key), rev)
			delete(c.open, key)
		} else {
			if open.ver == 0 {
				open.created = c.main
			}
			open.ver++
			created, ver := c.x.put([]byte(key), rev, false)
			require.Equal(t, open, generation{created: created, ver: ver})
			c.open[key] = open
		}
		c.changes[key] = append(c.changes[key], rev)
		c.last = append(c.last, undoable{key, before})
	}
}

// Undo undoes the newest transaction.
func (c *plainHistory) Undo(t *rapid.T) {
	for _, u := range slices.Backward(c.last) {
		c.x.undo([]byte(u.key))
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
	var all []unneeded
	for key, changes := range c.changes {
		for _, rev := range changes {
			all = append(all, unneeded{[]byte(key), rev})
		}
	}
	sortByRevision(all)
	for _, change := range all {
		// A real record would supply these two numbers. Only those of a key's newest record matter.
		open := c.open[string(change.key)]
		fresh.restore(restoredChange{key: change.key, rev: change.rev, created: open.created, ver: open.ver})
	}
	require.Equal(t, contents(c.x), contents(fresh))
	c.x, c.last = fresh, nil
}

func (c *plainHistory) Check(t *rapid.T) {
	require.Equal(t, len(c.changes), c.x.tree.Len())
	for key, changes := range c.changes {
		requireHistory(t, changes, c.x.find([]byte(key)))
	}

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
}

// requireHistory checks that ki holds exactly the given changes, and that its invariants hold.
func requireHistory(t require.TestingT, changes []Revision, ki *keyIndex) {
	var all []Revision
	for n, g := range ki.generations {
		require.NotEmpty(t, g.revs, "invariant 2")
		tombstone := slices.IndexFunc(g.revs, func(rev Revision) bool { return rev.Tombstone })
		isOpen := tombstone < 0 && n == len(ki.generations)-1
		require.True(t, isOpen || tombstone == len(g.revs)-1, "invariant 3: %v", ki.generations)
		all = append(all, g.revs...)
	}
	require.Equal(t, changes, all)
	require.Equal(t, changes[len(changes)-1], ki.modified, "invariant 1")
}

// TestIndexAgreesWithAPlainHistory runs random transactions, undos, compactions and restarts.
func TestIndexAgreesWithAPlainHistory(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		c := &plainHistory{x: newTreeIndex(), changes: map[string][]Revision{}, open: map[string]generation{}, main: 1}
		rt.Repeat(map[string]func(*rapid.T){
			"Txn": c.Txn, "Txn more": c.Txn, "Undo": c.Undo, "Compact": c.Compact, "Reload": c.Reload, "": c.Check,
		})
	})
}
