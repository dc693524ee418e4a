package mvcc

import (
	"bytes"
	"fmt"
	"slices"
	"sort"
)

const (
	// maxBlockKeys is the maximum number of keys in a block.
	maxBlockKeys = 128

	// maxBlockBytes limits the total size of a block's keys, although a single key may be larger.
	maxBlockBytes = 16 << 10
)

// A block is a part of the in-memory key index. Each block holds a run of adjacent keys with their
// histories, and a summary that allows the keys to be counted without looking at each one.
//
// For example, here is a block of three keys, the second of which has been deleted:
//
//	names    apple banana cherry      (concatenated)
//	ends         5     11     17
//	keys       7.0    3.0†   9.1
//
//	live 2   newest 9
//
// A count at revision 9 or later can simply use the live field. A count at revision 8 cannot tell
// from the summary what revision 9 changed, so it has to look at all three keys. The names are
// concatenated because a separate allocation for each would make the index about a fifth larger.
//
// Invariants:
//  1. The keys are strictly ascending, and each has a history. Only the first block of a tree may
//     be empty.
//  2. The live field is the number of keys whose newest revision is a put.
//  3. No key in the block has a revision above the newest field. The field is only an upper bound,
//     because undoing or removing a revision does not lower it.
//  4. Unless the leased flag is set, the newest record of each existing key consists of just its
//     name, revisions, version and value. The flag covers the whole block and is never cleared. That
//     is good enough, because keys with leases tend to share a prefix. Only keys_only.go relies on it.
type block struct {
	live   int
	newest int64
	leased bool
	keys   []keyIndex // the history of each key
	names  []byte     // all keys, concatenated
	ends   []uint32   // the offset in names at which each key ends
}

// name returns the i'th key. The result is valid until a key is added to or removed from the block.
func (b *block) name(i int) []byte {
	begin := uint32(0)
	if i > 0 {
		begin = b.ends[i-1]
	}
	return b.names[begin:b.ends[i]:b.ends[i]]
}

// search returns the position at which key is or would be inserted, and whether it is there.
func (b *block) search(key []byte) (i int, found bool) {
	i = sort.Search(len(b.ends), func(i int) bool { return bytes.Compare(b.name(i), key) >= 0 })
	return i, i < len(b.ends) && bytes.Equal(b.name(i), key)
}

// add inserts a copy of key at position i, with an empty history.
func (b *block) add(i int, key []byte) {
	begin := 0
	if i > 0 {
		begin = int(b.ends[i-1])
	}

	b.names = slices.Insert(b.names, begin, key...)
	b.ends = slices.Insert(b.ends, i, uint32(begin))
	for j := i; j < len(b.ends); j++ {
		b.ends[j] += uint32(len(key))
	}
	b.keys = slices.Insert(b.keys, i, keyIndex{})
}

// remove removes the i'th key, whose history must be empty.
func (b *block) remove(i int) {
	if b.keys[i].newest.Main != 0 {
		panic(fmt.Sprintf("mvcc: key %q is removed while it has the history %v", b.name(i), b.keys[i].revs()))
	}

	end := b.ends[i]
	length := uint32(len(b.name(i)))
	b.names = slices.Delete(b.names, int(end-length), int(end))
	b.ends = slices.Delete(b.ends, i, i+1)
	for j := i; j < len(b.ends); j++ {
		b.ends[j] -= length
	}
	b.keys = slices.Delete(b.keys, i, i+1)
}

// updateCounts updates the block's live and newest fields after the i'th key has changed. The wasLive
// argument says whether the key existed before the change.
func (b *block) updateCounts(i int, wasLive bool) {
	switch isLive := b.keys[i].isLive(); {
	case isLive && !wasLive:
		b.live++
	case wasLive && !isLive:
		b.live--
	}
	b.newest = max(b.newest, b.keys[i].newest.Main)
}

// countLive returns how many of the keys at positions [i, j) exist at the given revision, and how many
// keys it had to look at. If the range is the whole block and the block has not changed since that
// revision, countLive uses the stored count, which counts as looking at one key.
func (b *block) countLive(i, j int, at int64) (n int64, looked int) {
	if i == 0 && j == len(b.keys) && b.newest <= at {
		return int64(b.live), 1
	}
	for k := i; k < j; k++ {
		if _, ok := b.keys[k].live(at); ok {
			n++
		}
	}
	return n, j - i
}

// isFull reports whether the block has no room for key, either because it has reached the given limit
// on the number of keys or because its keys would exceed maxBlockBytes.
func (b *block) isFull(key []byte, limit int) bool {
	return len(b.keys) >= limit || len(b.keys) > 0 && len(b.names)+len(key) > maxBlockBytes
}

// split moves the keys from the given position onward to a new block, and returns that block.
func (b *block) split(at int) *block {
	begin := len(b.names)
	if at == 0 {
		begin = 0
	} else if at < len(b.ends) {
		begin = int(b.ends[at-1])
	}

	right := &block{
		leased: b.leased,
		names:  slices.Clone(b.names[begin:]),
		ends:   slices.Clone(b.ends[at:]),
		keys:   slices.Clone(b.keys[at:]),
	}
	for i := range right.ends {
		right.ends[i] -= uint32(begin)
	}

	clear(b.keys[at:]) // let the histories be garbage collected
	b.names, b.ends, b.keys = b.names[:begin], b.ends[:at], b.keys[:at]
	b.recount()
	right.recount()
	return right
}

// join appends the keys of right, which must be the block that follows b.
func (b *block) join(right *block) {
	begin := uint32(len(b.names))
	b.names = append(b.names, right.names...)
	for _, end := range right.ends {
		b.ends = append(b.ends, begin+end)
	}
	b.keys = append(b.keys, right.keys...)
	b.leased = b.leased || right.leased
	b.recount()
}

func (b *block) recount() {
	b.live, b.newest = 0, 0
	for i := range b.keys {
		b.updateCounts(i, false)
	}
}
