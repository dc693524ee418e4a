//go:build ignore

// Another solution of lab 7A. `go run ./labs verify` proves that it passes, too.
package membership

import "insideetcd/ch01-intro/ids"

// RemoveMember begins with the memory.
func (c *RaftCluster) RemoveMember(id ids.ID) {
	places := c.stores()
	c.mu.Lock()
	c.removed[id] = true
	delete(c.members, id)
	places.buckets.removeMember(id)
	places.tree.removeMember(id)
	c.mu.Unlock()
}
