package backend

import (
	"bytes"
	"fmt"
	"slices"
	"sort"

	"github.com/google/btree"
)

// kv is one buffered change. A nil val means that the key was deleted.
type kv struct{ key, val []byte }

func lessKV(a, b kv) bool { return bytes.Compare(a.key, b.key) < 0 }

// A bucketBuffer holds the changes made to one bucket since the last commit.
//
// Invariants:
//  1. The keys in seq are strictly ascending, and seq is only ever appended to. A copy of the slice
//     header therefore always shows the same changes.
//  2. A tree that has been handed to readers never changes. It is a clone of the writer's tree, and
//     the writer copies any shared node before modifying it.
//  3. If a key is in both seq and tree, the change in tree is the newer one.
type bucketBuffer struct {
	seq  []kv
	tree *btree.BTreeG[kv] // nil until the first change that is not an append
}

// A writeBuffer is the writer's set of buffers, one for each bucket. It is guarded by the batch lock.
type writeBuffer struct {
	buckets [numBuckets]bucketBuffer
	dirty   [numBuckets]bool // whether each bucket has changes that readers cannot see yet
}

func (w *writeBuffer) put(b Bucket, key, val []byte) {
	w.set(b, kv{key, val})
}

func (w *writeBuffer) delete(b Bucket, key []byte) { w.set(b, kv{key, nil}) }

func (w *writeBuffer) set(b Bucket, change kv) {
	buf := &w.buckets[b]
	if buf.tree == nil {
		buf.tree = btree.NewG(16, lessKV)
	}
	buf.tree.ReplaceOrInsert(change)
	w.dirty[b] = true
}

// append is a faster version of the put method that requires the keys to arrive in ascending order.
func (w *writeBuffer) append(b Bucket, key, val []byte) {
	buf := &w.buckets[b]
	if n := len(buf.seq); n > 0 && bytes.Compare(buf.seq[n-1].key, key) >= 0 {
		panic(fmt.Sprintf("backend: UnsafeSeqPut to bucket %s: key %x is not greater than the previous key %x",
			b, key, buf.seq[n-1].key))
	}
	buf.seq = append(buf.seq, kv{key, val})
	w.dirty[b] = true
}

// publish makes the writer's changes visible to new readers. Its argument points to the buffers that
// those readers use. The caller must hold backend.mu.
func (w *writeBuffer) publish(to *[numBuckets]bucketBuffer) {
	for b := range w.buckets {
		if !w.dirty[b] {
			continue
		}
		to[b].seq = w.buckets[b].seq
		if tree := w.buckets[b].tree; tree != nil {
			to[b].tree = tree.Clone()
		}
		w.dirty[b] = false
	}
}

// reset empties the buffer after a commit. It allocates new slices, because readers may still be
// using the old ones. Each new slice has room for as many changes as the old one held.
func (w *writeBuffer) reset() {
	for b := range w.buckets {
		w.buckets[b] = bucketBuffer{seq: make([]kv, 0, len(w.buckets[b].seq))}
		w.dirty[b] = false
	}
}

// get returns the buffered change to key, if there is one.
func (b *bucketBuffer) get(key []byte) (kv, bool) {
	if b.tree != nil {
		if change, ok := b.tree.Get(kv{key: key}); ok {
			return change, true
		}
	}
	i := b.search(key)
	if i < len(b.seq) && bytes.Equal(b.seq[i].key, key) {
		return b.seq[i], true
	}
	return kv{}, false
}

// search returns the position in b.seq of the first change whose key is not less than key.
func (b *bucketBuffer) search(key []byte) int {
	return sort.Search(len(b.seq), func(i int) bool { return bytes.Compare(b.seq[i].key, key) >= 0 })
}

// between returns the changes to keys in the range [key, end), in key order. A nil end means that
// there is no upper bound. The caller must not modify the result.
func (b *bucketBuffer) between(key, end []byte) []kv {
	from, to := b.search(key), len(b.seq)
	if end != nil {
		to = max(from, b.search(end))
	}
	seq := b.seq[from:to]
	if b.tree == nil {
		return seq
	}

	var fromTree []kv
	b.tree.AscendGreaterOrEqual(kv{key: key}, func(change kv) bool {
		if end != nil && bytes.Compare(change.key, end) >= 0 {
			return false
		}
		fromTree = append(fromTree, change)
		return true
	})
	if len(fromTree) == 0 {
		return seq
	}

	// If a key is in both seq and the tree, keep the tree's change. It comes first, and the sort is stable.
	merged := append(fromTree, seq...)
	slices.SortStableFunc(merged, func(x, y kv) int { return bytes.Compare(x.key, y.key) })
	return slices.CompactFunc(merged, func(x, y kv) bool { return bytes.Equal(x.key, y.key) })
}
