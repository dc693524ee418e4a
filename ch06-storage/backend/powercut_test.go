package backend_test

import (
	"bytes"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
	bolt "go.etcd.io/bbolt"

	"insideetcd/ch06-storage/backend"
)

// After a power failure, any subset of the pages that a commit has written but not synced may be on
// disk. If the new meta page is missing or torn, the file must have the state from before the commit.
// If all pages and the new meta page are there, the commit must have taken effect. In neither
// case may the file be refused.
func TestPowerCutsWithinACommit(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 0))
	path := filepath.Join(t.TempDir(), "db")
	s := openCrashStore(t, path)
	s.b.ForceCommit() // otherwise the timer might commit just the empty buckets, which changes no pair
	var before []byte
	var cuts []powerCut
	backend.Instrument(s.b, func(name string) {
		if name == "chunk" { // the only step without the batch lock
			return
		}
		image, err := os.ReadFile(path)
		require.NoError(t, err)
		if name == "commit" {
			before = image
		} else if name == "committed" {
			cuts = append(cuts, powerCut{before, image})
		}
	})
	for i, entry := range crashLog(1) {
		s.apply(uint64(i+1), entry, true)
	}
	s.close()
	require.Greater(t, len(cuts), 10)
	for i, cut := range cuts {
		// describeImage opens a file and lists its pairs. cut.some returns the file with the old meta page and a
		// random subset of the new pages. cut.tornMeta returns it with all new pages but half of the new meta page.
		old := describeImage(t, cut.before)
		for range 3 {
			require.Equal(t, old, describeImage(t, cut.some(random)), "commit %d: some of its pages", i)
		}
		require.Equal(t, old, describeImage(t, cut.tornMeta()), "commit %d: a torn meta", i)
		require.NotEqual(t, old, describeImage(t, cut.after), "commit %d: all of its pages", i)
	}
	t.Logf("%d commits", len(cuts))
}

// powerCut holds the content of a file before and after a commit.
type powerCut struct{ before, after []byte }

var diskPage = os.Getpagesize()

// some returns the file with a random subset of the commit's pages, but with the old meta pages. The
// file may also still have its old length.
func (c powerCut) some(random *rand.Rand) []byte {
	image := bytes.Clone(c.after)
	for at := 0; at < len(image); at += diskPage {
		if isMeta := at < 2*diskPage; isMeta || random.IntN(2) == 0 {
			clear(image[at : at+diskPage])
			if at < len(c.before) {
				copy(image[at:at+diskPage], c.before[at:])
			}
		}
	}
	if random.IntN(2) == 0 {
		image = image[:len(c.before)]
	}
	return image
}

// tornMeta returns the file with all pages, but only half of the new meta.
func (c powerCut) tornMeta() []byte {
	image := bytes.Clone(c.after)
	for at := 0; at < 2*diskPage; at += diskPage {
		if !bytes.Equal(c.before[at:at+diskPage], c.after[at:at+diskPage]) {
			const half = 16 + 52 // the header, and the meta up to the middle of its transaction number
			copy(image[at+half:at+diskPage], c.before[at+half:])
			if bytes.Equal(image[at:at+diskPage], c.after[at:at+diskPage]) {
				image[at+half] ^= 0xff
			}
		}
	}
	return image
}

// describeImage opens a file like a member, and returns its content.
func describeImage(t *testing.T, image []byte) []string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "db")
	require.NoError(t, os.WriteFile(path, image, 0o600))
	f, err := backend.OpenFile(path, 0)
	require.NoError(t, err)
	defer func() { require.NoError(t, f.Close()) }()
	var list []string
	require.NoError(t, f.View(func(tx *bolt.Tx) error {
		return tx.ForEach(func(name []byte, bucket *bolt.Bucket) error {
			return bucket.ForEach(func(k, v []byte) error {
				list = append(list, string(name)+" "+string(k)+" "+string(v))
				return nil
			})
		})
	}))
	return list
}
