package backend

import (
	"bytes"
	"encoding/binary"
	"flag"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	bolt "go.etcd.io/bbolt"

	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch06-storage/backend/pages"
)

var damageStep = flag.Int("damage.step", 499, "the damage test tries each n-th byte; 1 tries all")

// grown creates a file that has branch pages, leaf pages, inline buckets and free pages. If
// withFreelist is set, the file also stores the list of free pages.
func grown(t *testing.T, withFreelist bool) (path string) {
	path = filepath.Join(t.TempDir(), "db")
	db, err := bolt.Open(path, 0o600, &bolt.Options{NoFreelistSync: !withFreelist, NoSync: true, PageSize: 1024})
	require.NoError(t, err)
	fill := func(from, to int, del bool) {
		require.NoError(t, db.Update(func(tx *bolt.Tx) error {
			key, err := tx.CreateBucketIfNotExists([]byte("key"))
			require.NoError(t, err)
			lease, err := tx.CreateBucketIfNotExists([]byte("lease"))
			require.NoError(t, err)
			for i := from; i < to; i++ {
				if k := fmt.Appendf(nil, "%08d", i); del {
					require.NoError(t, key.Delete(k))
				} else {
					require.NoError(t, key.Put(k, bytes.Repeat([]byte{'x'}, 30+i%7*i%400)))
				}
			}
			return lease.Put([]byte("l"), []byte("inline"))
		}))
	}
	fill(0, 150, false)
	fill(20, 60, true)
	fill(150, 153, false)
	require.NoError(t, db.Close())
	return path
}

// OpenFile accepts and describes an intact file, whether or not the file stores its freelist. The test's file
// has pages of 1,024 bytes. It was given 153 keys, of which 40 were deleted.
func TestUndamagedFilesPass(t *testing.T) {
	for _, withFreelist := range []bool{true, false} {
		f, err := OpenFile(grown(t, withFreelist), 0)
		require.NoError(t, err)
		info := f.info
		require.Equal(t, withFreelist, info.Freelist != pages.NoFreelist)
		require.EqualValues(t, 1024, info.PageSize)

		// A new bbolt file is at transaction 1, and filling this one took three more.
		require.EqualValues(t, 4, info.Tx)
		require.NoError(t, f.Close())
	}
}

// Open must refuse a damaged file, whether it is bbolt or package pages that finds the damage, and must not write
// to the file. Pages have 1,024 bytes here, and the first two are the meta pages.
func TestADamagedFileIsRefusedUnchanged(t *testing.T) {
	for _, c := range []struct {
		name   string
		damage func(image []byte) []byte
		want   string
	}{
		{"not a database", func([]byte) []byte { return bytes.Repeat([]byte("no database"), 10_000) }, "invalid database"},
		{"a few bytes", func(image []byte) []byte { return []byte("etcd") }, "invalid database"},
		// In a meta page, byte 20 is part of the version, and byte 60 is in a field that the checksum covers.
		{"both metas", func(image []byte) []byte { image[20]++; image[1024+20]++; return image }, "version mismatch"},
		{"checksums", func(image []byte) []byte { image[60]++; image[1024+60]++; return image }, "checksum error"},
		{"the tree", func(image []byte) []byte { clear(image[2*1024:]); return image }, "says that it is page 0"},
	} {
		t.Run(c.name, func(t *testing.T) {
			path := grown(t, true)
			image, err := os.ReadFile(path)
			require.NoError(t, err)
			image = c.damage(image)
			require.NoError(t, os.WriteFile(path, image, 0o600))
			_, err = Open(Config{Path: path, Logger: quiet})
			require.ErrorIs(t, err, ErrDamaged)
			require.ErrorContains(t, err, path)
			require.ErrorContains(t, err, c.want)
			require.ErrorContains(t, err, "replace this member")
			requireUnchanged(t, path, image)
		})
	}
}

// The freelist can be derived from the tree, so damage to it costs a warning and no data. Its page holds
// the length of the list at byte 10, and the first page number at byte 16.
func TestADamagedFreelistIsRebuilt(t *testing.T) {
	for name, damage := range map[string]func(list []byte, m pages.Meta){
		"zeroed":              func(list []byte, _ pages.Meta) { clear(list) },
		"lists a page in use": func(list []byte, m pages.Meta) { binary.NativeEndian.PutUint64(list[16:], m.Root) },
		"lists no real page":  func(list []byte, m pages.Meta) { binary.NativeEndian.PutUint64(list[16:], m.Pages) },
		"too long":            func(list []byte, _ pages.Meta) { binary.NativeEndian.PutUint16(list[10:], 1000) },
	} {
		t.Run(name, func(t *testing.T) {
			path := grown(t, true)   // The file stores its freelist, and has pages of 1,024 bytes.
			want := pairsOf(t, path) // This is a hash of all pairs.
			intact, err := checkFile(path)
			require.NoError(t, err)
			image, err := os.ReadFile(path)
			require.NoError(t, err)
			damage(image[intact.Freelist*1024:][:1024], intact.Meta)
			require.NoError(t, os.WriteFile(path, image, 0o600))

			f, err := OpenFile(path, 0)
			require.NoError(t, err)
			require.ErrorContains(t, f.info.FreelistErr, "freelist on page")
			require.NoError(t, f.Close())
			requireUnchanged(t, path, image)

			var log bytes.Buffer
			logger := slog.New(slog.NewTextHandler(&log, nil))
			b, err := newBackend(Config{Path: path, UnsafeNoFsync: true, Logger: logger})
			require.NoError(t, err)
			require.Contains(t, log.String(), `level=WARN msg="rebuilding the damaged list of free pages`)
			require.Equal(t, want, pairsOf(t, path, b))
			b.put(BucketKey, "new", "1")
			require.NoError(t, b.Close())

			repaired, err := checkFile(path)
			require.NoError(t, err)
			require.True(t, repaired.Freelist != pages.NoFreelist)
			require.NoError(t, repaired.FreelistErr)
			require.Equal(t, intact.Pages, repaired.Pages, "the free pages are used again")
		})
	}
}

func requireUnchanged(t *testing.T, path string, image []byte) {
	t.Helper()
	now, err := os.ReadFile(path)
	require.NoError(t, err)
	require.True(t, bytes.Equal(image, now), "a refused file is not changed")
	requireOnlyFile(t, path)
}

// TestRandomDamageIsRefusedOrHarmless damages a file in many places by zeroing sectors, flipping bits
// and truncating it. Open must either refuse the file and leave it unchanged, or return a backend that
// can be read completely and written. The data may be wrong, because bbolt's pages have no checksums,
// but nothing may panic or read outside the file.
func TestRandomDamageIsRefusedOrHarmless(t *testing.T) {
	testenv.Long(t)
	start := time.Now()
	var refused, same, different int
	for _, withFreelist := range []bool{true, false} {
		path := grown(t, withFreelist)
		sound, err := os.ReadFile(path)
		require.NoError(t, err)
		want := pairsOf(t, path)
		try := func(what string, damaged []byte) {
			require.NoError(t, os.WriteFile(path, damaged, 0o600))
			b, err := newBackend(Config{
				Path: path, UnsafeNoFsync: true, Logger: quiet, BatchInterval: time.Hour, MmapSize: 1,
			})
			if err != nil {
				refused++
				require.ErrorIs(t, err, ErrDamaged, what)
				requireUnchanged(t, path, damaged)
				return
			}
			if got := pairsOf(t, path, b); got == want {
				same++
			} else {
				different++
			}
			b.write(func(tx BatchTx) {
				tx.UnsafeCreateBucket(BucketAlarm)
				tx.UnsafePut(BucketAlarm, []byte("a"), nil)
			})
			require.NoError(t, b.Close(), what)
		}
		for at := 0; at < len(sound); at += *damageStep {
			damaged := bytes.Clone(sound)
			damaged[at] ^= 0xff
			try(fmt.Sprintf("byte %d", at), damaged)
			damaged[at] = sound[at] ^ 1<<(at%8)
			try(fmt.Sprintf("bit %d of byte %d", at%8, at), damaged)
		}
		for at := 0; at < len(sound); at += sector {
			damaged := bytes.Clone(sound)
			clear(damaged[at : at+sector])
			try(fmt.Sprintf("sector at %d zero", at), damaged)
			try(fmt.Sprintf("cut at %d", at), sound[:at])
		}
	}
	t.Logf("%d damaged files: %d refused, %d read as before, %d read as something else, in %s",
		refused+same+different, refused, same, different, time.Since(start).Round(time.Millisecond))
	require.Positive(t, refused)
	require.Positive(t, same)
}

// pairsOf returns a hash of everything in a file.
func pairsOf(t *testing.T, path string, opened ...*backend) string {
	if len(opened) == 0 {
		b, err := newBackend(Config{Path: path, Logger: quiet, MmapSize: 1})
		require.NoError(t, err)
		defer func() { require.NoError(t, b.Close()) }()
		opened = append(opened, b)
	}
	sum, err := opened[0].Hash(nil)
	require.NoError(t, err)
	return fmt.Sprintf("%08x", sum)
}

// If the power fails while the file is first created, the next Open creates it again. In each case, nothing
// beyond the offset named cut has reached the disk, so the rest of the file is either missing or zero. A file
// that such a failure cannot explain must be refused instead.
func TestATornNewFileIsCreatedAgain(t *testing.T) {
	image := pages.InitialImage(os.Getpagesize())
	path := filepath.Join(t.TempDir(), "db")
	for _, cut := range []int{0, sector, 3 * sector, os.Getpagesize(), len(image) - sector} {
		for _, size := range []int{cut, len(image)} {
			torn := make([]byte, size)
			copy(torn, image[:cut])
			if size > 0 && cut > 0 {
				clear(torn[:sector]) // The meta pages did not reach the disk either.
				clear(torn[min(os.Getpagesize(), size):min(os.Getpagesize()+sector, size)])
			}
			require.NoError(t, os.WriteFile(path, torn, 0o600))
			b := openTest(t, Config{Path: path})
			b.write(func(tx BatchTx) { tx.UnsafeCreateBucket(BucketKey) })
			b.put(BucketKey, "a", "1")
			require.NoError(t, b.Close(), "cut at %d of %d", cut, size)
			b = openTest(t, Config{Path: path})
			require.Equal(t, map[string]string{"a": "1"}, b.now(t, BucketKey))
			require.NoError(t, b.Close())
		}
	}
	refused := func(torn []byte) func(t *testing.T) {
		return func(t *testing.T) {
			require.NoError(t, os.WriteFile(path, torn, 0o600))
			_, err := Open(Config{Path: path, Logger: quiet})
			require.ErrorIs(t, err, ErrDamaged)
			requireUnchanged(t, path, torn)
		}
	}
	other := make([]byte, len(image))
	other[len(other)-1] = 1
	t.Run("but not if the file has anything else", refused(other))
	t.Run("nor if it is longer than the first write", refused(make([]byte, len(image)+sector)))
}

// Open refuses a file with data that only later versions of etcd maintain, because that data would become
// stale as soon as this version wrote to the file. In each case, want is a part of the error, or empty if Open
// must accept the file.
func TestLaterVersionsAreRefused(t *testing.T) {
	for _, c := range []struct{ bucket, key, value, want string }{
		// These two keys of etcd 3.5 are accepted, because the backend deletes them before they become stale.
		{"meta", "term", "\x00\x00\x00\x00\x00\x00\x00\x02", ""},
		{"meta", "confState", `{"voters":[1],"auto_leave":false}`, ""},
		{"meta", "storageVersion", "3.6.0", "meta/storageVersion has been maintained since etcd 3.6"},
		{"cluster", "downgrade", `{"target-version":"","enabled":false}`, "cluster/downgrade has been maintained since etcd 3.5"},
		{"cluster", "clusterVersion", "3.6.0", "agreed on version 3.6.0"},
		{"cluster", "clusterVersion", "3.5.0", ""},
		{"cluster", "clusterVersion", "4.0.0", "agreed on version 4.0.0"},
		{"cluster", "clusterVersion", "3.4.0", ""},
		{"cluster", "clusterVersion", "3.4.23", ""},
		{"cluster", "clusterVersion", "3.3.0", ""},
	} {
		t.Run(c.bucket+"/"+c.key+"="+c.value, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "db")
			db, err := bolt.Open(path, 0o600, nil)
			require.NoError(t, err)
			require.NoError(t, db.Update(func(tx *bolt.Tx) error {
				bucket, err := tx.CreateBucket([]byte(c.bucket))
				require.NoError(t, err)
				return bucket.Put([]byte(c.key), []byte(c.value))
			}))
			require.NoError(t, db.Close())
			image, err := os.ReadFile(path)
			require.NoError(t, err)
			b, err := Open(Config{Path: path, Logger: quiet})
			if c.want == "" {
				require.NoError(t, err)
				require.NoError(t, b.Close())
			} else {
				require.ErrorIs(t, err, ErrLaterVersion, "later versions are refused: their data would be wrong after a change")
				require.ErrorContains(t, err, c.want)
			}
			requireUnchanged(t, path, image)
		})
	}
}

// etcd 3.5 stores a term and a confState that belong to the consistent index. They must be deleted when
// the index changes, but not earlier.
func TestTermAndConfStateAreDeletedWithTheOldIndex(t *testing.T) {
	path := filepath.Join(t.TempDir(), "db")
	b := openTest(t, Config{Path: path})
	defer func() { require.NoError(t, b.Close()) }()
	b.write(func(tx BatchTx) { tx.UnsafeCreateBucket(BucketMeta) })
	b.put(BucketMeta, "term", "2")
	b.put(BucketMeta, "confState", "{}")
	b.ForceCommit()
	require.Len(t, b.now(t, BucketMeta), 2)
	b.write(func(tx BatchTx) { tx.UnsafeSetConsistentIndex(7) })
	b.ForceCommit()
	want := map[string]string{string(MetaConsistentIndex): "\x00\x00\x00\x00\x00\x00\x00\x07"}
	require.Equal(t, want, b.now(t, BucketMeta),
		"a later version must not use the term of another index")
}

// A process may find out only after Open that it must not use the file, so opening and closing it must
// not change it.
func TestOpeningAndClosingWritesNothing(t *testing.T) {
	// The file already has a freelist, so bbolt has no reason to add one.
	path := grown(t, true)
	image, err := os.ReadFile(path)
	require.NoError(t, err)
	b, err := Open(Config{Path: path, Logger: quiet})
	require.NoError(t, err)
	b.BatchTx().Lock()
	b.BatchTx().UnsafeCreateBucket(BucketKey) // The bucket already exists.
	b.BatchTx().Unlock()
	b.ForceCommit()
	require.NoError(t, b.Close())
	requireUnchanged(t, path, image)
}

// A short freelist is stored in the file, so that the next start does not have to read all pages. A
// long one is not stored, because it would make every commit expensive.
func TestAShortFreelistIsInTheFile(t *testing.T) {
	b := newTestBackend(t)
	listed := func() bool {
		for range 2 { // The pages that a commit frees are counted only by the next batch.
			b.put(BucketMeta, "x", "")
			b.ForceCommit()
		}
		info, err := checkFile(b.cfg.Path)
		require.NoError(t, err)
		return info.Freelist != pages.NoFreelist
	}
	require.True(t, listed())
	large := make([]byte, (maxFreelist+1)*os.Getpagesize())
	b.put(BucketMeta, "large", string(large))
	require.True(t, listed())
	b.del(BucketMeta, "large")
	require.False(t, listed(), "more than %d pages are free", maxFreelist)
}
