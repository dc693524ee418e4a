package mvcc

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"slices"
)

// This file speeds up opening a store. The batches of records that restore.go reads are sorted by key
// here, and merged into the key index one block at a time.

// flush adds the batch of records that have been read so far to the key index, and empties the batch.
func (r *restorer) flush() {
	changes := r.batch
	if !slices.IsSortedFunc(r.batch, func(a, b restoredChange) int { return bytes.Compare(a.key, b.key) }) {
		r.sorted = slices.Grow(r.sorted[:0], len(r.batch))
		for _, entry := range r.byKey() {
			r.sorted = append(r.sorted, r.batch[entry.i])
		}
		changes = r.sorted
	}

	r.s.kvindex.restore(changes)
	r.batch, r.names = r.batch[:0], r.names[:0]
}

// A sortEntry stands in for a record during sorting. It is small, and so is cheap to move.
type sortEntry struct {
	head uint64 // the eight bytes of the key after the common prefix, which decide most comparisons
	i    int    // position of the record in the batch
}

// byKey returns an entry for each record in the batch, sorted by key and then by revision.
func (r *restorer) byKey() []sortEntry {
	skip := r.commonPrefix()
	entries := make([]sortEntry, len(r.batch))
	for i := range entries {
		var head [8]byte
		copy(head[:], r.batch[i].key[skip:])
		entries[i] = sortEntry{binary.BigEndian.Uint64(head[:]), i}
	}

	slices.SortFunc(entries, func(a, b sortEntry) int {
		if a.head != b.head {
			return cmp.Compare(a.head, b.head)
		}
		return cmp.Or(bytes.Compare(r.batch[a.i].key, r.batch[b.i].key), cmp.Compare(a.i, b.i))
	})
	return entries
}

// commonPrefix returns the length of the prefix that all keys of the batch have in common.
func (r *restorer) commonPrefix() int {
	if len(r.batch) == 0 {
		return 0
	}
	first := r.batch[0].key
	n := len(first)
	for i := range r.batch {
		key := r.batch[i].key
		n = min(n, len(key))
		for !bytes.Equal(key[:n], first[:n]) {
			n--
		}
	}
	return n
}

// A restoredChange is what the key index needs to know about a record that was read from disk.
type restoredChange struct {
	key    []byte
	rev    Revision
	open   generation // the key's create revision and version after the change
	leased bool       // whether the record has a lease, or anything else that the index does not store
}

// restore adds changes to the index, copying their keys. The changes must be sorted by key and then
// by revision. All changes that belong to the same block are merged into that block in a single pass.
func (x *treeIndex) restore(changes []restoredChange) {
	x.mu.Lock()
	defer x.mu.Unlock()
	w := new(blockWriter)
	for len(changes) > 0 {
		p, next := x.neighbors(changes[0].key)
		n := len(changes)
		if next.block != nil {
			n, _ = slices.BinarySearchFunc(changes, next.from, func(c restoredChange, from []byte) int {
				return bytes.Compare(c.key, from)
			})
		}
		x.merge(p, changes[:n], w)
		changes = changes[n:]
	}
}

// neighbors returns the block that key belongs to and the block after it. If the key's block is the
// last one, next is the zero treeItem.
func (x *treeIndex) neighbors(key []byte) (p, next treeItem) {
	p, _, _ = x.find(key)
	x.tree.AscendGreaterOrEqual(p, func(at treeItem) bool {
		next = at
		return at.block == p.block
	})
	if next.block == p.block {
		next = treeItem{}
	}
	return p, next
}

// merge replaces block p with a block that also contains the given changes, all of which must be in
// p's key range. If one block is not enough, merge creates several blocks of about the same size.
func (x *treeIndex) merge(p treeItem, changes []restoredChange, w *blockWriter) {
	atMost := len(p.keys) + len(changes)
	blocks := (atMost + x.blockLimit - 1) / x.blockLimit
	w.limit = (atMost + blocks - 1) / blocks
	w.blocks = w.blocks[:0]

	copied := 0 // number of p's keys that have been passed to w
	for len(changes) > 0 {
		key := changes[0].key
		i, found := p.search(key)
		w.copy(p.block, copied, i)
		copied = i

		var history keyIndex
		leased := false
		if found {
			history, leased = p.keys[i], p.leased
			copied++
		}
		for len(changes) > 0 && bytes.Equal(changes[0].key, key) {
			history.append(changes[0].rev, changes[0].open)
			leased = leased || changes[0].leased
			changes = changes[1:]
		}
		w.add(key, history, leased)
	}
	w.copy(p.block, copied, len(p.keys))
	w.end()

	for i, b := range w.blocks {
		from := p.from
		if i > 0 {
			from = bytes.Clone(b.name(0))
		}
		x.tree.ReplaceOrInsert(treeItem{from, b})
	}
}

// A blockWriter packs keys, which must be added in ascending order, into blocks.
type blockWriter struct {
	limit  int      // maximum number of keys per block
	next   block    // the block being filled
	blocks []*block // finished blocks
}

func (w *blockWriter) copy(b *block, i, j int) {
	for ; i < j; i++ {
		w.add(b.name(i), b.keys[i], b.leased)
	}
}

func (w *blockWriter) add(key []byte, history keyIndex, leased bool) {
	if w.next.isFull(key, w.limit) {
		w.end()
	}
	w.next.names = append(w.next.names, key...)
	w.next.ends = append(w.next.ends, uint32(len(w.next.names)))
	w.next.keys = append(w.next.keys, history)
	w.next.leased = w.next.leased || leased
	w.next.updateCounts(len(w.next.keys)-1, false)
}

// end finishes the current block. It copies the block's slices so that they have no spare capacity,
// and reuses the originals for the next block.
func (w *blockWriter) end() {
	b := w.next
	b.names = slices.Clone(b.names)
	b.ends = slices.Clone(b.ends)
	b.keys = slices.Clone(b.keys)
	w.blocks = append(w.blocks, &b)
	w.next = block{names: w.next.names[:0], ends: w.next.ends[:0], keys: w.next.keys[:0]}
}
