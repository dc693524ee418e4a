package corruption

import (
	"context"
	"slices"
	"sync"

	"insideetcd/ch07-server/api/peerhttp"
	"insideetcd/ch07-server/statemachine"
)

// A compaction is a log entry, so every member executes it in the same state. That makes a compaction
// a good moment to hash the data, and a member can report that hash later without reading anything
// again. Comparing these hashes was introduced in etcd 3.5. Members that run 3.4 have no such hashes,
// so their verdict is unknown.

// compactionsKept is the number of compaction hashes that a member remembers.
const compactionsKept = 10

// compactionHashes holds the hashes of the most recent compactions, oldest first. In each hash,
// Revision is the revision of its compaction, and CompactRevision is that of the compaction before.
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

// KeepHash calls finish to compute the hash for a compaction and, if that succeeds, stores the hash
// for later comparisons.
func (c *Checker) KeepHash(finish func() (statemachine.CompactionHash, bool)) {
	if h, ok := finish(); ok {
		c.compactions.add(peerhttp.Hash(h))
	}
}

// CheckCompaction is like CheckData, but compares the hashes that were computed at the most recent
// compaction. It must not be called concurrently with itself.
func (c *Checker) CheckCompaction(ctx context.Context) {
	hash, ok := c.compactions.newest()
	if !ok || hash.Revision == c.compared {
		return
	}

	findings := c.compareWith(ctx, hash)
	if unsure := of(findings, unknown); len(unsure) == 0 {
		c.compared = hash.Revision
	} else {
		c.Log.Debug("could not compare the last compaction of all members",
			"revision", hash.Revision, "members", list(unsure))
	}
	c.raiseAlarms(ctx, findings)
}
