package pages

import (
	"encoding/binary"
	"fmt"
	"hash/fnv"
)

// A bbolt file consists of equally sized pages. Pages 0 and 1 are meta pages, each of which points
// to the root of one committed tree. A commit first writes its changes to free pages, and then
// overwrites the older meta page. No matter when a crash happens, at least one meta page therefore
// still points to a complete tree. The layouts are as follows:
//
//	header   page number, kind, number of elements, number of overflow pages (16 bytes)
//	meta     magic, version, page size, root page, freelist page, page count, transaction, FNV-64a
//	branch   elements (offset, key size, child page), followed by the keys
//	leaf     elements (kind, offset, key size, value size), followed by the keys and values
//	bucket   root page and sequence number, stored as the value of the bucket's name; if the root
//	         page is 0, the bucket's only page follows inline
//
// All numbers are in the processor's native byte order.
const (
	pageHeaderSize   = 16
	elementSize      = 16
	bucketHeaderSize = 16
	metaSize         = 64

	boltMagic   = 0xED0CDAED
	boltVersion = 2

	// NoFreelist is stored in place of the freelist's page number if the file has no list of free
	// pages. Any page that the tree does not use is then free.
	NoFreelist = ^uint64(0)

	branchPage   = 0x01
	leafPage     = 0x02
	metaPage     = 0x04
	freelistPage = 0x10

	bucketElement = 0x01
)

// number is the byte order of the numbers in the file.
var number = binary.NativeEndian

// page is the header of a page.
type page struct {
	id       uint64
	kind     uint16
	count    int
	overflow uint64 // number of additional pages that continue this one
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

// Meta holds the contents of a bbolt meta page, which describes one committed state of the file.
type Meta struct {
	PageSize uint32 // in bytes
	Root     uint64 // root page of the bucket that contains all other buckets
	Freelist uint64 // first page of the list of free pages, or NoFreelist
	Pages    uint64 // number of pages, including free ones
	Tx       uint64 // ID of the transaction that committed this state
}

// parseMeta parses and validates a meta page. The page header must already have been removed from b.
func parseMeta(b []byte) (Meta, error) {
	if len(b) < metaSize {
		return Meta{}, fmt.Errorf("%d bytes are too few for a meta page", len(b))
	}
	if magic := number.Uint32(b); magic != boltMagic {
		return Meta{}, fmt.Errorf("magic number %08x, want %08x", magic, uint32(boltMagic))
	}
	if version := number.Uint32(b[4:]); version != boltVersion {
		return Meta{}, fmt.Errorf("file format %d, want %d", version, boltVersion)
	}

	m := Meta{
		PageSize: number.Uint32(b[8:]),
		Root:     number.Uint64(b[16:]),
		Freelist: number.Uint64(b[32:]),
		Pages:    number.Uint64(b[40:]),
		Tx:       number.Uint64(b[48:]),
	}
	if sum := metaSum(b); sum != number.Uint64(b[56:]) {
		return Meta{}, fmt.Errorf("checksum %016x, want %016x", number.Uint64(b[56:]), sum)
	}
	return m, nil
}

func (m Meta) append(b []byte) []byte {
	start := len(b)
	b = number.AppendUint32(b, boltMagic)
	b = number.AppendUint32(b, boltVersion)
	b = number.AppendUint32(b, m.PageSize)
	b = number.AppendUint32(b, 0) // flags
	b = number.AppendUint64(b, m.Root)
	b = number.AppendUint64(b, 0) // sequence of the root bucket
	b = number.AppendUint64(b, m.Freelist)
	b = number.AppendUint64(b, m.Pages)
	b = number.AppendUint64(b, m.Tx)
	return number.AppendUint64(b, metaSum(b[start:]))
}

// WithoutFreelist returns a meta page that supersedes m, and the offset in the file at which to write it.
// The new page points to the same tree as m, but to no freelist.
func (m Meta) WithoutFreelist() (data []byte, offset int64) {
	m.Freelist = NoFreelist
	m.Tx++
	header := page{id: m.Tx % 2, kind: metaPage}
	return m.append(header.append(nil)), int64(header.id) * int64(m.PageSize)
}

func metaSum(b []byte) uint64 {
	h := fnv.New64a()
	h.Write(b[:metaSize-8])
	return h.Sum64()
}

// initialPages is the number of pages that bbolt writes to a new file.
const initialPages = 4

// InitialImage returns the contents of a newly created bbolt file: two meta pages, an empty freelist
// and an empty root.
func InitialImage(pageSize int) []byte {
	image := make([]byte, initialPages*pageSize)
	put := func(p page, rest []byte) { copy(image[int(p.id)*pageSize:], append(p.append(nil), rest...)) }
	for tx := range uint64(2) {
		m := Meta{PageSize: uint32(pageSize), Root: 3, Freelist: 2, Pages: initialPages, Tx: tx}
		put(page{id: tx, kind: metaPage}, m.append(nil))
	}
	put(page{id: 2, kind: freelistPage}, nil)
	put(page{id: 3, kind: leafPage}, nil)
	return image
}

// An element is one entry in a branch or leaf page.
type element struct {
	at       uint64 // offset of the key from the start of the page
	keySize  uint64
	size     uint64 // combined size of the key and the value
	child    uint64 // in a branch, the page that the element points to
	isBucket bool   // in a leaf, whether the value is a bucket
}

// parseElement parses the i'th element of a page of the given kind. The element is at the start of b.
func parseElement(kind uint16, i int, b []byte) element {
	own := uint64(pageHeaderSize + i*elementSize) // stored offsets are relative to the element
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
