package tracker

import "fmt"

// Inflights is a sliding window of the append messages that have been sent to a follower but not yet
// acknowledged (book §3.1.5). It limits both their number and their total size, so that the leader
// does not flood a slow follower. A ring buffer records the index of the last entry in each message.
//
// This window has room for 4 messages. Three were sent, and the follower has acknowledged index 14:
//
//	buffer   11   14   20    ·
//	                   ▲ start, count 1
//
// Invariants:
//
//	F1. count ≤ size, and only the most recent message can push the total size above maxBytes.
//	F2. The recorded indexes increase, beginning with the one in buffer[start].
type Inflights struct {
	start    int    // the position in buffer of the oldest message
	count    int    // the number of messages in flight
	bytes    uint64 // their total size
	size     int    // the limit on count
	maxBytes uint64 // the limit on bytes, or 0 for no limit
	buffer   []inflight
}

type inflight struct{ index, bytes uint64 }

// NewInflights returns an empty window that is full when it holds size messages or maxBytes bytes,
// whichever comes first. If maxBytes is 0, only the number of messages is limited.
func NewInflights(size int, maxBytes uint64) *Inflights {
	return &Inflights{size: size, maxBytes: maxBytes}
}

// Clone returns an independent copy of the window.
func (in *Inflights) Clone() *Inflights {
	c := *in
	c.buffer = append([]inflight(nil), in.buffer...)
	return &c
}

// Full reports whether the leader must wait for an acknowledgment before it sends more entries.
func (in *Inflights) Full() bool {
	return in.count == in.size || (in.maxBytes != 0 && in.bytes >= in.maxBytes)
}

// Count returns the number of messages in flight.
func (in *Inflights) Count() int { return in.count }

// Indexes returns the index of the last entry in each message in flight, oldest first. The demos'
// drawings use this method.
func (in *Inflights) Indexes() (all []uint64) {
	for i := range in.count {
		all = append(all, in.buffer[(in.start+i)%len(in.buffer)].index)
	}
	return all
}

// Bytes returns the total size of the messages in flight.
func (in *Inflights) Bytes() uint64 { return in.bytes }

// Add adds a message to the window. The index argument is the index of the message's last entry, and
// bytes is the message's size. Add panics if the window is full.
func (in *Inflights) Add(index, bytes uint64) {
	if in.Full() {
		panic(fmt.Sprintf("invariant F1: message up to index %d added to a full window of %d messages, %d bytes",
			index, in.count, in.bytes))
	}

	if in.count == len(in.buffer) {
		in.grow()
	}
	in.buffer[(in.start+in.count)%len(in.buffer)] = inflight{index, bytes}
	in.count++
	in.bytes += bytes
}

// grow doubles the length of the ring buffer, up to a maximum of in.size. The buffer starts out small
// because most followers never have more than a few messages in flight.
func (in *Inflights) grow() {
	grown := make([]inflight, min(max(1, 2*len(in.buffer)), in.size))
	n := copy(grown, in.buffer[in.start:])
	copy(grown[n:], in.buffer[:in.start])
	in.start, in.buffer = 0, grown
}

// FreeLE removes from the window every message whose last entry is at or before index. The leader calls
// FreeLE when the follower acknowledges that index.
func (in *Inflights) FreeLE(index uint64) {
	for in.count > 0 && in.buffer[in.start].index <= index {
		in.bytes -= in.buffer[in.start].bytes
		in.start = (in.start + 1) % len(in.buffer)
		in.count--
	}
}

func (in *Inflights) reset() { in.start, in.count, in.bytes = 0, 0, 0 }
