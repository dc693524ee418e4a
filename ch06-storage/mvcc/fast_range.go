package mvcc

import (
	"fmt"
	"slices"
	"sync"

	"insideetcd/ch01-intro/api/mvccpb"

	"google.golang.org/protobuf/encoding/protowire"
)

// This file fetches the records for a range. It reads them in the order in which they are stored on
// disk, and copies them once, into a buffer (an arena) that the server can send as it is.

// copyRecords copies records out of the backend into a single buffer. If ro.FrameTag is set, each
// record is preceded by that tag and the record's length, which makes the buffer valid protobuf:
//
//	12 0c | 0a 01 61 …   12 0d | 0a 01 62 …      tag, length, record; tag, length, record
//	        └ KVs[0]             └ KVs[1]
func copyRecords(kvs []mvccpb.RawKeyValue, ro RangeOptions) RangeResult {
	if len(kvs) == 0 {
		return RangeResult{}
	}

	size := 0
	for _, kv := range kvs {
		size += len(kv)
		if ro.FrameTag != 0 {
			size += 1 + protowire.SizeVarint(uint64(len(kv)))
		}
	}

	arena := newArena(size)
	for i, kv := range kvs {
		if ro.FrameTag != 0 {
			arena = append(arena, ro.FrameTag)
			arena = protowire.AppendVarint(arena, uint64(len(kv)))
		}
		begin := len(arena)
		arena = append(arena, kv...)
		kvs[i] = arena[begin:len(arena):len(arena)]
	}

	if ro.FrameTag != 0 {
		return RangeResult{KVs: kvs, Framed: arena}
	}
	return RangeResult{KVs: kvs}
}

// arenas is a pool of *[]byte buffers from large range results that have already been sent. Allocating
// ten megabytes for each result would cost about as much as copying the result, because the memory has
// to be cleared and the garbage collector would run after every few results.
var arenas sync.Pool

// minPooledBytes is the smallest result for which it is worth checking the pool.
const minPooledBytes = 16 << 10

// newArena returns an empty slice with room for size bytes.
func newArena(size int) []byte {
	if size >= minPooledBytes {
		arena, ok := arenas.Get().(*[]byte)
		if ok && size <= cap(*arena) && cap(*arena) <= 2*size {
			return (*arena)[:0]
		}
	}
	return make([]byte, 0, size)
}

// Recycle makes the Framed buffer of a [RangeResult] available for reuse by later calls to Range, which
// will overwrite the buffer. No part of the RangeResult may be used afterward. Calling Recycle is
// optional.
func Recycle(framed []byte) {
	arenas.Put(&framed)
}

// lookUp calls the record function once for each of revs, and returns the results in the order of
// revs. The calls are made in revision order, because that is how the backend stores the records.
func lookUp(revs []Revision, record func(Revision) []byte) []mvccpb.RawKeyValue {
	kvs := make([]mvccpb.RawKeyValue, len(revs))
	if slices.IsSortedFunc(revs, Revision.Compare) {
		for i, rev := range revs {
			kvs[i] = mustFind(rev, record)
		}
		return kvs
	}

	order := make([]int32, len(revs))
	for i := range order {
		order[i] = int32(i)
	}
	slices.SortFunc(order, func(a, b int32) int { return revs[a].Compare(revs[b]) })
	for _, i := range order {
		kvs[i] = mustFind(revs[i], record)
	}
	return kvs
}

// lookUpKeysOnly completes the result of [treeIndex.keysOnly]. It fetches the records listed in
// unknown, which the index could not reconstruct, and stores them in kvs without their values.
func lookUpKeysOnly(kvs []mvccpb.RawKeyValue, unknown []unknownRecord, record func(Revision) []byte) {
	slices.SortFunc(unknown, func(a, b unknownRecord) int { return a.rev.Compare(b.rev) })
	var memory []byte
	for _, u := range unknown {
		begin := len(memory)
		memory = mustFind(u.rev, record).AppendWithoutValue(memory)
		kvs[u.i] = memory[begin:]
	}
}

func mustFind(rev Revision, record func(Revision) []byte) mvccpb.RawKeyValue {
	found := record(rev)
	if found == nil {
		panic(fmt.Sprintf("mvcc: revision %v is in the index but not in the backend", rev))
	}
	return found
}
