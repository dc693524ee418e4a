//go:build ignore

// Another solution of lab 6.5. `go run ./labs verify` proves that it passes, too.
package mvcc

import "insideetcd/ch06-storage/backend"

func (t *storeTxnWrite) record(rev Revision) []byte {
	for _, c := range t.changes {
		if c.rev == rev {
			return c.data.record
		}
	}
	return t.batch.UnsafeGet(backend.BucketKey, rev.AppendTo(nil))
}

// End begins with the metrics and the consistent index.
func (t *storeTxnWrite) End() {
	if t.done {
		return
	}
	t.done = true
	keysTotal.Add(float64(t.keys))
	putBytesTotal.Add(float64(t.putBytes))
	countOps(t.ranges, t.puts, t.deletes)
	if t.consistentIndex > 0 {
		t.batch.UnsafeSetConsistentIndex(t.consistentIndex)
	}
	for _, c := range t.changes {
		t.batch.UnsafeSeqPut(backend.BucketKey, c.rev.AppendTo(nil), c.data.record)
	}
	t.batch.Unlock()
	defer t.s.writeMu.Unlock()
	if t.Rev() != t.beginRev {
		t.publish()
	}
}

// Abort relies on the reverse order of deferred calls.
func (t *storeTxnWrite) Abort() {
	if !t.done {
		t.done = true
		defer t.s.writeMu.Unlock()
		defer t.batch.Unlock()
		for _, c := range t.changes {
			defer t.s.kvindex.undo(c.data.record.Key(), c.before)
		}
	}
}
