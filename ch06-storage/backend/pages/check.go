package pages

import (
	"bytes"
	"errors"
	"fmt"
	"io"
)

// ErrDamaged means that a file is not a complete and consistent database.
var ErrDamaged = errors.New("the database file is damaged")

// Info describes the newest committed state of a database file.
type Info struct {
	Meta

	// FreelistErr describes any damage to the list of free pages, or is nil. Reading does not need
	// the list, but a damaged one must be dropped before the file is opened for writing. See
	// [Meta.WithoutFreelist].
	FreelistErr error
}

// Check verifies the whole tree of the newest committed state, without mapping or writing the
// file. The check is necessary because bbolt trusts the pages that it maps. Given a damaged file,
// bbolt could read out of bounds, loop forever or panic. The size is that of the file in bytes, and any
// error wraps [ErrDamaged].
//
// A file that passes has these properties:
//  1. The file is at least as long as its meta page claims.
//  2. Every page in the tree has the number that its parent expects, is a branch or a leaf, and is
//     large enough for its elements.
//  3. No page is used twice.
//  4. Keys are ascending, within a page and from page to page.
//  5. The root bucket contains only buckets, and those contain no nested buckets.
//
// The freelist can be derived from the tree, so a file whose freelist is damaged still passes.
// The damage is reported in Info.FreelistErr.
//
// A flipped bit inside a value goes undetected, because bbolt has checksums only for its meta pages.
func Check(file io.ReaderAt, size int64) (Info, error) {
	m, err := NewestMeta(file, size)
	if err != nil {
		return Info{}, Damaged(0, err)
	}
	preload(file, int64(m.Pages)*int64(m.PageSize))

	c := newChecker(file, m)
	if err := c.tree(m.Root, keyBounds{}, c.bucketOfRoot); err != nil {
		return Info{}, err
	}

	info := Info{Meta: m}
	if m.Freelist != NoFreelist {
		if err := c.freelist(m.Freelist); err != nil {
			info.FreelistErr = fmt.Errorf("freelist on page %d: %w", m.Freelist, err)
		}
	}
	return info, nil
}

// preload reads the first size bytes of a file in order, which brings them into the operating system's
// cache. The pages of the tree are scattered, so on a cold cache each would take a disk read of its own.
func preload(file io.ReaderAt, size int64) {
	buffer := make([]byte, min(size, 256<<10))
	for offset := int64(0); offset < size; offset += int64(len(buffer)) {
		_, _ = file.ReadAt(buffer, offset) // an error matters only if the check needs that page
	}
}

// Damaged returns an error that wraps [ErrDamaged] and err, names the offset of the damage in the file,
// and tells the operator what to do.
func Damaged(offset uint64, err error) error {
	return fmt.Errorf("%w: at offset %d: %w; replace this member, or rebuild the cluster", ErrDamaged, offset, err)
}

// NewestMeta returns the meta page that bbolt would use. Of the file's two meta pages, that is the
// newest one that is valid. It fails if neither is valid, or if size, the length of the file, is too small.
func NewestMeta(file io.ReaderAt, size int64) (Meta, error) {
	if size == 0 {
		return Meta{}, errors.New("the file is empty, so nothing was ever stored in it")
	}

	first, err := metaAt(file, 0)
	// The second meta page starts one page into the file. If the first is damaged, the page size is
	// unknown, so every possible size has to be tried.
	offsets := []int64{int64(first.PageSize)}
	if err != nil {
		offsets = offsets[:0]
		for offset := int64(1 << 10); offset <= 16<<20; offset *= 2 {
			offsets = append(offsets, offset)
		}
	}

	newest, found := first, err == nil
	for _, offset := range offsets {
		second, secondErr := metaAt(file, offset)
		if secondErr == nil && int64(second.PageSize) == offset && (!found || second.Tx > newest.Tx) {
			newest, found = second, true
		}
	}

	switch {
	case !found:
		return Meta{}, fmt.Errorf("neither of the two meta pages is valid: %w", err)
	case newest.PageSize < 1<<10 || newest.PageSize&(newest.PageSize-1) != 0:
		return Meta{}, fmt.Errorf("page size %d is not a power of two of at least 1024", newest.PageSize)
	case newest.Pages > uint64(size)/uint64(newest.PageSize):
		return Meta{}, fmt.Errorf("the file should have %d pages of %d bytes, and has %d bytes: its end is missing",
			newest.Pages, newest.PageSize, size)
	case newest.Pages < 3 || newest.Root >= newest.Pages:
		return Meta{}, fmt.Errorf("root page %d of %d pages", newest.Root, newest.Pages)
	}
	return newest, nil
}

func metaAt(file io.ReaderAt, offset int64) (Meta, error) {
	b := make([]byte, pageHeaderSize+metaSize)
	if _, err := file.ReadAt(b, offset); err != nil {
		return Meta{}, fmt.Errorf("cannot read the meta page at offset %d: %w", offset, err)
	}
	return parseMeta(b[pageHeaderSize:])
}

// A checker holds the state of a depth-first traversal that checks a bbolt file's pages for damage.
type checker struct {
	file    io.ReaderAt
	meta    Meta
	used    []bool // indexed by page number
	depth   int
	buffers []*pageBuffer // one for each level of the tree
}

// A pageBuffer is scratch memory for checking one page. It is reused for all pages at the same depth.
type pageBuffer struct {
	page     []byte
	elements []element
	keys     [][]byte
}

func newChecker(file io.ReaderAt, m Meta) *checker {
	c := &checker{file: file, meta: m, used: make([]bool, m.Pages)}
	c.used[0], c.used[1] = true, true
	return c
}

// enter descends one level in the tree of pages, and returns the scratch buffer for that level.
func (c *checker) enter() *pageBuffer {
	if c.depth == len(c.buffers) {
		c.buffers = append(c.buffers, &pageBuffer{page: make([]byte, c.meta.PageSize)})
	}
	c.depth++
	return c.buffers[c.depth-1]
}

func (c *checker) leave() { c.depth-- }

// keyBounds is the range [low, high) that a page's keys must lie in. A nil bound means no limit.
type keyBounds struct{ low, high []byte }

func (k keyBounds) contains(key []byte) bool {
	return bytes.Compare(k.low, key) <= 0 && (k.high == nil || bytes.Compare(key, k.high) < 0)
}

func (c *checker) offset(id uint64) uint64 { return id * uint64(c.meta.PageSize) }

// claim marks a page and its overflow pages as used. It fails if any of them is out of range or has
// already been marked.
func (c *checker) claim(id, overflow uint64) error {
	if id < 2 || overflow >= c.meta.Pages || id+overflow >= c.meta.Pages {
		return fmt.Errorf("page %d and %d pages after it, of %d", id, overflow, c.meta.Pages)
	}
	for p := id; p <= id+overflow; p++ {
		if c.used[p] {
			return fmt.Errorf("page %d is used twice", p)
		}
		c.used[p] = true
	}
	return nil
}

// pageBytes gives access to the contents of a bbolt page. If the page continues in overflow pages,
// only its first page is kept in memory. The overflow pages are read on demand, since they mostly
// contain large values, which do not need to be checked.
type pageBytes struct {
	page
	file   io.ReaderAt
	offset uint64
	size   uint64
	first  []byte
}

// at returns n bytes at the given offset within the page.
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

// tree checks page id and all pages below it, and calls visit for each element of each leaf.
func (c *checker) tree(id uint64, bounds keyBounds, visit leafVisitor) error {
	if id >= c.meta.Pages {
		return Damaged(0, fmt.Errorf("page %d of %d", id, c.meta.Pages))
	}
	memory := c.enter()
	defer c.leave()

	p := &pageBytes{file: c.file, offset: c.offset(id), first: memory.page}
	if _, err := c.file.ReadAt(p.first, int64(p.offset)); err != nil {
		return Damaged(p.offset, fmt.Errorf("cannot read page %d: %w", id, err))
	}
	p.page = parsePage(p.first)
	if p.id != id {
		return Damaged(p.offset, fmt.Errorf("page %d says that it is page %d", id, p.id))
	}
	if err := c.claim(id, p.overflow); err != nil {
		return Damaged(p.offset, err)
	}

	p.size = (1 + p.overflow) * uint64(c.meta.PageSize)
	return c.elements(p, memory, bounds, visit)
}

// A leafVisitor checks the value of one element in a leaf page.
type leafVisitor func(p *pageBytes, key []byte, e element) error

// elements checks that the elements of page p lie within the page and that their keys are in order.
// It then checks the values or subtrees that the elements point to.
func (c *checker) elements(p *pageBytes, memory *pageBuffer, bounds keyBounds, visit leafVisitor) error {
	fail := func(format string, args ...any) error { return Damaged(p.offset, fmt.Errorf(format, args...)) }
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

// descend calls visit for each element if p is a leaf, or checks each subtree if p is a branch.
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

// bucketOfRoot checks one element of the root bucket. The element must itself be a bucket, which either
// has pages of its own or, if it is small, is stored inline in the element's value. The method is
// used as a [leafVisitor].
func (c *checker) bucketOfRoot(p *pageBytes, name []byte, e element) error {
	if !e.isBucket {
		return Damaged(p.offset, fmt.Errorf("page %d: top-level key %q is not a bucket", p.id, name))
	}
	value, err := p.at(e.at+e.keySize, e.size-e.keySize)
	if err != nil {
		return Damaged(p.offset, err)
	}
	if len(value) < bucketHeaderSize {
		return Damaged(p.offset, fmt.Errorf("page %d: bucket %q has a value of %d bytes", p.id, name, e.size-e.keySize))
	}
	if root := number.Uint64(value); root != 0 {
		return c.tree(root, keyBounds{}, pairOfBucket)
	}

	inline := value[bucketHeaderSize:]
	if len(inline) < pageHeaderSize {
		return Damaged(p.offset, fmt.Errorf("page %d: bucket %q has a page of %d bytes", p.id, name, len(inline)))
	}
	within := &pageBytes{
		page:   parsePage(inline),
		file:   c.file,
		offset: p.offset,
		size:   uint64(len(inline)),
		first:  inline,
	}
	if within.kind != leafPage {
		return Damaged(p.offset, fmt.Errorf("page %d: bucket %q has an inline page of kind %#x",
			p.id, name, within.kind))
	}
	return c.elements(within, new(pageBuffer), keyBounds{}, pairOfBucket)
}

// pairOfBucket checks that an element of a bucket other than the root is a plain key-value pair, and
// not a nested bucket. It is used as a [leafVisitor].
func pairOfBucket(p *pageBytes, key []byte, e element) error {
	if e.isBucket {
		return Damaged(p.offset, fmt.Errorf("page %d: key %x holds a bucket within a bucket", p.id, key))
	}
	return nil
}

// freelist checks the list of free pages that starts on page id. The tree's pages must already have
// been marked as used.
func (c *checker) freelist(id uint64) error {
	if id >= c.meta.Pages {
		return fmt.Errorf("there are %d pages", c.meta.Pages)
	}
	head := make([]byte, pageHeaderSize+8)
	if _, err := c.file.ReadAt(head, int64(c.offset(id))); err != nil {
		return err
	}
	p := parsePage(head)
	if p.id != id || p.kind != freelistPage {
		return fmt.Errorf("it is page %d of kind %#x", p.id, p.kind)
	}
	if err := c.claim(id, p.overflow); err != nil {
		return err
	}

	// A length that does not fit into 16 bits is stored in front of the list.
	free, start := uint64(p.count), uint64(pageHeaderSize)
	if p.count == 0xFFFF {
		free, start = number.Uint64(head[pageHeaderSize:]), start+8
	}
	space := (1+p.overflow)*uint64(c.meta.PageSize) - start
	if free > space/8 {
		return fmt.Errorf("%d numbers do not fit in %d bytes", free, space)
	}

	list := make([]byte, 8*free)
	if _, err := c.file.ReadAt(list, int64(c.offset(id)+start)); err != nil {
		return err
	}
	for ; len(list) > 0; list = list[8:] {
		if err := c.claim(number.Uint64(list), 0); err != nil {
			return err
		}
	}
	return nil
}
