package backend

import (
	"slices"

	bolt "go.etcd.io/bbolt"
)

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
