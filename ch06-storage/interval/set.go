package interval

import (
	"bytes"
	"slices"
	"sort"
)

// A Set is a union of intervals. It can tell whether an interval is covered by several others
// together, in the way that [a,c) and [c,e) cover [b,d) although neither does alone. The zero Set
// is empty. A Set is immutable, and so is safe for concurrent use.
//
// Invariants:
//  1. The parts are nonempty and in ascending order.
//  2. Any two parts are separated by at least one key that is in neither. An interval is therefore
//     covered either by a single part or not at all.
type Set struct{ parts []Interval }

// NewSet returns the union of intervals.
func NewSet(intervals ...Interval) Set {
	sorted := slices.DeleteFunc(slices.Clone(intervals), Interval.IsEmpty)
	slices.SortFunc(sorted, func(a, b Interval) int { return bytes.Compare(a.begin, b.begin) })

	var parts []Interval
	for _, iv := range sorted {
		if n := len(parts); n > 0 && parts[n-1].reaches(iv.begin) {
			parts[n-1] = parts[n-1].extendedTo(iv)
			continue
		}
		parts = append(parts, iv)
	}
	return Set{parts: slices.Clip(parts)}
}

// Covers reports whether every key in iv is in the set. It takes O(log n) time and does not allocate.
func (s Set) Covers(iv Interval) bool {
	if iv.IsEmpty() {
		return true
	}
	part, found := s.partContaining(iv.begin)
	return found && part.endsWithOrAfter(iv)
}

// A Seeker searches a sorted collection of keys. It returns the smallest key that is greater than or
// equal to its argument, and reports whether there is such a key.
type Seeker func(from []byte) (key []byte, found bool)

// CoversAll reports whether s contains every key in the collection that seek searches. After finding a
// key in one of s's intervals, CoversAll skips to the end of that interval. The cost therefore depends
// on the number of intervals that hold keys, and not on the number of keys.
func (s Set) CoversAll(seek Seeker) bool {
	var from []byte
	for {
		key, found := seek(from)
		if !found {
			return true
		}
		part, found := s.partContaining(key)
		if !found {
			return false
		}
		end, isBounded := part.End()
		if !isBounded {
			return true
		}
		from = end
	}
}

// partContaining returns the interval of the set that contains key, if there is one.
func (s Set) partContaining(key []byte) (part Interval, found bool) {
	i := sort.Search(len(s.parts), func(i int) bool { return bytes.Compare(s.parts[i].begin, key) > 0 })
	if i == 0 {
		return Interval{}, false
	}
	return s.parts[i-1], s.parts[i-1].EndsAfter(key)
}

// reaches reports whether key is in iv, or is the first key after the end of iv.
func (iv Interval) reaches(key []byte) bool {
	if iv.EndsAfter(key) {
		return true
	}
	if iv.shape == point {
		return isSuccessor(iv.begin, key)
	}
	return bytes.Equal(iv.end, key)
}

// extendedTo returns the union of iv and next. It requires next to begin inside iv or exactly where
// iv ends.
func (iv Interval) extendedTo(next Interval) Interval {
	if iv.endsWithOrAfter(next) {
		return iv
	}
	end, isBounded := next.End()
	if !isBounded {
		return Interval{shape: unbounded, begin: iv.begin}
	}
	return New(iv.begin, end)
}

// endsWithOrAfter reports whether iv extends at least as far as other, which must not be empty.
func (iv Interval) endsWithOrAfter(other Interval) bool {
	switch {
	case iv.shape == unbounded || other.shape == unbounded:
		return iv.shape == unbounded
	case other.shape == point:
		return iv.EndsAfter(other.begin)
	case iv.shape == point: // other is bounded
		return bytes.Compare(other.end, iv.begin) <= 0 || isSuccessor(iv.begin, other.end)
	}
	return bytes.Compare(iv.end, other.end) >= 0
}
