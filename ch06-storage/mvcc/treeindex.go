package mvcc

import (
	"bytes"
	"fmt"
	"math"
	"sync"

	"github.com/google/btree"

	"insideetcd/ch06-storage/interval"
)

// treeIndex is the key index, which maps each key to its history. It is safe for concurrent use.
// There is only one writer at a time, because it is modified only while the batch lock is held.
//
// A reader at revision r gets consistent results even though it does not hold mu throughout.
// Writers only add revisions above r, and a compaction waits for all older readers before it
// removes anything.
//
// In the book (§6.2.1), the index is a B-tree with one item for each key. But every range response
// says how many keys match, even if it returns only a few of them, so a client that lists the keys
// page by page makes that tree visit all the remaining keys for each page. Here an item is a [block]
// of adjacent keys that knows its own count.
//
// Each block is responsible for the keys from its own lower bound (treeItem.from) up to the next
// block's lower bound. The first block has no lower bound and is never removed, so every possible key
// belongs to some block.
type treeIndex struct {
	mu         sync.RWMutex
	tree       *btree.BTreeG[treeItem]
	blockLimit int // maximum number of keys in a block
}

// A treeItem pairs a block with the lower bound of its key range. The bound may be less than the
// block's first key.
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

// find returns the block that key belongs to, and the position in it where key is or would be
// inserted. The caller must hold mu.
func (x *treeIndex) find(key []byte) (p treeItem, i int, found bool) {
	x.tree.DescendLessOrEqual(treeItem{from: key}, func(at treeItem) bool {
		p = at
		return false
	})
	i, found = p.search(key)
	return p, i, found
}

// mustFind is like [treeIndex.find], but panics if the key is not in the index.
func (x *treeIndex) mustFind(key []byte, why string) (treeItem, int) {
	p, i, found := x.find(key)
	if !found {
		panic(fmt.Sprintf("mvcc: %s: key %q is not in the index", why, key))
	}
	return p, i
}

// findOrAdd is like [treeIndex.find], but adds the key if it is missing. It stores a copy of the key,
// because the caller may reuse its buffer.
func (x *treeIndex) findOrAdd(key []byte) (*block, int) {
	p, i, found := x.find(key)
	if found {
		return p.block, i
	}

	if p.isFull(key, x.blockLimit) {
		return x.addToFull(p.block, i, key)
	}
	p.add(i, key)
	return p.block, i
}

// addToFull splits the full block b to make room for key at position i, and returns where the key
// ended up. The block is normally split in half. But a key that goes at the very end gets a new block
// to itself, because keys are often added in order, and halving would then leave every block half empty.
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

// historyOf returns the history of key, or nil if there is none. The caller must hold mu.
func (x *treeIndex) historyOf(key []byte) *keyIndex {
	if p, i, found := x.find(key); found {
		return &p.keys[i]
	}
	return nil
}

// put records a put of key at rev. It returns the key's current [generation] both after and before the
// put. The earlier generation is needed to undo the put. The leased argument must be true if the put's
// record has a lease, in which case the record cannot be reconstructed from the index alone.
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

// tombstone records a deletion of key at rev. It returns the [generation] that the deletion ended,
// which is needed to undo the deletion.
func (x *treeIndex) tombstone(key []byte, rev Revision) (before generation) {
	x.mu.Lock()
	defer x.mu.Unlock()
	b, i := x.mustFind(key, "delete")
	before = b.keys[i].open()
	b.keys[i].tombstone(rev)
	b.updateCounts(i, true)
	return before
}

// restore records a change that was read from disk. Unlike [treeIndex.put], it takes the [generation]
// from the record, because a compaction may have removed the key's earlier changes.
func (x *treeIndex) restore(c restoredChange) {
	x.mu.Lock()
	defer x.mu.Unlock()
	b, i := x.findOrAdd(c.key)
	b.leased = b.leased || c.leased
	wasLive := b.keys[i].isLive()
	b.keys[i].append(c.rev, c.open)
	b.updateCounts(i, wasLive)
}

// undo removes the newest change to key, when the transaction that made the change is aborted.
func (x *treeIndex) undo(key []byte, before generation) {
	x.mu.Lock()
	defer x.mu.Unlock()
	b, i := x.mustFind(key, "undo")
	wasLive := b.keys[i].isLive()
	b.keys[i].undo(before)
	b.updateCounts(i, wasLive)
	x.removeIfEmpty(b, i)
}

// needs reports whether the change to key at rev must be kept when the store is compacted at
// compactRev.
func (x *treeIndex) needs(key []byte, rev Revision, compactRev int64) bool {
	x.mu.RLock()
	defer x.mu.RUnlock()
	ki := x.historyOf(key)
	return ki != nil && ki.needs(rev, compactRev)
}

// forget removes the change to key at rev during a compaction. If the key has no other changes left,
// forget removes the key as well.
func (x *treeIndex) forget(key []byte, rev Revision) {
	x.mu.Lock()
	defer x.mu.Unlock()
	b, i := x.mustFind(key, "compaction")
	wasLive := b.keys[i].isLive()
	b.keys[i].forget(rev)
	b.updateCounts(i, wasLive)
	x.removeIfEmpty(b, i)
}

// removeIfEmpty removes the i'th key from block p if that key's history is empty. If p is then empty
// or small, the block is removed or merged with a neighbor.
func (x *treeIndex) removeIfEmpty(p treeItem, i int) {
	if p.keys[i].newest.Main != 0 {
		return
	}

	p.remove(i)
	switch {
	case len(p.keys) == 0 && p.from != nil:
		x.tree.Delete(p)
	case len(p.keys) <= x.blockLimit/4:
		x.joinNeighbor(p)
	}
}

// joinNeighbor merges the small block p with an adjacent block, if the result is not too large.
// Otherwise deletions would leave the tree full of tiny blocks.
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

// chunkSteps limits how much work a scan does before it releases the lock, so that a writer never
// has to wait for a whole scan. A step is one key, or one block that can be counted without looking
// at its keys.
const chunkSteps = 512

// Revisions returns the revisions of the records that a read of iv at the given revision should see,
// in key order. If limit is positive, it returns at most that many. It also returns the total number
// of matching records, regardless of the limit.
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

// wanted returns how many keys a read of iv should return, and how many it would return without the
// limit.
func (x *treeIndex) wanted(iv interval.Interval, at, limit int64) (wanted, total int64) {
	total = x.count(iv, at)
	if limit > 0 {
		return min(limit, total), total
	}
	return total, total
}

// visitLive calls fn for each key in iv that exists at the given revision. It stops once it has
// visited the wanted number of keys.
func (x *treeIndex) visitLive(iv interval.Interval, at, wanted int64, fn func(b *block, i int, rev Revision)) {
	if wanted == 0 {
		return
	}
	x.visit(iv, func(b *block, i, j int) (looked int, more bool) {
		if b.live == 0 && b.newest <= at {
			return 1, true // every key in this block is deleted and waiting to be compacted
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

// count returns the number of keys in iv that exist at the given revision.
func (x *treeIndex) count(iv interval.Interval, at int64) (total int64) {
	x.visit(iv, func(b *block, i, j int) (looked int, more bool) {
		n, looked := b.countLive(i, j, at)
		total += n
		return looked, true
	})
	return total
}

// keys returns the keys in iv that exist at the given revision. They share memory with the index, so
// they must not be modified, and are valid only until a key is added to or removed from the index.
func (x *treeIndex) keys(iv interval.Interval, at int64) (keys [][]byte) {
	x.visitLive(iv, at, math.MaxInt64, func(b *block, i int, _ Revision) { keys = append(keys, b.name(i)) })
	return keys
}

// anyLive reports whether any key exists at the given revision.
func (x *treeIndex) anyLive(at int64) (found bool) {
	x.visit(interval.All(), func(b *block, i, j int) (looked int, more bool) {
		n, looked := b.countLive(i, j, at)
		found = n > 0
		return looked, !found
	})
	return found
}

// isLive reports whether a read of key would return the record identified by rev. The at argument is
// the revision of that read.
func (x *treeIndex) isLive(key []byte, rev Revision, at int64) bool {
	found, ok := x.liveRevision(key, at)
	return ok && found == rev
}

// liveRevision is like [treeIndex.Revisions], but for a single key.
func (x *treeIndex) liveRevision(key []byte, at int64) (Revision, bool) {
	x.mu.RLock()
	defer x.mu.RUnlock()
	if ki := x.historyOf(key); ki != nil {
		return ki.live(at)
	}
	return Revision{}, false
}

// A blockVisitor processes the keys at positions [i, j) of a block. It returns how many steps of work
// it did (see chunkSteps), and whether the scan should continue.
type blockVisitor func(b *block, i, j int) (looked int, more bool)

// visit calls fn for each block that overlaps iv, in order, passing the positions of the keys that
// are in iv. It releases the lock periodically, so that a long scan does not block writers.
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

// visitChunk does part of the work of [treeIndex.visit], starting at the given key and stopping after
// about chunkSteps steps. If there is more to do, it returns the key at which to resume. It locates
// the end of the interval in advance, so that it does not have to compare keys along the way.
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
