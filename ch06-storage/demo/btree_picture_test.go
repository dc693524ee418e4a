package demo

import (
	"testing"

	"github.com/stretchr/testify/require"
	bolt "go.etcd.io/bbolt"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch06-storage/backend"
)

func TestAStripHasTheLeavesOfBboltAndTheChangedOnesInInk(t *testing.T) {
	f := openBoltFile()
	defer f.remove()
	f.commit(1000, 200, revisionKey)
	before := f.leaves()
	f.commit(2, 200, func(i int) []byte { return revisionKey(999 * i) }) // the first record and the last
	strip := btreeStrip(lang.Text{}, before, f.leaves(), 0)

	var leaves int
	require.NoError(t, f.View(func(tx *bolt.Tx) error {
		leaves = tx.Bucket(backend.BucketKey.Name()).Stats().LeafPageN
		return nil
	}))
	require.Equal(t, leaves, strip.Pages)
	require.Equal(t, [][2]int{{0, 1}, {leaves - 1, leaves}}, strip.Ink)
}
