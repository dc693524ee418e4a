package mvcc

import (
	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch01-intro/api/wire"
	"insideetcd/ch06-storage/interval"
)

// keyOnlyBytes is an estimate of a record's size without its value, used for preallocation.
const keyOnlyBytes = 48

// lookUpKeysOnly returns the records that a read of iv at the given revision should see, without their
// values. Like [treeIndex.Revisions], it applies the limit and also returns the total number of records.
//
// Apart from the value and the lease, the key index holds everything that is in a key's newest record.
// Most records can therefore be built from the index. Only older records, and those that may have a
// lease (invariant 4 of [block]), are fetched with the record function.
func lookUpKeysOnly(
	x *treeIndex, record func(Revision) []byte, iv interval.Interval, at, limit int64,
) (kvs []mvccpb.RawKeyValue, total int64) {
	wanted, total := x.wanted(iv, at, limit)
	kvs = make([]mvccpb.RawKeyValue, 0, wanted)
	memory := make([]byte, 0, wanted*keyOnlyBytes) // earlier records stay valid if this is reallocated

	var missing []Revision // the records to fetch
	var positions []int    // where each of them belongs in kvs
	x.visitLive(iv, at, wanted, func(b *block, i int, rev Revision) {
		begin := len(memory)
		if history := &b.keys[i]; !b.leased && history.newest == rev {
			memory = appendHead(memory, rev, history.open(), b.name(i))
		} else {
			missing = append(missing, rev)
			positions = append(positions, len(kvs))
		}
		kvs = append(kvs, memory[begin:])
	})

	// Fetching may have to wait for the disk, so it must not happen while the index is locked.
	for i, kv := range lookUp(missing, record) {
		begin := len(memory)
		memory = kv.AppendWithoutValue(memory)
		kvs[positions[i]] = memory[begin:]
	}
	return kvs, total
}

// appendHead appends the fields of a put's record that come before the value. These are exactly the
// fields that the in-memory key index stores too. Their numbers are those of mvccpb.KeyValue.
func appendHead(b []byte, rev Revision, open generation, key []byte) []byte {
	b = wire.AppendBytes(b, 1, key)
	b = wire.AppendVarint(b, 2, uint64(open.created))
	b = wire.AppendVarint(b, 3, uint64(rev.Main))
	return wire.AppendVarint(b, 4, uint64(open.ver))
}
