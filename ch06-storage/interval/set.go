package interval

import (
	"bytes"
	"slices"
	"sort"
)

// Set is a union of intervals. It tells whether it contains all keys of an interval: [a,c) and
// [c,e) together cover [b,d), which neither of them does. The zero Set is empty. A Set never
// changes, so it needs no lock.
//
// Invariants:
//  1. parts are in ascending order, none empty.
//  2. Between two parts there is a key that is in neither. So an interval is covered by one part,
//     or not at all.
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

// Covers reports whether every key of iv is in the set; it takes O(log n) and allocates nothing.
func (s Set) Covers(iv Interval) bool {
	if iv.IsEmpty() {
		return true
	}
	part, found := s.partContaining(iv.begin)
	return found && part.endsWithOrAfter(iv)
}

// A Seeker searches a sorted collection of keys. It returns the smallest key that is not less than
// from, or false if there is none.
type Seeker func(from []byte) (key []byte, found bool)

// CoversAll reports whether every key of a collection is in the set. When it finds a key in one part
// of the set, it skips all other keys in that part. Its cost therefore depends on the number of parts
// that hold keys, and not on the number of keys.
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

// partContaining returns the part of the set that contains key, if there is one.
func (s Set) partContaining(key []byte) (part Interval, found bool) {
	i := sort.Search(len(s.parts), func(i int) bool { return bytes.Compare(s.parts[i].begin, key) > 0 })
	if i == 0 {
		return Interval{}, false
	}
	return s.parts[i-1], s.parts[i-1].EndsAfter(key)
}

// reaches reports whether key is in iv, or is the first key after it.
func (iv Interval) reaches(key []byte) bool {
	if iv.EndsAfter(key) {
		return true
	}
	if iv.shape == point {
		return isSuccessor(iv.begin, key)
	}
	return bytes.Equal(iv.end, key)
}

// extendedTo returns the union of iv with an interval that begins in it or at its end.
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

// endsWithOrAfter reports whether no key of other, which is not empty, is above iv.
func (iv Interval) endsWithOrAfter(other Interval) bool {
	switch {
	case iv.shape == unbounded || other.shape == unbounded:
		return iv.shape == unbounded
	case other.shape == point:
		return iv.EndsAfter(other.begin)
	case iv.shape == point: // other has a second key, so it may end after this one
		return bytes.Compare(other.end, iv.begin) <= 0 || isSuccessor(iv.begin, other.end)
	}
	return bytes.Compare(iv.end, other.end) >= 0
}
