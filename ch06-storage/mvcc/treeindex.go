package mvcc

import (
	"bytes"
	"fmt"
	"slices"
	"sync"

	"github.com/google/btree"

	"insideetcd/ch06-storage/interval"
)

// treeIndex is the key index (book §6.2.1). It is a B-tree that is sorted by key, with one [keyIndex]
// for each key that has at least one revision. A deleted key therefore stays in the tree until a
// compaction removes its tombstone.
//
// A treeIndex is safe for concurrent use. There is only one writer at a time, because it is modified
// only while the batch lock is held.
//
// A reader at revision r gets consistent results even though it does not hold mu throughout.
// Writers only add revisions above r, and a compaction waits for all older readers before it
// removes anything.
type treeIndex struct {
	mu   sync.RWMutex
	tree *btree.BTreeG[*keyIndex]
}

// treeDegree is the degree of the B-tree. A node has up to twice that many children.
const treeDegree = 32

func newTreeIndex() *treeIndex {
	less := func(a, b *keyIndex) bool { return bytes.Compare(a.key, b.key) < 0 }
	return &treeIndex{tree: btree.NewG(treeDegree, less)}
}

// find returns the history of key, or nil if there is none. The caller must hold mu.
func (x *treeIndex) find(key []byte) *keyIndex {
	ki, _ := x.tree.Get(&keyIndex{key: key})
	return ki
}

// mustFind is like [treeIndex.find], but panics if the key is not in the index.
func (x *treeIndex) mustFind(key []byte, why string) *keyIndex {
	ki := x.find(key)
	if ki == nil {
		panic(fmt.Sprintf("mvcc: %s: key %q is not in the index", why, key))
	}
	return ki
}

// findOrAdd is like [treeIndex.find], but adds the key if it is missing. It stores a copy of the key,
// because the caller may reuse its buffer. The caller must hold mu for writing.
func (x *treeIndex) findOrAdd(key []byte) *keyIndex {
	ki := &keyIndex{key: key}
	if existing, found := x.tree.Get(ki); found {
		return existing
	}
	ki.key = bytes.Clone(key)
	x.tree.ReplaceOrInsert(ki)
	return ki
}

// put records a put of key at rev, and returns the key's create revision and version after the put.
// The leased argument says whether the put's record has a lease.
func (x *treeIndex) put(key []byte, rev Revision, leased bool) (created, ver int64) {
	x.mu.Lock()
	defer x.mu.Unlock()
	ki := x.findOrAdd(key)
	ki.leased = ki.leased || leased
	return ki.put(rev)
}

// tombstone records a deletion of key at rev.
func (x *treeIndex) tombstone(key []byte, rev Revision) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.mustFind(key, "delete").tombstone(rev)
}

// restore records a change that was read from disk.
func (x *treeIndex) restore(c restoredChange) {
	x.mu.Lock()
	defer x.mu.Unlock()
	ki := x.findOrAdd(c.key)
	ki.leased = ki.leased || c.leased
	ki.restore(c.rev, c.created, c.ver)
}

// undo reverts the newest change to key, when the transaction that made the change is aborted.
func (x *treeIndex) undo(key []byte) {
	x.mu.Lock()
	defer x.mu.Unlock()
	ki := x.mustFind(key, "undo")
	ki.undo()
	x.removeIfEmpty(ki)
}

// needs reports whether the change to key at rev must be kept when the store is compacted at
// compactRev.
func (x *treeIndex) needs(key []byte, rev Revision, compactRev int64) bool {
	x.mu.RLock()
	defer x.mu.RUnlock()
	ki := x.find(key)
	return ki != nil && ki.needs(rev, compactRev)
}

// forget removes the change to key at rev during a compaction. If the key has no other changes left,
// forget removes the key as well.
func (x *treeIndex) forget(key []byte, rev Revision) {
	x.mu.Lock()
	defer x.mu.Unlock()
	ki := x.mustFind(key, "compaction")
	ki.forget(rev)
	x.removeIfEmpty(ki)
}

func (x *treeIndex) removeIfEmpty(ki *keyIndex) {
	if len(ki.generations) == 0 {
		x.tree.Delete(ki)
	}
}

// generations returns a copy of the revisions in each generation of key.
func (x *treeIndex) generations(key []byte) (all [][]Revision) {
	x.mu.RLock()
	defer x.mu.RUnlock()
	if ki := x.find(key); ki != nil {
		for _, g := range ki.generations {
			all = append(all, slices.Clone(g.revs))
		}
	}
	return all
}

// get returns the revision of the record that a read of key at the given revision should see. It reports
// false if the key did not exist at that time.
func (x *treeIndex) get(key []byte, at int64) (Revision, bool) {
	x.mu.RLock()
	defer x.mu.RUnlock()
	if ki := x.find(key); ki != nil {
		return ki.get(at)
	}
	return Revision{}, false
}

// Revisions returns the revisions of the records that a read of iv at the given revision should see,
// in key order. If limit is positive, it returns at most that many. It also returns the total number
// of matching records, regardless of the limit.
func (x *treeIndex) Revisions(iv interval.Interval, at, limit int64) (revs []Revision, total int64) {
	x.visit(iv, at, func(m match) {
		total++
		if limit <= 0 || total <= limit {
			revs = append(revs, m.rev)
		}
	})
	return revs, total
}

// count returns the number of keys in iv that exist at the given revision.
func (x *treeIndex) count(iv interval.Interval, at int64) (total int64) {
	x.visit(iv, at, func(match) { total++ })
	return total
}

// keys returns the keys in iv that exist at the given revision. They share memory with the index, so
// they must not be modified.
func (x *treeIndex) keys(iv interval.Interval, at int64) (keys [][]byte) {
	x.visit(iv, at, func(m match) { keys = append(keys, m.ki.key) })
	return keys
}

// chunkKeys is how many keys a scan examines before it releases the lock, so that a writer never has
// to wait for the whole of a reader's scan.
const chunkKeys = 512

// A match is a key that a scan has found, together with the revision of the record that the read should see.
type match struct {
	ki  *keyIndex
	rev Revision
}

// visit calls fn, in key order, for each key in iv that exists at the given revision. The index is not
// locked during the calls, because appending to a long result can take milliseconds. Therefore fn must
// lock it before reading any field of the keyIndex other than the key, which never changes.
func (x *treeIndex) visit(iv interval.Interval, at int64, fn func(match)) {
	var chunk []match
	next := &keyIndex{key: iv.Begin()}
	for next != nil {
		chunk, next = x.appendChunk(chunk[:0], iv, next, at)
		for _, m := range chunk {
			fn(m)
		}
	}
}

// appendChunk examines up to chunkKeys keys of iv, beginning with from, and appends to chunk those that
// exist at the given revision. It also returns the first key of the next chunk, or nil at the end of iv.
func (x *treeIndex) appendChunk(chunk []match, iv interval.Interval, from *keyIndex, at int64) ([]match, *keyIndex) {
	x.mu.RLock()
	defer x.mu.RUnlock()

	var next *keyIndex
	examined := 0
	x.tree.AscendGreaterOrEqual(from, func(ki *keyIndex) bool {
		if !iv.EndsAfter(ki.key) {
			return false
		}
		if examined == chunkKeys {
			next = ki
			return false
		}

		examined++
		if rev, exists := ki.get(at); exists {
			chunk = append(chunk, match{ki, rev})
		}
		return true
	})
	return chunk, next
}
