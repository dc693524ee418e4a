package simdisk

import (
	"slices"
)

// sectorBytes is the unit in which a disk writes.
const sectorBytes = 512

// An image is one version of a file's contents. It consists of data, followed by zeros up to size.
type image struct {
	size int64
	data []byte
}

func (m *image) writeAt(b []byte, offset int64) {
	end := offset + int64(len(b))
	if grow := int(end) - len(m.data); grow > 0 {
		m.data = append(m.data, make([]byte, grow)...)
	}
	copy(m.data[offset:end], b)
	m.size = max(m.size, end)
}

func (m *image) resize(size int64) {
	m.size = size
	if int64(len(m.data)) > size {
		m.data = slices.Clip(m.data[:size]) // growing the file again must not bring back the old bytes
	}
}

// readAt copies the bytes at offset into b, stopping at the end of the file, and returns the number
// of bytes copied.
func (m *image) readAt(b []byte, offset int64) (n int) {
	n = int(max(0, min(int64(len(b)), m.size-offset)))
	clear(b[:n])
	if offset < int64(len(m.data)) {
		copy(b[:n], m.data[offset:])
	}
	return n
}

func (m *image) clone() image { return image{m.size, slices.Clone(m.data)} }

// A change is a write to a file or, if data is nil, a change of its length.
type change struct {
	data   []byte
	offset int64 // where data is written
	size   int64 // length of the file after the change
}

func (c *change) apply(m *image) {
	if c.data != nil {
		m.writeAt(c.data, c.offset)
	} else {
		m.resize(c.size)
	}
}

// A content is a file without its name, like an inode.
//
// Invariants:
//
//	C1  Applying the pending changes to the durable image, in order, yields the seen image, unless
//	    a failed sync has dropped some changes.
type content struct {
	id       uint64
	seen     image    // what processes read
	durable  image    // what is on the disk
	pending  []change // changes that have not been synced yet
	reserved int64    // disk space that the file occupies, in bytes
	dropped  bool     // whether a failed sync has marked unwritten pages as clean
	lockedBy *file    // the handle that holds the lock, if any
}

func (n *content) write(b []byte, offset int64) {
	c := change{data: slices.Clone(b), offset: offset, size: max(n.seen.size, offset+int64(len(b)))}
	c.apply(&n.seen)
	n.pending = append(n.pending, c)
	n.reserved = max(n.reserved, n.seen.size)
}

func (n *content) resize(size int64) {
	if size == n.seen.size {
		return
	}
	c := change{size: size}
	c.apply(&n.seen)
	n.pending = append(n.pending, c)
	n.reserved = size
}

// sync makes the pending changes durable. Changes that an earlier failed sync dropped are no longer
// pending, so they never reach the disk.
func (n *content) sync() {
	for i := range n.pending {
		n.pending[i].apply(&n.durable)
	}
	n.pending = nil
}

// failSync simulates a failed sync. Only some of the pending changes reach the disk, but all of them
// stop being pending, so a later sync does not retry the rest.
func (n *content) failSync(loss Loss, random uint64) {
	n.durable = n.afterPowerCut(loss, random)
	n.pending = nil
	n.dropped = true
}

// dropCache discards the cached version of the file, so that processes see the version on disk.
func (n *content) dropCache() {
	n.seen = n.durable.clone()
	n.pending = nil
	n.dropped = false
	n.lockedBy = nil
	n.reserved = n.seen.size
}
