package interval

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

// The first case is the example in the comment on type Set.
func TestASetCoversTheUnionOfItsIntervals(t *testing.T) {
	between := func(from, to string) Interval { return New([]byte(from), []byte(to)) }
	from := func(key string) Interval { return New([]byte(key), []byte{0}) }
	key := func(key string) Interval { return Point([]byte(key)) }
	for _, row := range []struct {
		name    string
		set     []Interval
		iv      Interval
		covered bool
	}{
		{"two intervals together", []Interval{between("c", "e"), between("a", "c")}, between("b", "d"), true},
		{"a gap of one key", []Interval{between("a", "c"), between("c\x00", "e")}, between("b", "d"), false},
		{"a filled gap", []Interval{between("a", "c"), key("c"), between("c\x00", "e")}, between("b", "d"), true},
		{"beyond the end", []Interval{between("a", "c")}, between("b", "c\x00"), false},
		{"the same interval", []Interval{between("a", "c")}, between("a", "c"), true},
		{"before the beginning", []Interval{between("b", "c")}, between("a", "c"), false},
		{"a key", []Interval{key("k")}, key("k"), true},
		{"a key does not cover a range", []Interval{key("k")}, between("k", "l"), false},
		{"a key does not cover an open range", []Interval{key("k")}, from("k"), false},
		{"two keys next to each other", []Interval{key("k"), key("k\x00")}, between("k", "k\x00\x00"), true},
		{"a bounded range does not cover an open one", []Interval{between("a", "\xff\xff\xff")}, from("b"), false},
		{"an open range covers itself", []Interval{from("b")}, from("b"), true},
		{"an open range covers a later key", []Interval{from("b")}, key("z"), true},
		{"an open range does not cover an earlier key", []Interval{from("b")}, key("a"), false},
		{"bounded meets open", []Interval{between("a", "c"), from("c")}, from("b"), true},
		{"the shorter one comes later", []Interval{from("a"), between("b", "c")}, from("b"), true},
		{"an empty interval is always covered", nil, between("b", "a"), true},
		{"an empty interval covers no key", []Interval{between("b", "a")}, key("b"), false},
	} {
		require.Equal(t, row.covered, NewSet(row.set...).Covers(row.iv), row.name)
	}
}

// A random set must cover a random interval exactly if each key of the interval is in the set. The test uses
// so few distinct bounds that it can try the keys one by one. It also checks that parts of the set that touch
// have been merged.
func TestASetHoldsTheKeysOfItsIntervals(t *testing.T) {
	letters := []byte{0, 1, 'a', 0xff}
	keys := [][]byte{{}}
	for _, x := range letters {
		keys = append(keys, []byte{x})
		for _, y := range letters {
			keys = append(keys, []byte{x, y}, []byte{x, y, 0})
		}
	}
	draw := rapid.Custom(func(t *rapid.T) Interval {
		return New(rapid.SampledFrom(keys).Draw(t, "key"), rapid.SampledFrom(keys).Draw(t, "end"))
	})
	rapid.Check(t, func(t *rapid.T) {
		ivs := rapid.SliceOfN(draw, 0, 6).Draw(t, "set")
		set, asked := NewSet(ivs...), draw.Draw(t, "asked")
		want := true
		has := func(k []byte) bool {
			for _, iv := range ivs {
				if iv.Contains(k) {
					return true
				}
			}
			return false
		}
		// All keys strictly between two neighboring bounds behave alike, so it is enough to probe the
		// smallest of them, which is the successor of the lower bound.
		for _, k := range keys {
			for _, probe := range [][]byte{k, append(bytes.Clone(k), 0)} {
				want = want && (!asked.Contains(probe) || has(probe))
			}
		}

		// An endless interval also contains keys above all the bounds.
		if _, isBounded := asked.End(); !isBounded {
			want = want && has([]byte{0xff, 0xff, 0xff, 0xff})
		}
		if got := set.Covers(asked); got != want {
			t.Fatalf("%v covers %v: %v, want %v", ivs, asked, got, want)
		}
		for i := 1; i < len(set.parts); i++ {
			if set.parts[i-1].reaches(set.parts[i].begin) {
				t.Fatalf("invariant 2: %v and %v of %v should be one", set.parts[i-1], set.parts[i], ivs)
			}
		}
	})
}

func TestCoversAllocatesNothing(t *testing.T) {
	set := NewSet(New([]byte("a"), []byte("c")), Point([]byte("k")), New([]byte("x"), []byte{0}))
	begin, end := []byte("b"), []byte("c")
	require.Zero(t, testing.AllocsPerRun(100, func() {
		if !set.Covers(New(begin, end)) || set.Covers(Point(end)) {
			panic("wrong")
		}
	}))
}

// seekerOf returns a Seeker for keys, and the number of times that it has been called.
func seekerOf(keys []string) (seek Seeker, calls *int) {
	sorted := slices.Sorted(slices.Values(keys))
	calls = new(int)
	return func(from []byte) ([]byte, bool) {
		*calls++
		i, _ := slices.BinarySearch(sorted, string(from))
		if i == len(sorted) {
			return nil, false
		}
		return []byte(sorted[i]), true
	}, calls
}

func TestCoversAllAgreesWithCheckingEachKey(t *testing.T) {
	key := rapid.SampledFrom([]string{"", "\x00", "a", "a\x00", "a\x00\x00", "aa", "b", "b\x00", "c", "\xff"})
	iv := rapid.Custom(func(t *rapid.T) Interval {
		return New([]byte(key.Draw(t, "begin")), []byte(key.Draw(t, "end")))
	})
	rapid.Check(t, func(t *rapid.T) {
		intervals := rapid.SliceOfN(iv, 0, 6).Draw(t, "intervals")
		keys := rapid.SliceOfN(key, 0, 4).Draw(t, "keys")

		want := true
		for _, k := range keys {
			want = want && slices.ContainsFunc(intervals, func(iv Interval) bool { return iv.Contains([]byte(k)) })
		}
		seek, _ := seekerOf(keys)
		require.Equal(t, want, NewSet(intervals...).CoversAll(seek))
	})
}

// CoversAll reports whether every existing key lies in the set. Of the set's three parts, two hold 1,000 keys each,
// but CoversAll must look at only the first key of each.
func TestCoversAllLooksAtOneKeyInEachPart(t *testing.T) {
	var keys []string
	for i := range 1000 {
		keys = append(keys, fmt.Sprint("a", i), fmt.Sprint("x", i))
	}
	set := NewSet(New([]byte("a"), []byte("b")), Point([]byte("k")), New([]byte("x"), []byte("y")))

	seek, calls := seekerOf(keys)
	require.True(t, set.CoversAll(seek))
	require.Equal(t, 3, *calls, "it finds a0, then x0, and then nothing")

	seek, _ = seekerOf(append(keys, "b"))
	require.False(t, set.CoversAll(seek), "b lies between two parts")
}
