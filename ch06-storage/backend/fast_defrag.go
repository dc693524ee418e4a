package backend

import (
	"slices"

	bolt "go.etcd.io/bbolt"
)

// The changes type is a list of writes whose keys and values share one reusable buffer. If each key
// and value were allocated separately, a defragmentation would produce garbage equal to the size of
// the database, and the garbage collector would slow down requests.
type changes struct {
	all  []change
	data []byte
}

// keep copies b into the shared buffer and returns the copy, which is nil only if b is nil.
func (c *changes) keep(b []byte) []byte {
	if len(b) == 0 {
		return slices.Clone(b)
	}
	c.data = append(c.data, b...)
	return c.data[len(c.data)-len(b):]
}

// size returns the total size of the keys and values in bytes.
func (c *changes) size() int { return len(c.data) }

// emptied returns an empty list that reuses c's memory.
func (c *changes) emptied() changes { return changes{c.all[:0], c.data[:0]} }

// readAhead reads the next chunk that the defragmentation will copy, without holding the batch lock,
// and throws the result away. This brings the chunk's pages into memory, so that writers do not have
// to wait for the disk when [backend.copyChunk] reads the pages again under the lock.
func (b *backend) readAhead(d *defrag) {
	_ = b.db.View(func(tx *bolt.Tx) error { // View fails only if the file is closed
		if d.mappedBytes > unmapBytes {
			d.mappedBytes = 0
			unmapPages(tx)
		}

		ahead := defrag{remaining: slices.Clone(d.remaining), queue: d.spare.emptied()}
		ahead.enqueueChunk(tx, b.cfg.DefragChunk)
		d.mappedBytes += ahead.queue.size()
		return nil
	})
}
