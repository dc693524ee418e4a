package mvcc

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// A batch is sorted by key, but the records of each key must stay in order. This must also hold for
// keys that share their first bytes, and for a key that is a prefix of another.
func TestABatchKeepsTheOrderOfAKey(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	keys := []string{"k", "k\x00", "k\x00\x00", "k12345678", "k123456789", "k12345678\x00", "k\xff", "ka"}
	for _, prefix := range []string{"", "/registry/pods/", "\x00", "k"} {
		r := restorer{}
		for range 300 {
			r.batch = append(r.batch, restoredChange{key: []byte(prefix + keys[random.IntN(len(keys))])})
		}
		want := make([]int, len(r.batch))
		for i := range want {
			want[i] = i
		}
		slices.SortStableFunc(want, func(a, b int) int { return bytes.Compare(r.batch[a].key, r.batch[b].key) })
		var got []int
		for _, place := range r.byKey() {
			got = append(got, place.i)
		}
		require.Equal(t, want, got, "a batch keeps the order of a key: prefix %q", prefix)
	}
	require.Empty(t, (&restorer{}).byKey())

	// Each entry prints as {head position}. The head is a number made from the eight bytes after the prefix
	// that all keys share. Equal keys have no such bytes, so their head is 0, and they keep their positions.
	same := restorer{batch: slices.Repeat([]restoredChange{{key: []byte("same")}}, 3)}
	require.Equal(t, "[{0 0} {0 1} {0 2}]", fmt.Sprint(same.byKey()))
}
