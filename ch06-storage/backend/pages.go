package backend

import (
	"encoding/binary"
	"fmt"
	"hash/fnv"
)

// bbolt's file consists of pages of one size. Pages 0 and 1 each have a meta, with the root of the
// tree of one committed state. A commit writes the changed pages to free pages, and then its meta
// over the older of the two. So after a crash at any moment one of them has a complete tree.
//
//	page     16 bytes: own number, kind, number of elements, pages that follow and belong to it
//	meta     magic, version, page size, root page, freelist page, number of pages, transaction, FNV-64a
//	branch   elements (offset, key size, page), then the keys
//	leaf     elements (kind, offset, key size, value size), then keys and values
//	bucket   the value of its name: root page and a sequence; or, if the root page is 0, the
//	         whole page follows within the value
//
// Numbers have the byte order of the processor.
const (
	pageHeaderSize   = 16
	elementSize      = 16
	bucketHeaderSize = 16
	metaSize         = 64

	boltMagic   = 0xED0CDAED
	boltVersion = 2
	noFreelist  = ^uint64(0) // in a meta: there is no list; the free pages are those that the tree does not use

	branchPage   = 0x01
	leafPage     = 0x02
	metaPage     = 0x04
	freelistPage = 0x10

	bucketElement = 0x01
)

// number reads and writes the numbers of the file.
var number = binary.NativeEndian

// page is the header of a page.
type page struct {
	id       uint64
	kind     uint16
	count    int
	overflow uint64 // number of following pages that belong to this one
}

func parsePage(b []byte) page {
	return page{
		id:       number.Uint64(b),
		kind:     number.Uint16(b[8:]),
		count:    int(number.Uint16(b[10:])),
		overflow: uint64(number.Uint32(b[12:])),
	}
}

func (p page) append(b []byte) []byte {
	b = number.AppendUint64(b, p.id)
	b = number.AppendUint16(b, p.kind)
	b = number.AppendUint16(b, uint16(p.count))
	return number.AppendUint32(b, uint32(p.overflow))
}

// meta describes one committed state.
type meta struct {
	pageSize uint32
	root     uint64 // page of the bucket of buckets
	freelist uint64
	pages    uint64 // number of pages, including free ones
	tx       uint64
}

// parseMeta reads what follows the header of page 0 or 1.
func parseMeta(b []byte) (meta, error) {
	if len(b) < metaSize {
		return meta{}, fmt.Errorf("%d bytes are too few for a meta", len(b))
	}
	if magic := number.Uint32(b); magic != boltMagic {
		return meta{}, fmt.Errorf("magic number %08x, want %08x", magic, uint32(boltMagic))
	}
	if version := number.Uint32(b[4:]); version != boltVersion {
		return meta{}, fmt.Errorf("file format %d, want %d", version, boltVersion)
	}
	m := meta{
		pageSize: number.Uint32(b[8:]), root: number.Uint64(b[16:]), freelist: number.Uint64(b[32:]),
		pages: number.Uint64(b[40:]), tx: number.Uint64(b[48:]),
	}
	if sum := metaSum(b); sum != number.Uint64(b[56:]) {
		return meta{}, fmt.Errorf("checksum %016x, want %016x", number.Uint64(b[56:]), sum)
	}
	return m, nil
}

func (m meta) append(b []byte) []byte {
	start := len(b)
	b = number.AppendUint32(b, boltMagic)
	b = number.AppendUint32(b, boltVersion)
	b = number.AppendUint32(b, m.pageSize)
	b = number.AppendUint32(b, 0) // flags
	b = number.AppendUint64(b, m.root)
	b = number.AppendUint64(b, 0) // sequence of the root bucket
	b = number.AppendUint64(b, m.freelist)
	b = number.AppendUint64(b, m.pages)
	b = number.AppendUint64(b, m.tx)
	return number.AppendUint64(b, metaSum(b[start:]))
}

func metaSum(b []byte) uint64 {
	h := fnv.New64a()
	h.Write(b[:metaSize-8])
	return h.Sum64()
}

// initialPages is the number of pages that bbolt writes to a new file.
const initialPages = 4

// initialImage returns a new file of bbolt: two metas, an empty freelist, an empty root.
func initialImage(pageSize int) []byte {
	image := make([]byte, initialPages*pageSize)
	put := func(p page, rest []byte) { copy(image[int(p.id)*pageSize:], append(p.append(nil), rest...)) }
	for tx := range uint64(2) {
		m := meta{pageSize: uint32(pageSize), root: 3, freelist: 2, pages: initialPages, tx: tx}
		put(page{id: tx, kind: metaPage}, m.append(nil))
	}
	put(page{id: 2, kind: freelistPage}, nil)
	put(page{id: 3, kind: leafPage}, nil)
	return image
}

// element is one entry of a branch or a leaf; offsets are from the start of the page.
type element struct {
	at       uint64 // offset of the key from the start of the page
	keySize  uint64
	size     uint64 // combined size of the key and the value
	child    uint64 // in a branch, the page that the element points to
	isBucket bool   // in a leaf, whether the value is a bucket
}

// parseElement reads element i, which is at the start of b.
func parseElement(kind uint16, i int, b []byte) element {
	own := uint64(pageHeaderSize + i*elementSize) // in the file, offsets are from the element itself
	if kind == branchPage {
		keySize := uint64(number.Uint32(b[4:]))
		return element{
			at:      own + uint64(number.Uint32(b)),
			keySize: keySize,
			size:    keySize,
			child:   number.Uint64(b[8:]),
		}
	}
	keySize := uint64(number.Uint32(b[8:]))
	return element{
		at:       own + uint64(number.Uint32(b[4:])),
		keySize:  keySize,
		size:     keySize + uint64(number.Uint32(b[12:])),
		isBucket: number.Uint32(b)&bucketElement != 0,
	}
}
