package simdisk

import (
	"slices"
)

// sectorBytes is the unit in which a disk writes.
const sectorBytes = 512

// image is the content of a file: data, then zeros up to size.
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
		m.data = slices.Clip(m.data[:size]) // what is added later must not find the old bytes
	}
}

// readAt fills b from offset on, up to the end of the file.
func (m *image) readAt(b []byte, offset int64) (n int) {
	n = int(max(0, min(int64(len(b)), m.size-offset)))
	clear(b[:n])
	if offset < int64(len(m.data)) {
		copy(b[:n], m.data[offset:])
	}
	return n
}

func (m *image) clone() image { return image{m.size, slices.Clone(m.data)} }

// change is a write, or with nil data a new length.
type change struct {
	data   []byte
	offset int64 // of data
	size   int64 // the length afterwards
}

func (c *change) apply(m *image) {
	if c.data != nil {
		m.writeAt(c.data, c.offset)
	} else {
		m.resize(c.size)
	}
}

// content is the content of a file, whatever its names are.
//
// Invariants
//
//	C1  seen is durable with pending applied in order, unless dropped.
type content struct {
	id       uint64
	seen     image // what processes read
	durable  image // what is on the disk
	pending  []change
	reserved int64 // bytes of the disk
	dropped  bool  // a failed sync marked pages as clean that were not written
	lockedBy *file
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

// sync makes the pending changes durable. Pages that a failed sync has marked as clean are not
// written.
func (n *content) sync() {
	for i := range n.pending {
		n.pending[i].apply(&n.durable)
	}
	n.pending = nil
}

// failSync writes some of the pending sectors and marks all of them as clean.
func (n *content) failSync(loss Loss, random uint64) {
	n.durable = n.afterPowerCut(loss, random)
	n.pending = nil
	n.dropped = true
}

// dropCache makes processes see what is on the disk.
func (n *content) dropCache() {
	n.seen = n.durable.clone()
	n.pending = nil
	n.dropped = false
	n.lockedBy = nil
	n.reserved = n.seen.size
}
