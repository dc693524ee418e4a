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
	x.visit(iv, at, func(m match) {
		total++
		if ro.Limit > 0 && total > ro.Limit {
			return
		}
		kv := x.recordWithoutValue(m)
		if kv == nil {
			missing = append(missing, m.rev)
			positions = append(positions, len(kvs))
		}
		kvs = append(kvs, kv)
	})

	for i, kv := range lookUp(missing, record) {
		kvs[positions[i]] = kv.WithoutValue()
	}
	return kvs, total
}

// recordWithoutValue builds the record of m from the index, or returns nil if it has to be fetched.
func (x *treeIndex) recordWithoutValue(m match) mvccpb.RawKeyValue {
	x.mu.RLock()
	defer x.mu.RUnlock()
	if m.ki.leased || m.rev != m.ki.modified {
		return nil
	}
	g := m.ki.lastGeneration()
	return encodePut(m.rev, g.created, g.ver, m.ki.key, nil, 0)
}
