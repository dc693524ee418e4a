// Package interval defines the type that every layer uses for a contiguous set of keys.
//
// The API describes such a set with a pair (key, range_end), which has three forms. An empty
// range_end means just that key, a single 0x00 byte means all keys from that key on, and anything
// else means the half-open range [key, range_end).
//
// If every layer interpreted the pair for itself, two layers could disagree. etcd once checked
// permissions for one set of keys and then watched another (GHSA-xg4h-6gfc-h4m8), and it overlooked
// open-ended ranges when checking whether puts and deletes overlap. Here [New] interprets the pair
// once, and permission checks, overlap checks and execution all use the resulting value.
package interval

import (
	"bytes"
	"fmt"
)

// An Interval is a contiguous set of keys. The zero value is the empty set. An Interval retains the
// slices that it was made from, so the caller must not modify them while the Interval is in use.
//
// Invariants:
//  1. Intervals that contain the same keys have the same shape. For example, New turns [k, k+0x00)
//     into the point k, and [k, e) with e <= k into the empty set.
//  2. The begin field is the smallest key in the set. The end field is set only if the shape is bounded.
type Interval struct {
	shape shape
	begin []byte
	end   []byte
}

type shape uint8

const (
	empty     shape = iota
	point           // exactly begin
	bounded         // begin <= k < end
	unbounded       // begin <= k
)

// New returns the interval that the API describes with the pair (key, rangeEnd).
func New(key, rangeEnd []byte) Interval {
	switch {
	case len(rangeEnd) == 0:
		return Point(key)
	case len(rangeEnd) == 1 && rangeEnd[0] == 0:
		return Interval{shape: unbounded, begin: key}
	case bytes.Compare(key, rangeEnd) >= 0:
		return Interval{}
	case isSuccessor(key, rangeEnd):
		return Point(key)
	}
	return Interval{shape: bounded, begin: key, end: rangeEnd}
}

// Point returns the interval that contains only key.
func Point(key []byte) Interval { return Interval{shape: point, begin: key} }

// All returns the interval that contains all keys.
func All() Interval { return Interval{shape: unbounded} }

// isSuccessor reports whether next is the smallest key greater than key.
func isSuccessor(key, next []byte) bool {
	return len(next) == len(key)+1 && next[len(key)] == 0 && bytes.HasPrefix(next, key)
}

// IsPoint reports whether iv contains exactly one key. If so, Begin returns that key.
func (iv Interval) IsPoint() bool { return iv.shape == point }

// IsEmpty reports whether iv contains no keys.
func (iv Interval) IsEmpty() bool { return iv.shape == empty }

// Begin returns the smallest key in iv, or nil if iv is empty.
func (iv Interval) Begin() []byte { return iv.begin }

// End returns the smallest key that is greater than all keys in iv. It returns (nil, false) if iv has
// no upper bound, and (nil, true) if iv is empty.
func (iv Interval) End() (end []byte, isBounded bool) {
	switch iv.shape {
	case point:
		return append(append(make([]byte, 0, len(iv.begin)+1), iv.begin...), 0), true
	case unbounded:
		return nil, false
	}
	return iv.end, true
}

// Contains reports whether key is in iv.
func (iv Interval) Contains(key []byte) bool {
	return iv.shape != empty && bytes.Compare(iv.begin, key) <= 0 && iv.EndsAfter(key)
}

// EndsAfter reports whether key is less than iv's upper bound. It ignores the lower bound.
func (iv Interval) EndsAfter(key []byte) bool {
	switch iv.shape {
	case point:
		return bytes.Compare(key, iv.begin) <= 0
	case bounded:
		return bytes.Compare(key, iv.end) < 0
	case unbounded:
		return true
	}
	return false
}

// String formats iv in mathematical notation, such as ["a", "c").
func (iv Interval) String() string {
	switch iv.shape {
	case point:
		return fmt.Sprintf("{%q}", iv.begin)
	case bounded:
		return fmt.Sprintf("[%q, %q)", iv.begin, iv.end)
	case unbounded:
		return fmt.Sprintf("[%q, ∞)", iv.begin)
	}
	return "{}"
}
