package backend

import (
	"slices"

	bolt "go.etcd.io/bbolt"
)

// changes is a list whose keys and values share one buffer. With a copy of each, a defragmentation
// would turn the whole database into garbage, and requests would wait for the collector.
type changes struct {
	all  []change
	data []byte
}

// keep returns a copy of b, which is nil only if b is.
func (c *changes) keep(b []byte) []byte {
	if len(b) == 0 {
		return slices.Clone(b)
	}
	c.data = append(c.data, b...)
	return c.data[len(c.data)-len(b):]
}

func (c *changes) size() int { return len(c.data) }

func (c *changes) emptied() changes { return changes{c.all[:0], c.data[:0]} }

// readAhead reads the next slice without the batch lock, and drops it. If its pages have to come
// from the disk, no writer waits for them.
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
