package backend

import (
	"bytes"
	"errors"
	"fmt"
	"io"
)

// ErrDamaged says that the file is not a complete database.
var ErrDamaged = errors.New("the database file is damaged")

// checkPages reads the whole tree of the newest state. bbolt trusts the pages that it maps: with
// a damaged file it would read outside of it, loop for ever or panic. checkPages refuses such a
// file. It neither maps nor writes anything.
//
// A file that passes has these properties:
//  1. The file is as long as its meta says.
//  2. Every page of the tree is as its parent says: it has the right number, is a branch or a
//     leaf, and contains its elements.
//  3. No page is used twice.
//  4. Keys are ascending, within a page and from page to page.
//  5. The root contains buckets, and buckets contain no buckets.
//
// The freelist can be derived from the tree, so a file whose freelist is damaged still passes.
// The damage is reported in FileInfo.FreelistErr.
//
// A flipped bit within a value is not found: only the meta has a checksum in bbolt.
func checkPages(file io.ReaderAt, size int64) (FileInfo, error) {
	m, err := newestMeta(file, size)
	if err != nil {
		return FileInfo{}, damaged(0, err)
	}
	c := newChecker(file, m)
	if err := c.tree(m.root, keyBounds{}, c.bucketOfRoot); err != nil {
		return FileInfo{}, err
	}

	info := FileInfo{
		Size: size, PageSize: int(m.pageSize), Pages: m.pages, InUse: c.claimed, Tx: m.tx, meta: m,
		Freelist: m.freelist != noFreelist,
	}
	if info.Freelist {
		listPages, err := c.freelist(m.freelist)
		if err != nil {
			info.FreelistErr = fmt.Errorf("freelist on page %d: %w", m.freelist, err)
		}
		info.InUse += listPages
	}
	return info, nil
}

func damaged(offset uint64, err error) error {
	return fmt.Errorf("%w: at offset %d: %w; restore it from a snapshot or from another member", ErrDamaged, offset, err)
}

// newestMeta returns the state that bbolt would open.
func newestMeta(file io.ReaderAt, size int64) (meta, error) {
	if size == 0 {
		return meta{}, errors.New("the file is empty, nothing was ever stored in it")
	}
	first, err := metaAt(file, 0)
	// Without the first meta the page size is unknown, so the second may be anywhere.
	offsets := []int64{int64(first.pageSize)}
	if err != nil {
		offsets = offsets[:0]
		for offset := int64(1 << 10); offset <= 16<<20; offset *= 2 {
			offsets = append(offsets, offset)
		}
	}
	newest, found := first, err == nil
	for _, offset := range offsets {
		second, secondErr := metaAt(file, offset)
		if secondErr == nil && int64(second.pageSize) == offset && (!found || second.tx > newest.tx) {
			newest, found = second, true
		}
	}
	switch {
	case !found:
		return meta{}, fmt.Errorf("neither of the two meta pages is valid: %w", err)
	case newest.pageSize < 1<<10 || newest.pageSize&(newest.pageSize-1) != 0:
		return meta{}, fmt.Errorf("page size %d is not a power of two of at least 1024", newest.pageSize)
	case newest.pages > uint64(size)/uint64(newest.pageSize):
		return meta{}, fmt.Errorf("the file should have %d pages of %d bytes, and has %d bytes: its end is missing", newest.pages, newest.pageSize, size)
	case newest.pages < 3 || newest.root >= newest.pages:
		return meta{}, fmt.Errorf("root page %d of %d pages", newest.root, newest.pages)
	}
	return newest, nil
}

func metaAt(file io.ReaderAt, offset int64) (meta, error) {
	b := make([]byte, pageHeaderSize+metaSize)
	if _, err := file.ReadAt(b, offset); err != nil {
		return meta{}, fmt.Errorf("cannot read the meta at offset %d: %w", offset, err)
	}
	return parseMeta(b[pageHeaderSize:])
}

// checker walks through the tree.
type checker struct {
	file    io.ReaderAt
	meta    meta
	used    []bool // by page
	claimed uint64 // the number of used pages
	depth   int
	buffers []*pageBuffer // by depth
}

// pageBuffer is memory for one page. It is used again for the next page of the same depth.
type pageBuffer struct {
	page     []byte
	elements []element
	keys     [][]byte
}

func newChecker(file io.ReaderAt, m meta) *checker {
	c := &checker{file: file, meta: m, used: make([]bool, m.pages), claimed: 2}
	c.used[0], c.used[1] = true, true
	return c
}

// enter returns the memory for a page of the next level.
func (c *checker) enter() *pageBuffer {
	if c.depth == len(c.buffers) {
		c.buffers = append(c.buffers, &pageBuffer{page: make([]byte, c.meta.pageSize)})
	}
	c.depth++
	return c.buffers[c.depth-1]
}

func (c *checker) leave() { c.depth-- }

// keyBounds limits the keys of a page: low <= key < high; nil means no limit.
type keyBounds struct{ low, high []byte }

func (k keyBounds) contains(key []byte) bool {
	return bytes.Compare(k.low, key) <= 0 && (k.high == nil || bytes.Compare(key, k.high) < 0)
}

func (c *checker) offset(id uint64) uint64 { return id * uint64(c.meta.pageSize) }

// claim marks a page and its overflow pages as used, and fails if one of them already is.
func (c *checker) claim(id, overflow uint64) error {
	if id < 2 || overflow >= c.meta.pages || id+overflow >= c.meta.pages {
		return fmt.Errorf("page %d and %d pages after it, of %d", id, overflow, c.meta.pages)
	}
	for p := id; p <= id+overflow; p++ {
		if c.used[p] {
			return fmt.Errorf("page %d is used twice", p)
		}
		c.used[p] = true
		c.claimed++
	}
	return nil
}

// pageBytes is a page in memory. If it has overflow pages, only the first page is read, and other
// bytes when they are needed: long pages contain long values, which are not checked.
type pageBytes struct {
	page
	file   io.ReaderAt
	offset uint64
	size   uint64
	first  []byte
}

func (p *pageBytes) at(offset, n uint64) ([]byte, error) {
	switch {
	case offset > p.size || n > p.size-offset:
		return nil, fmt.Errorf("%d bytes at %d lie beyond the page's %d", n, offset, p.size)
	case offset+n <= uint64(len(p.first)):
		return p.first[offset : offset+n], nil
	}
	b := make([]byte, n)
	if _, err := p.file.ReadAt(b, int64(p.offset+offset)); err != nil {
		return nil, fmt.Errorf("cannot read: %w", err)
	}
	return b, nil
}

// tree checks the page id and everything below it; visit is called for each element of a leaf.
func (c *checker) tree(id uint64, bounds keyBounds, visit leafVisitor) error {
	if id >= c.meta.pages {
		return damaged(0, fmt.Errorf("page %d of %d", id, c.meta.pages))
	}
	memory := c.enter()
	defer c.leave()
	p := &pageBytes{file: c.file, offset: c.offset(id), first: memory.page}
	if _, err := c.file.ReadAt(p.first, int64(p.offset)); err != nil {
		return damaged(p.offset, fmt.Errorf("cannot read page %d: %w", id, err))
	}
	p.page = parsePage(p.first)
	if p.id != id {
		return damaged(p.offset, fmt.Errorf("page %d says that it is page %d", id, p.id))
	}
	if err := c.claim(id, p.overflow); err != nil {
		return damaged(p.offset, err)
	}
	p.size = (1 + p.overflow) * uint64(c.meta.pageSize)
	return c.elements(p, memory, bounds, visit)
}

// leafVisitor checks the value of an element of a leaf.
type leafVisitor func(p *pageBytes, key []byte, e element) error

func (c *checker) elements(p *pageBytes, memory *pageBuffer, bounds keyBounds, visit leafVisitor) error {
	fail := func(format string, args ...any) error { return damaged(p.offset, fmt.Errorf(format, args...)) }
	if p.kind != branchPage && p.kind != leafPage {
		return fail("page %d is of kind %#x, neither branch nor leaf", p.id, p.kind)
	}
	if p.kind == branchPage && p.count == 0 {
		return fail("branch page %d has no elements", p.id)
	}
	elements, keys := memory.elements[:0], memory.keys[:0]
	for i := range p.count {
		b, err := p.at(uint64(pageHeaderSize+i*elementSize), elementSize)
		if err != nil {
			return fail("page %d, element %d of %d: %w", p.id, i, p.count, err)
		}
		e := parseElement(p.kind, i, b)
		if e.at+e.size > p.size {
			return fail("page %d, element %d: %d bytes at %d lie beyond the page's %d", p.id, i, e.size, e.at, p.size)
		}
		key, err := p.at(e.at, e.keySize)
		if err != nil {
			return fail("page %d, element %d: %w", p.id, i, err)
		}
		if !bounds.contains(key) || (i > 0 && bytes.Compare(keys[i-1], key) >= 0) {
			return fail("page %d, element %d: key %x is not in order", p.id, i, key)
		}
		elements, keys = append(elements, e), append(keys, key)
	}
	memory.elements, memory.keys = elements, keys
	return c.descend(p, elements, keys, bounds, visit)
}

func (c *checker) descend(p *pageBytes, elements []element, keys [][]byte, bounds keyBounds, visit leafVisitor) error {
	for i, e := range elements {
		if p.kind == leafPage {
			if err := visit(p, keys[i], e); err != nil {
				return err
			}
			continue
		}
		below := keyBounds{keys[i], bounds.high}
		if i+1 < len(keys) {
			below.high = keys[i+1]
		}
		if err := c.tree(e.child, below, visit); err != nil {
			return err
		}
	}
	return nil
}

// bucketOfRoot checks the tree of a bucket. It has pages of its own, or is in the value itself if
// it is small.
func (c *checker) bucketOfRoot(p *pageBytes, name []byte, e element) error {
	if !e.isBucket {
		return damaged(p.offset, fmt.Errorf("page %d: top-level key %q is not a bucket", p.id, name))
	}
	value, err := p.at(e.at+e.keySize, e.size-e.keySize)
	if err != nil || len(value) < bucketHeaderSize {
		return damaged(p.offset, fmt.Errorf("page %d: bucket %q has a value of %d bytes", p.id, name, e.size-e.keySize))
	}
	if root := number.Uint64(value); root != 0 {
		return c.tree(root, keyBounds{}, pairOfBucket)
	}
	inline := value[bucketHeaderSize:]
	if len(inline) < pageHeaderSize {
		return damaged(p.offset, fmt.Errorf("page %d: bucket %q has a page of %d bytes", p.id, name, len(inline)))
	}
	within := &pageBytes{
		page:   parsePage(inline),
		file:   c.file,
		offset: p.offset,
		size:   uint64(len(inline)),
		first:  inline,
	}
	if within.kind != leafPage {
		return damaged(p.offset, fmt.Errorf("page %d: bucket %q has an inline page of kind %#x",
			p.id, name, within.kind))
	}
	return c.elements(within, new(pageBuffer), keyBounds{}, pairOfBucket)
}

func pairOfBucket(p *pageBytes, key []byte, e element) error {
	if e.isBucket {
		return damaged(p.offset, fmt.Errorf("page %d: key %x holds a bucket within a bucket", p.id, key))
	}
	return nil
}

// freelist checks the list of free pages that starts on page id, and returns the number of pages
// that the list itself takes up. It must be called after the tree has claimed its pages.
func (c *checker) freelist(id uint64) (listPages uint64, err error) {
	if id >= c.meta.pages {
		return 0, fmt.Errorf("there are %d pages", c.meta.pages)
	}
	head := make([]byte, pageHeaderSize+8)
	if _, err := c.file.ReadAt(head, int64(c.offset(id))); err != nil {
		return 0, err
	}
	p := parsePage(head)
	if p.id != id || p.kind != freelistPage {
		return 0, fmt.Errorf("it is page %d of kind %#x", p.id, p.kind)
	}
	if err := c.claim(id, p.overflow); err != nil {
		return 0, err
	}
	// A length that does not fit into 16 bits is stored in front of the list.
	free, start := uint64(p.count), uint64(pageHeaderSize)
	if p.count == 0xFFFF {
		free, start = number.Uint64(head[pageHeaderSize:]), start+8
	}
	space := (1+p.overflow)*uint64(c.meta.pageSize) - start
	if free > space/8 {
		return 0, fmt.Errorf("%d numbers do not fit in %d bytes", free, space)
	}
	list := make([]byte, 8*free)
	if _, err := c.file.ReadAt(list, int64(c.offset(id)+start)); err != nil {
		return 0, err
	}
	for ; len(list) > 0; list = list[8:] {
		if err := c.claim(number.Uint64(list), 0); err != nil {
			return 0, err
		}
	}
	return 1 + p.overflow, nil
}
