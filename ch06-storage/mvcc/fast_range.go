package mvcc

import (
	"sync"

	"insideetcd/ch01-intro/api/mvccpb"

	"google.golang.org/protobuf/encoding/protowire"
)

// This file copies the records of a range once, into a buffer (an arena) that the server can send as it is.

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
