package interval

import "bytes"

// A Tree maps intervals to values, and can efficiently find all intervals that contain a given key.
// The zero Tree is empty and ready to use. A Tree is not safe for concurrent use.
//
// It is an AVL tree, ordered by the beginning of each interval and then by its end. Each node also
// records the latest end in its subtree. Here is an example with seven intervals, labeled a to g:
//
//	                d [4,6)  latest end 9
//	              /                      \
//	     b [2,9) latest 9            f [6,7)  latest 8
//	    /        \                   /       \
//	a [1,2)    c [3,4)          e [5,6)     g [7,8)
//
// To find the intervals that contain 6, start at d. It does not contain 6, but something in its
// subtree ends later, so both sides are searched. On the left, b matches, while the subtrees of a
// and c end too early and are skipped. On the right, f matches, e ends too early, and g begins too
// late, as would anything to the right of it.
//
// A search visits O(log n) nodes, plus at most O(log n) for each interval that it finds. If the m
// intervals found are adjacent in the tree, it visits only O(log n + m).
//
// Invariants:
//  1. A node's left subtree holds smaller intervals and its right subtree greater ones. No interval
//     is empty.
//  2. A node's latest field is the greatest end in its subtree.
//  3. The heights of two siblings differ by at most one.
type Tree[V any] struct {
	root *node[V]
	size int
}

type node[V any] struct {
	iv          Interval
	end         bound
	latest      bound
	height      int
	value       V
	left, right *node[V]
}

// A bound is the exclusive upper end of an interval. If open is set, the interval has no upper end.
type bound struct {
	key  []byte
	open bool
}

func (b bound) compare(other bound) int {
	switch {
	case b.open && other.open:
		return 0
	case b.open:
		return 1
	case other.open:
		return -1
	}
	return bytes.Compare(b.key, other.key)
}

func (b bound) isAfter(key []byte) bool { return b.open || bytes.Compare(key, b.key) < 0 }

func boundOf(iv Interval) bound {
	end, isBounded := iv.End()
	return bound{key: end, open: !isBounded}
}

// Get returns the value stored for iv, and reports whether there is one. Only an exact match counts.
func (t *Tree[V]) Get(iv Interval) (value V, found bool) {
	end := boundOf(iv)
	for n := t.root; n != nil; {
		switch c := n.compare(iv, end); {
		case c < 0:
			n = n.left
		case c > 0:
			n = n.right
		default:
			return n.value, true
		}
	}
	return value, false
}

// Set stores a value for iv, replacing any previous one. It does nothing if iv is empty. The tree
// retains the interval's keys, so the caller must not modify them.
func (t *Tree[V]) Set(iv Interval, value V) {
	if !iv.IsEmpty() {
		t.root = t.set(t.root, iv, boundOf(iv), value)
	}
}

func (t *Tree[V]) set(n *node[V], iv Interval, end bound, value V) *node[V] {
	if n == nil {
		t.size++
		return &node[V]{iv: iv, end: end, latest: end, height: 1, value: value}
	}
	switch c := n.compare(iv, end); {
	case c < 0:
		n.left = t.set(n.left, iv, end, value)
	case c > 0:
		n.right = t.set(n.right, iv, end, value)
	default:
		n.value = value
		return n
	}
	return n.balanced()
}

// Delete removes iv from the tree, and reports whether it was present.
func (t *Tree[V]) Delete(iv Interval) bool {
	before := t.size
	t.root = t.delete(t.root, iv, boundOf(iv))
	return t.size < before
}

func (t *Tree[V]) delete(n *node[V], iv Interval, end bound) *node[V] {
	if n == nil {
		return nil
	}
	switch c := n.compare(iv, end); {
	case c < 0:
		n.left = t.delete(n.left, iv, end)
	case c > 0:
		n.right = t.delete(n.right, iv, end)
	case n.left == nil:
		t.size--
		return n.right
	case n.right == nil:
		t.size--
		return n.left
	default: // replace n with its successor
		t.size--
		right, next := n.right.withoutFirst()
		next.left, next.right = n.left, right
		return next.balanced()
	}
	return n.balanced()
}

// AppendContaining appends the values of all intervals that contain key, in interval order, and
// returns the extended slice.
func (t *Tree[V]) AppendContaining(values []V, key []byte) []V {
	return t.root.appendContaining(values, key)
}

func (n *node[V]) appendContaining(values []V, key []byte) []V {
	if n == nil || !n.latest.isAfter(key) {
		return values
	}
	values = n.left.appendContaining(values, key)
	if bytes.Compare(n.iv.begin, key) > 0 {
		return values // everything to the right begins even later
	}
	if n.end.isAfter(key) {
		values = append(values, n.value)
	}
	return n.right.appendContaining(values, key)
}

// AppendAll appends all values in the tree, in interval order, and returns the extended slice.
func (t *Tree[V]) AppendAll(values []V) []V { return t.root.appendAll(values) }

func (n *node[V]) appendAll(values []V) []V {
	if n == nil {
		return values
	}
	values = append(n.left.appendAll(values), n.value)
	return n.right.appendAll(values)
}

// compare returns a negative number if iv belongs to the left of n, a positive number if it belongs
// to the right, and zero if it is n's own interval.
func (n *node[V]) compare(iv Interval, end bound) int {
	if c := bytes.Compare(iv.begin, n.iv.begin); c != 0 {
		return c
	}
	return end.compare(n.end)
}

// withoutFirst removes the smallest node from n's subtree. It returns the new subtree and that node.
func (n *node[V]) withoutFirst() (rest, first *node[V]) {
	if n.left == nil {
		return n.right, n
	}
	n.left, first = n.left.withoutFirst()
	return n.balanced(), first
}

// balanced rebalances n's subtree after the height of one child has changed by one, which restores
// invariants 2 and 3 of [Tree]. It returns the node that takes n's place.
func (n *node[V]) balanced() *node[V] {
	switch n.balance() {
	case -2:
		if n.left.balance() > 0 {
			n.left = n.left.rotatedLeft()
		}
		return n.rotatedRight()
	case 2:
		if n.right.balance() < 0 {
			n.right = n.right.rotatedRight()
		}
		return n.rotatedLeft()
	}
	n.update()
	return n
}

func (n *node[V]) rotatedLeft() *node[V] {
	top := n.right
	n.right, top.left = top.left, n
	n.update()
	top.update()
	return top
}

func (n *node[V]) rotatedRight() *node[V] {
	top := n.left
	n.left, top.right = top.right, n
	n.update()
	top.update()
	return top
}

// balance returns the height of n's right subtree minus that of its left subtree.
func (n *node[V]) balance() int { return n.right.levels() - n.left.levels() }

func (n *node[V]) levels() int {
	if n == nil {
		return 0
	}
	return n.height
}

func (n *node[V]) update() {
	n.height = 1 + max(n.left.levels(), n.right.levels())
	n.latest = n.end
	for _, child := range []*node[V]{n.left, n.right} {
		if child != nil && child.latest.compare(n.latest) > 0 {
			n.latest = child.latest
		}
	}
}
