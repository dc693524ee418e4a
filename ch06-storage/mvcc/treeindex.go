package mvcc

import (
	"bytes"
	"fmt"
	"math"
	"sync"

	"github.com/google/btree"

	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch06-storage/interval"
)

// treeIndex is the key index: it finds the revisions of keys. It is safe for concurrent use; the
// methods that change it are called only under the batch lock, so there is one writer.
//
// A reader at revision r is not disturbed by a writer, because new revisions are above r; nor by
// a compaction, because it removes revisions only after all readers below it have ended.
//
// The keys are in a B-tree of blocks (fast_block.go), so that they can be counted quickly.
// Each block has a range of keys, which ends where that of the next block begins; its first key
// may be greater than the beginning of the range. The first range begins before all keys and is
// never removed, so every key belongs to a block.
type treeIndex struct {
	mu         sync.RWMutex
	tree       *btree.BTreeG[treeItem]
	keysTotal  int
	blockLimit int // largest number of keys in a block
}

// treeItem is a block, and the beginning of its range.
type treeItem struct {
	from []byte
	*block
}

func newTreeIndex() *treeIndex {
	x := &treeIndex{
		tree:       btree.NewG(32, func(a, b treeItem) bool { return bytes.Compare(a.from, b.from) < 0 }),
		blockLimit: maxBlockKeys,
	}
	x.tree.ReplaceOrInsert(treeItem{nil, new(block)})
	return x
}

// find returns the block of key, and the key's position in it; if the key does not exist, where it
// belongs. The caller holds mu.
func (x *treeIndex) find(key []byte) (p treeItem, i int, found bool) {
	x.tree.DescendLessOrEqual(treeItem{from: key}, func(at treeItem) bool {
		p = at
		return false
	})
	i, found = p.search(key)
	return p, i, found
}

// mustFind is find for a key that must exist.
func (x *treeIndex) mustFind(key []byte, why string) (treeItem, int) {
	p, i, found := x.find(key)
	if !found {
		panic(fmt.Sprintf("mvcc: %s: key %q is not in the index", why, key))
	}
	return p, i
}

// findOrAdd is find for a key that is added if it does not exist. Its name is copied, because the
// caller may use its buffer again.
func (x *treeIndex) findOrAdd(key []byte) (*block, int) {
	p, i, found := x.find(key)
	if found {
		return p.block, i
	}
	x.keysTotal++
	if p.isFull(key, x.blockLimit) {
		return x.addToFull(p.block, i, key)
	}
	p.add(i, key)
	return p.block, i
}

// addToFull divides the block. Keys are often added in their order; then a new key after a full
// block begins a new block, so that blocks do not stay half full.
func (x *treeIndex) addToFull(b *block, i int, key []byte) (*block, int) {
	at := len(b.keys) / 2
	if i == len(b.keys) {
		at = i
	}
	right := b.split(at)
	target := right
	if i <= at && len(right.keys) > 0 {
		target = b
	} else {
		i -= at
	}
	target.add(i, key)
	x.tree.ReplaceOrInsert(treeItem{bytes.Clone(right.name(0)), right})
	return target, i
}

// historyOf returns the history of key, nil if there is none. The caller holds mu.
func (x *treeIndex) historyOf(key []byte) *keyIndex {
	if p, i, found := x.find(key); found {
		return &p.keys[i]
	}
	return nil
}

// put adds a put. before is the generation that was open until then, which undo needs. leased
// says that the record has a lease, which the key index does not know.
func (x *treeIndex) put(key []byte, rev Revision, leased bool) (open, before generation) {
	x.mu.Lock()
	defer x.mu.Unlock()
	b, i := x.findOrAdd(key)
	b.leased = b.leased || leased
	before = b.keys[i].open()
	open = b.keys[i].put(rev)
	b.updateCounts(i, before.ver > 0)
	return open, before
}

// tombstone adds a deletion; before is as for put.
func (x *treeIndex) tombstone(key []byte, rev Revision) (before generation) {
	x.mu.Lock()
	defer x.mu.Unlock()
	b, i := x.mustFind(key, "delete")
	before = b.keys[i].open()
	b.keys[i].tombstone(rev)
	b.updateCounts(i, true)
	return before
}

// undo removes the newest change of key, whose transaction was aborted.
func (x *treeIndex) undo(key []byte, before generation) {
	x.mu.Lock()
	defer x.mu.Unlock()
	b, i := x.mustFind(key, "undo")
	wasLive := b.keys[i].isLive()
	b.keys[i].undo(before)
	b.updateCounts(i, wasLive)
	x.removeIfEmpty(b, i)
}

// needs and forget serve compaction, see keyIndex.
func (x *treeIndex) needs(key []byte, rev Revision, compactRev int64) bool {
	x.mu.RLock()
	defer x.mu.RUnlock()
	ki := x.historyOf(key)
	return ki != nil && ki.needs(rev, compactRev)
}

func (x *treeIndex) forget(key []byte, rev Revision) {
	x.mu.Lock()
	defer x.mu.Unlock()
	b, i := x.mustFind(key, "compaction")
	wasLive := b.keys[i].isLive()
	b.keys[i].forget(rev)
	b.updateCounts(i, wasLive)
	x.removeIfEmpty(b, i)
}

// removeIfEmpty removes a key without history, and its block if that is empty.
func (x *treeIndex) removeIfEmpty(p treeItem, i int) {
	if p.keys[i].newest.Main != 0 {
		return
	}
	x.keysTotal--
	p.remove(i)
	switch {
	case len(p.keys) == 0 && p.from != nil:
		x.tree.Delete(p)
	case len(p.keys) <= x.blockLimit/4:
		x.joinNeighbor(p)
	}
}

// joinNeighbour joins a small block with a neighbour, so that deletions do not leave many small
// blocks.
func (x *treeIndex) joinNeighbor(p treeItem) {
	previous, next := p, p
	x.tree.DescendLessOrEqual(p, func(at treeItem) bool {
		previous = at
		return at.block == p.block
	})
	x.tree.AscendGreaterOrEqual(p, func(at treeItem) bool {
		next = at
		return at.block == p.block
	})

	for _, pair := range [][2]treeItem{{p, next}, {previous, p}} {
		left, right := pair[0], pair[1]
		fits := len(left.keys)+len(right.keys) <= x.blockLimit/2 && len(left.names)+len(right.names) <= maxBlockBytes
		if left.block != right.block && fits {
			x.tree.Delete(right)
			left.join(right.block)
			return
		}
	}
}

func (x *treeIndex) generations(key []byte) [][]Revision {
	x.mu.RLock()
	defer x.mu.RUnlock()
	if ki := x.historyOf(key); ki != nil {
		return ki.generations()
	}
	return nil
}

func (x *treeIndex) len() int {
	x.mu.RLock()
	defer x.mu.RUnlock()
	return x.keysTotal
}

// walkSlice is the number of steps under one hold of the lock; a step is a key, or a block that
// can be counted without looking at its keys. So a writer waits for a slice, not for a walk
// through everything.
const chunkSteps = 512

// Revisions returns the revisions that a read of iv at revision at returns, in key order, at most
// limit if limit > 0, and their number without the limit.
func (x *treeIndex) Revisions(iv interval.Interval, at, limit int64) (revs []Revision, total int64) {
	if iv.IsPoint() {
		if rev, ok := x.liveRevision(iv.Begin(), at); ok {
			return []Revision{rev}, 1
		}
		return nil, 0
	}
	wanted, total := x.wanted(iv, at, limit)
	revs = make([]Revision, 0, wanted)
	x.visitLive(iv, at, wanted, func(_ *block, _ int, rev Revision) { revs = append(revs, rev) })
	return revs, total
}

// unknownRecord is a record that has to be read from disk, and its position in a result.
type unknownRecord struct {
	i   int
	rev Revision
}

// keyOnlyBytes is the length of most records without their values.
const keyOnlyBytes = 48

// keysOnly is Revisions for a read without values: it returns the records themselves. Those that
// have to be read from disk are nil, and listed in unknown.
func (x *treeIndex) keysOnly(
	iv interval.Interval, at, limit int64,
) (kvs []mvccpb.RawKeyValue, unknown []unknownRecord, total int64) {
	wanted, total := x.wanted(iv, at, limit)
	kvs = make([]mvccpb.RawKeyValue, 0, wanted)
	memory := make([]byte, 0, wanted*keyOnlyBytes) // if it grows, earlier records keep the old memory
	x.visitLive(iv, at, wanted, func(b *block, i int, rev Revision) {
		begin := len(memory)
		var isKnown bool
		memory, isKnown = b.appendKeyOnly(memory, i, rev)
		if isKnown {
			kvs = append(kvs, memory[begin:])
			return
		}
		unknown = append(unknown, unknownRecord{len(kvs), rev})
		kvs = append(kvs, nil)
	})
	return kvs, unknown, total
}

// wanted returns the number of keys in a result, with the limit and without.
func (x *treeIndex) wanted(iv interval.Interval, at, limit int64) (wanted, total int64) {
	total = x.count(iv, at)
	if limit > 0 {
		return min(limit, total), total
	}
	return total, total
}

// visitLive calls fn for the first wanted keys of iv that are live at revision at.
func (x *treeIndex) visitLive(iv interval.Interval, at, wanted int64, fn func(b *block, i int, rev Revision)) {
	if wanted == 0 {
		return
	}
	x.visit(iv, func(b *block, i, j int) (looked int, more bool) {
		if b.live == 0 && b.newest <= at {
			return 1, true // All keys of this block are deleted, and only wait for a compaction.
		}
		for k := i; k < j; k++ {
			if rev, ok := b.keys[k].live(at); ok {
				fn(b, k, rev)
				wanted--
				if wanted == 0 {
					return k - i, false
				}
			}
		}
		return j - i, true
	})
}

// count returns the number of keys of iv that are live at revision at.
func (x *treeIndex) count(iv interval.Interval, at int64) (total int64) {
	x.visit(iv, func(b *block, i, j int) (looked int, more bool) {
		n, looked := b.countLive(i, j, at)
		total += n
		return looked, true
	})
	return total
}

// keys returns the keys of iv that are live at revision at. They must not be changed, and are
// valid until put adds a key, or undo or forget removes one.
func (x *treeIndex) keys(iv interval.Interval, at int64) (keys [][]byte) {
	x.visitLive(iv, at, math.MaxInt64, func(b *block, i int, _ Revision) { keys = append(keys, b.name(i)) })
	return keys
}

// anyLive reports whether any key is live at revision at.
func (x *treeIndex) anyLive(at int64) (found bool) {
	x.visit(interval.All(), func(b *block, i, j int) (looked int, more bool) {
		n, looked := b.countLive(i, j, at)
		found = n > 0
		return looked, !found
	})
	return found
}

// isLive reports whether a read of key at revision at returns rev.
func (x *treeIndex) isLive(key []byte, rev Revision, at int64) bool {
	found, ok := x.liveRevision(key, at)
	return ok && found == rev
}

// liveRevision is Revisions for one key.
func (x *treeIndex) liveRevision(key []byte, at int64) (Revision, bool) {
	x.mu.RLock()
	defer x.mu.RUnlock()
	if ki := x.historyOf(key); ki != nil {
		return ki.live(at)
	}
	return Revision{}, false
}

// visit calls fn for the blocks of iv in order, with the positions of the keys that are in iv:
// from i to j, without j. fn returns at how many it has looked, and whether it wants more. The lock
// is released after every slice; the next slice continues after the last key.
type blockVisitor func(b *block, i, j int) (looked int, more bool)

// visit calls fn for each block that overlaps iv, in order, passing the positions of the keys that
// are in iv. It releases the lock between chunks.
func (x *treeIndex) visit(iv interval.Interval, fn blockVisitor) {
	switch {
	case iv.IsEmpty():
		return
	case iv.IsPoint():
		x.mu.RLock()
		defer x.mu.RUnlock()
		if p, i, found := x.find(iv.Begin()); found {
			fn(p.block, i, i+1)
		}
		return
	}
	from := iv.Begin()
	for isMore := true; isMore; {
		from, isMore = x.visitChunk(iv, from, fn)
	}
}

// visitSlice begins at the key from, stops after walkSlice steps, and returns where the next
// slice begins. It first finds the end of the interval, so that the names in the blocks before it
// need not be compared.
func (x *treeIndex) visitChunk(iv interval.Interval, from []byte, fn blockVisitor) (next []byte, isMore bool) {
	x.mu.RLock()
	defer x.mu.RUnlock()
	first, i, _ := x.find(from)
	last, end := treeItem{}, 0
	if key, isBounded := iv.End(); isBounded {
		last, end, _ = x.find(key)
	}
	total := 0
	x.tree.AscendGreaterOrEqual(first, func(p treeItem) bool {
		if total >= chunkSteps {
			next, isMore = p.from, true
			return false
		}
		j := len(p.keys)
		if p.block == last.block {
			j = end
		}
		more := true
		if i < j {
			var looked int
			looked, more = fn(p.block, i, j)
			total += looked
		}
		i = 0
		return more && p.block != last.block
	})
	return next, isMore
}
