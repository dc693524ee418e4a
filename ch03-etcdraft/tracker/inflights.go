package tracker

import "fmt"

// Inflights is the window of append messages that a follower has not acknowledged. It has the last
// index of each in a ring, and is limited in messages and in bytes. See book §3.1.5.
//
// Example of a window of 4 messages after 11, 14, 20 were sent and 14 acknowledged:
//
//	buffer   11   14   20    ·
//	                   ▲ start, count 1
//
// Invariants:
//
//	F1. count ≤ size; bytes may exceed maxBytes only by the last message.
//	F2. indexes increase from start on.
type Inflights struct {
	start    int    // the position in buffer of the oldest message
	count    int    // the number of messages in flight
	bytes    uint64 // their total size
	size     int    // the limit on count
	maxBytes uint64 // the limit on bytes, or 0 for no limit
	buffer   []inflight
}

type inflight struct{ index, bytes uint64 }

// NewInflights returns an empty window of at most size messages, which is also full when their
// entries reach maxBytes bytes, unless maxBytes is 0.
func NewInflights(size int, maxBytes uint64) *Inflights {
	return &Inflights{size: size, maxBytes: maxBytes}
}

// Clone returns a window with the same contents that shares nothing with in.
func (in *Inflights) Clone() *Inflights {
	c := *in
	c.buffer = append([]inflight(nil), in.buffer...)
	return &c
}

// Full reports whether no message may be sent until one is acknowledged.
func (in *Inflights) Full() bool {
	return in.count == in.size || (in.maxBytes != 0 && in.bytes >= in.maxBytes)
}

// Count returns the number of messages in flight.
func (in *Inflights) Count() int { return in.count }

// Indexes returns the last index of each message in flight, for drawings.
func (in *Inflights) Indexes() (all []uint64) {
	for i := range in.count {
		all = append(all, in.buffer[(in.start+i)%len(in.buffer)].index)
	}
	return all
}

// Bytes returns the bytes in flight.
func (in *Inflights) Bytes() uint64 { return in.bytes }

// Add records a message whose last entry is at index. It panics if the window is full.
func (in *Inflights) Add(index, bytes uint64) {
	if in.Full() {
		panic(fmt.Sprintf("invariant F1: message up to index %d added to a full window of %d messages, %d bytes", index, in.count, in.bytes))
	}
	if in.count == len(in.buffer) {
		in.grow()
	}
	in.buffer[(in.start+in.count)%len(in.buffer)] = inflight{index, bytes}
	in.count++
	in.bytes += bytes
}

// grow doubles the ring, up to size. Most followers never have more than a few messages in flight,
// so the ring begins small.
func (in *Inflights) grow() {
	grown := make([]inflight, min(max(1, 2*len(in.buffer)), in.size))
	n := copy(grown, in.buffer[in.start:])
	copy(grown[n:], in.buffer[:in.start])
	in.start, in.buffer = 0, grown
}

// FreeLE removes all messages up to index from the window: the follower has their entries.
func (in *Inflights) FreeLE(index uint64) {
	for in.count > 0 && in.buffer[in.start].index <= index {
		in.bytes -= in.buffer[in.start].bytes
		in.start = (in.start + 1) % len(in.buffer)
		in.count--
	}
}

func (in *Inflights) reset() { in.start, in.count, in.bytes = 0, 0, 0 }
