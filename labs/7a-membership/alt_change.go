//go:build ignore

// This is an alternative solution to lab 7A, which `go run ./labs verify` uses to prove that the tests
// accept more than one correct answer.
package membership

import "insideetcd/ch01-intro/ids"

// RemoveMember removes a member from the cluster. This version updates the maps in memory before it
// updates the backend and the v2 store.
func (c *RaftCluster) RemoveMember(id ids.ID) {
	places := c.stores()
	c.mu.Lock()
	c.removed[id] = true
	delete(c.members, id)
	places.buckets.removeMember(id)
	places.tree.removeMember(id)
	c.mu.Unlock()
}
