package backend

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// TestKeysInAnyOrder reads keys from the disk and from the buffer, forward and backward, with small and
// large steps. Some of the keys do not exist. The result must not depend on where the previous read
// left the cursor.
func TestKeysInAnyOrder(t *testing.T) {
	b := newTestBackend(t)
	name := func(i int) string { return fmt.Sprintf("%05d", i) }
	want := map[string]string{}
	put := func(i int, value string) { b.put(BucketKey, name(i), value); want[name(i)] = value }
	for i := range 3000 { // several pages
		if i%3 != 0 {
			put(i, "disk")
		}
	}
	b.ForceCommit()
	for i := 0; i < 3000; i += 7 {
		put(i, "buffer")
	}
	b.del(BucketKey, name(10))
	delete(want, name(10))
	tx := b.ConcurrentReadTx()
	defer tx.Unlock()
	random := rand.New(rand.NewPCG(1, 2))
	look := func(i int) {
		require.Equal(t, want[name(i)], string(tx.UnsafeGet(BucketKey, []byte(name(i)))), name(i))
	}
	for _, step := range []int{1, 2, 4, 5, 50, -1, -3} {
		for i := range 3000 {
			// Wrap around at 3100, so that some reads are beyond the last key.
			look(((i*step)%3100 + 3100) % 3100)
		}
	}
	for _, i := range random.Perm(3100) {
		look(i)
		switch random.IntN(20) {
		case 0: // also uses the cursor
			keys, _ := tx.UnsafeRange(BucketKey, []byte(name(i)), nil, 0)
			require.Equal(t, want[name(i)] != "", len(keys) == 1)
		case 1:
			keys, _ := tx.UnsafeRange(BucketKey, []byte(name(i)), []byte(name(i+5)), 0)
			require.True(t, slices.IsSortedFunc(keys, slices.Compare))
		case 2:
			require.Nil(t, tx.UnsafeGet(BucketLease, []byte(name(i))), "another bucket")
		}
		look(i + 1)
	}
}

// The callback of UnsafeForEach may read from the same bucket, and must still be called once for each key.
func TestReadsInsideForEach(t *testing.T) {
	b := withLeases(t) // The lease bucket holds a=1, b=1 and c=1.
	b.ForceCommit()
	for name, tx := range map[string]ReadTx{"reader": b.ReadTx(), "batch": b.BatchTx()} {
		for kind, read := range map[string]func(){
			"get":      func() { assert.Equal(t, "1", string(tx.UnsafeGet(BucketLease, []byte("a")))) },
			"range":    func() { tx.UnsafeRange(BucketLease, []byte("a"), []byte("b"), 0) },
			"for each": func() { assert.Len(t, all(t, tx, BucketLease), 3) },
		} {
			visited := ""
			tx.Lock()
			err := tx.UnsafeForEach(BucketLease, func(k, _ []byte) error {
				visited += string(k)
				if len(visited) > 3 {
					return errors.New("the visit does not end")
				}
				read()
				return nil
			})
			tx.Unlock()
			assert.NoError(t, err, "%s, %s", name, kind)
			assert.Equal(t, "abc", visited, "%s, %s", name, kind)
		}
	}
}
