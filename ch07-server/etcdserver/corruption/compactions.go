package corruption

import (
	"context"
	"slices"
	"sync"

	"insideetcd/ch07-server/api/peerhttp"
	"insideetcd/ch07-server/statemachine"
)

// A compaction is an entry of the log, so all members execute it in the same state. So that is a
// good moment to hash their data: a member can return the hash later, and need not read its data
// again. Etcd has this check since 3.5; members of 3.4 have no such hashes, and count as unknown.

// compactionsKept is how many hashes a member remembers.
const compactionsKept = 10

// compactionHashes has the hashes of the last compactions, the newest last. Revision is the
// compacted revision, CompactRevision that of the compaction before.
type compactionHashes struct {
	mu   sync.Mutex
	last []peerhttp.Hash
}

func (c *compactionHashes) add(h peerhttp.Hash) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.last) == compactionsKept {
		c.last = slices.Delete(c.last, 0, 1)
	}
	c.last = append(c.last, h)
}

func (c *compactionHashes) newest() (peerhttp.Hash, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.last) == 0 {
		return peerhttp.Hash{}, false
	}
	return c.last[len(c.last)-1], true
}

func (c *compactionHashes) at(revision int64) (peerhttp.Hash, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	i := slices.IndexFunc(c.last, func(h peerhttp.Hash) bool { return h.Revision == revision })
	if i < 0 {
		return peerhttp.Hash{}, false
	}
	return c.last[i], true
}

// KeepHash waits for the hash of a compaction, and keeps it if there is one.
func (c *Checker) KeepHash(finish func() (statemachine.CompactionHash, bool)) {
	if h, ok := finish(); ok {
		c.compactions.add(peerhttp.Hash(h))
	}
}

// CheckCompaction is CheckData for the data at the last compaction. It must not be called
// concurrently.
func (c *Checker) CheckCompaction(ctx context.Context) {
	hash, ok := c.compactions.newest()
	if !ok || hash.Revision == c.compared {
		return
	}
	findings := c.compareWith(ctx, hash)
	if unsure := of(findings, unknown); len(unsure) == 0 {
		c.compared = hash.Revision
	} else {
		c.Log.Debug("could not compare the last compaction of all members", "revision", hash.Revision, "members", list(unsure))
	}
	c.raiseAlarms(ctx, findings)
}
