package mvcc

import (
	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch06-storage/interval"
)

// listFromIndex is a shortcut for a list without values. It returns what [readRecords] would, but builds
// most records from the key index, which holds everything in a key's newest record except the value and
// the lease. Only older records, and those that may have a lease, are fetched with the record function.
func listFromIndex(
	x *treeIndex, record func(Revision) []byte, iv interval.Interval, at int64, ro RangeOptions,
) (kvs []mvccpb.RawKeyValue, total int64) {
	var missing []Revision // the records to fetch
	var positions []int    // where each of them belongs in kvs
	x.visit(iv, at, func(ki *keyIndex, rev Revision) {
		total++
		if ro.Limit > 0 && total > ro.Limit {
			return
		}
		if ki.leased || rev != ki.modified {
			missing = append(missing, rev)
			positions = append(positions, len(kvs))
			kvs = append(kvs, nil)
			return
		}
		g := ki.lastGeneration()
		kvs = append(kvs, encodePut(rev, g.created, g.ver, ki.key, nil, 0))
	})

	// Fetching may have to wait for the disk, so it must not happen while the index is locked.
	for i, kv := range lookUp(missing, record) {
		kvs[positions[i]] = kv.WithoutValue()
	}
	return kvs, total
}
