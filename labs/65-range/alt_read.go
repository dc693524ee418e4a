//go:build ignore

// Another solution of lab 6.5. `go run ./labs verify` proves that it passes, too.
package mvcc

import "insideetcd/ch06-storage/interval"

func (t *storeTxnRead) begin() {
	t.s.mu.Lock()
	t.rev = t.s.currentRev
	t.firstRev = t.s.compactRev
	t.readers = t.s.readers
	t.readers.open++
	t.s.mu.Unlock()
}

// rangeKeys counts separately, and has one exit for all kinds of results.
func rangeKeys(x *treeIndex, record func(Revision) []byte, firstRev, rev int64, iv interval.Interval, ro RangeOptions) (RangeResult, error) {
	if ro.Rev < 1 {
		ro.Rev = rev
	}
	if ro.Rev < firstRev {
		return RangeResult{Count: -1}, ErrCompacted
	}
	if ro.Rev > rev {
		return RangeResult{Count: -1, Rev: rev}, ErrFutureRev
	}
	var res RangeResult
	switch {
	case ro.Count:
	case ro.KeysOnly:
		kvs, unknown, _ := x.keysOnly(iv, ro.Rev, ro.Limit)
		lookUpKeysOnly(kvs, unknown, record)
		res = copyRecords(kvs, ro)
	default:
		revs, _ := x.Revisions(iv, ro.Rev, ro.Limit)
		res = copyRecords(lookUp(revs, record), ro)
	}
	res.Rev, res.Count = rev, x.count(iv, ro.Rev)
	return res, nil
}
