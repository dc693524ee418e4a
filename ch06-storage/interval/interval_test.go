package interval

import (
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

func TestNewInterpretsKeyAndRangeEnd(t *testing.T) {
	for _, c := range []struct {
		name, key, end string
		want           string
	}{
		{"one key", "a", "", `{"a"}`},
		{"the end just above the key is one key too", "a", "a\x00", `{"a"}`},
		{"from a key on", "a", "\x00", `["a", ∞)`},
		{"everything", "\x00", "\x00", `["\x00", ∞)`},
		{"a range", "a", "c", `["a", "c")`},
		{"a prefix", "k/", "k0", `["k/", "k0")`},
		{"end equal to begin holds nothing", "a", "a", `{}`},
		{"end below begin holds nothing", "b", "a", `{}`},
		{"the first key of a directory is not one key", "a", "a/", `["a", "a/")`},
		{"longer than the successor is a range", "a", "a\x00\x00", `["a", "a\x00\x00")`},
	} {
		t.Run(c.name, func(t *testing.T) {
			require.Equal(t, c.want, New([]byte(c.key), []byte(c.end)).String())
		})
	}
	require.True(t, Interval{}.IsEmpty())
	require.False(t, Interval{}.Contains(nil))
}

// End returns the smallest key above the interval, if there is one. For a single key, End appends a zero byte,
// and must do so without writing to the caller's slice.
func TestEndIsTheSmallestKeyAbove(t *testing.T) {
	end, isBounded := Point([]byte("a")).End()
	require.True(t, isBounded)
	require.Equal(t, []byte("a\x00"), end)
	key := []byte("ab")
	_, _ = Point(key[:1]).End()
	require.Equal(t, "ab", string(key), "the bytes after the key are not changed")
	end, isBounded = New([]byte("a"), []byte("c")).End()
	require.True(t, isBounded)
	require.Equal(t, []byte("c"), end)
	_, isBounded = All().End()
	require.False(t, isBounded)
}

// onWire is a set of keys in the form that the API uses: a key and a range end.
type onWire struct{ key, end []byte }

// has reports whether the set contains key. It implements the API's three forms without using Interval.
func (w onWire) has(key string) bool {
	begin, end := string(w.key), string(w.end)
	switch end {
	case "":
		return key == begin
	case "\x00":
		return begin <= key
	}
	return begin <= key && key < end
}

// For every key of a small key space, Contains must agree with onWire.has, which implements the API's rules
// for a key and a range end without using Interval.
func TestContainsMatchesTheAPIsDefinition(t *testing.T) {
	var space [][]byte
	letters := []byte{0, 'a', 'b'}
	for _, x := range letters {
		space = append(space, []byte{x})
		for _, y := range letters {
			space = append(space, []byte{x, y}, []byte{x, y, 0})
		}
	}
	pick := rapid.Custom(func(t *rapid.T) onWire {
		key := rapid.SampledFrom(space).Draw(t, "key")
		if rapid.Bool().Draw(t, "single") {
			return onWire{key, nil}
		}
		return onWire{key, rapid.SampledFrom(space).Draw(t, "end")}
	})
	rapid.Check(t, func(t *rapid.T) {
		asked := pick.Draw(t, "interval")
		iv := New(asked.key, asked.end)
		for _, k := range space {
			require.Equal(t, asked.has(string(k)), iv.Contains(k), "the wire's meaning: %v contains %q", iv, k)
		}
	})
}
