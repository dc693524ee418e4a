package pages

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"
	bolt "go.etcd.io/bbolt"
)

func TestInitialImageIsWhatBboltWrites(t *testing.T) {
	path := filepath.Join(t.TempDir(), "db")
	db, err := bolt.Open(path, 0o600, nil)
	require.NoError(t, err)
	require.NoError(t, db.Close())
	written, err := os.ReadFile(path)
	require.NoError(t, err)
	if runtime.GOOS == "windows" { // after the first sync, bbolt extends the file to the size of its memory map
		written = written[:4*os.Getpagesize()]
	}
	require.Equal(t, InitialImage(os.Getpagesize()), written)
}

// sparse is a file that is zero after its first bytes.
type sparse []byte

func (s sparse) ReadAt(b []byte, offset int64) (int, error) {
	clear(b)
	if offset < int64(len(s)) {
		copy(b, s[offset:])
	}
	return len(b), nil
}

// If there are more than 65,534 free pages, their number does not fit in the page header and is stored at the
// start of the list instead. The test builds such a file by hand, and Check must accept it. It then
// stores a number that is too large for the list, which Check must report.
func TestALongFreelist(t *testing.T) {
	const pageSize, free = 1024, 70_000
	listPages := uint64(16+8+8*free)/pageSize + 1
	m := Meta{PageSize: pageSize, Root: 2, Freelist: 3, Pages: 3 + listPages + free, Tx: 7}
	image := make(sparse, (3+listPages)*pageSize)
	put := func(p page, rest []byte) { copy(image[p.id*pageSize:], append(p.append(nil), rest...)) }
	put(page{id: 0, kind: metaPage}, m.append(nil))
	put(page{id: 2, kind: leafPage}, nil)
	list := number.AppendUint64(nil, free)
	for i := range uint64(free) { // In descending order, a length that is misread as a page number appears twice.
		list = number.AppendUint64(list, m.Pages-1-i)
	}
	put(page{id: 3, kind: freelistPage, count: 0xFFFF, overflow: listPages - 1}, list)
	size := int64(m.Pages) * pageSize
	info, err := Check(image, size)
	require.NoError(t, err)
	require.NoError(t, info.FreelistErr, "a long freelist is intact")
	number.PutUint64(image[3*pageSize+16:], listPages*pageSize)
	info, err = Check(image, size)
	require.NoError(t, err)
	require.ErrorContains(t, info.FreelistErr, "do not fit")
}

// pageOf returns the first page of a kind that the newest state uses.
func pageOf(t *testing.T, image []byte, kind uint16) []byte {
	m, err := NewestMeta(bytes.NewReader(image), int64(len(image)))
	require.NoError(t, err)
	c := newChecker(bytes.NewReader(image), m)
	require.NoError(t, c.tree(m.Root, keyBounds{}, c.bucketOfRoot))
	for id, used := range c.used {
		b := image[id*int(m.PageSize):]
		if p := parsePage(b); used && p.kind == kind && p.id == uint64(id) && p.count > 1 {
			return b[:int(m.PageSize)]
		}
	}
	t.Fatalf("no page of kind %#x", kind)
	return nil
}

// intactImage returns the contents of a file whose only bucket has a branch page and several leaves.
func intactImage(t *testing.T) []byte {
	path := filepath.Join(t.TempDir(), "db")
	db, err := bolt.Open(path, 0o600, &bolt.Options{NoSync: true, PageSize: 1024})
	require.NoError(t, err)
	defer db.Close()
	require.NoError(t, db.Update(func(tx *bolt.Tx) error {
		bucket, err := tx.CreateBucket([]byte("key"))
		require.NoError(t, err)
		for i := range 100 {
			require.NoError(t, bucket.Put(fmt.Appendf(nil, "%08d", i), make([]byte, 30)))
		}
		return nil
	}))

	var image bytes.Buffer
	require.NoError(t, db.View(func(tx *bolt.Tx) error {
		_, err := tx.WriteTo(&image)
		return err
	}))
	return image.Bytes()
}

// Check must report each kind of damage with an error that says what it is. Pages have 1,024 bytes here. A
// page's header holds its number at byte 0, its kind at 8, its count at 10 and its overflow at 12, and its first
// element begins at 16.
func TestDamageIsDescribed(t *testing.T) {
	branch := func(t *testing.T, image []byte) []byte { return pageOf(t, image, branchPage) }
	leaf := func(t *testing.T, image []byte) []byte { return pageOf(t, image, leafPage) }
	for _, c := range []struct {
		name   string
		damage func(t *testing.T, image []byte) []byte
		want   string
	}{
		{"the end is missing", func(_ *testing.T, image []byte) []byte { return image[:len(image)/2] }, "its end is missing"},
		{"page number", func(t *testing.T, image []byte) []byte { branch(t, image)[0]++; return image }, "says that it is page"},
		{"kind of page", func(t *testing.T, image []byte) []byte { leaf(t, image)[8] = 8; return image }, "of kind 0x8"},
		{"count", func(t *testing.T, image []byte) []byte { leaf(t, image)[11] = 0xff; return image }, "beyond the page's"},
		{"overflow", func(t *testing.T, image []byte) []byte { leaf(t, image)[13] = 0xff; return image }, "pages after it, of"},
		// A leaf element holds its flags at byte 0, its key's offset at 4, and its value's size at 12. A branch
		// element holds its child's page number at byte 8.
		{"offset of a key", func(t *testing.T, image []byte) []byte { leaf(t, image)[16+7] = 0xff; return image }, "beyond the page's"},
		{"size of a value", func(t *testing.T, image []byte) []byte { leaf(t, image)[16+14] = 1; return image }, "beyond the page's"},
		{"order of keys", func(t *testing.T, image []byte) []byte {
			p := leaf(t, image)
			p[parseElement(leafPage, 0, p[16:]).at] = 'z'
			return image
		}, "is not in order"},
		{"a key before its place", func(t *testing.T, image []byte) []byte {
			parent := branch(t, image)
			last := parsePage(parent).count - 1
			child := image[1024*parseElement(branchPage, last, parent[16*(1+last):]).child:]
			child[parseElement(parsePage(child).kind, 0, child[16:]).at] = ' ' // A space (0x20) sorts before 0 (0x30).
			return image
		}, "element 0: key 2030303030"},
		{"a loop", func(t *testing.T, image []byte) []byte {
			p := branch(t, image)
			copy(p[16+8:16+16], p[:8])
			return image
		}, "is used twice"},
		// The child's page number becomes more than 16 million, so the expected text is the start of that
		// number.
		{"a child that does not exist", func(t *testing.T, image []byte) []byte { branch(t, image)[16+10] = 0xff; return image }, "page 16"},
		{"a bucket within a bucket", func(t *testing.T, image []byte) []byte { leaf(t, image)[16] = 1; return image }, "bucket within a bucket"},
	} {
		t.Run(c.name, func(t *testing.T) {
			image := c.damage(t, intactImage(t))
			_, err := Check(bytes.NewReader(image), int64(len(image)))
			require.ErrorIs(t, err, ErrDamaged)
			require.ErrorContains(t, err, c.want)
		})
	}
}

// readOrder is a file that notes how far it has been read without a gap.
type readOrder struct {
	*bytes.Reader
	seeks, end int64
}

func (r *readOrder) ReadAt(b []byte, offset int64) (int, error) {
	if offset <= r.end {
		r.end = max(r.end, offset+int64(len(b)))
	} else if len(b) > pageHeaderSize+metaSize {
		r.seeks++
	}
	return r.Reader.ReadAt(b, offset)
}

// On a cold cache, each read that skips ahead costs a seek. Only the meta pages may be read that way.
func TestAFileIsReadSequentiallyFirst(t *testing.T) {
	image := intactImage(t)
	file := &readOrder{Reader: bytes.NewReader(image)}
	_, err := Check(file, int64(len(image)))
	require.NoError(t, err)
	require.Zero(t, file.seeks)
}
