package v2store

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"time"
)

// Permanent is the expiry time of a node that lives until it is deleted.
var Permanent time.Time

// A node is a file or a directory (book §6.1.1). Its exported fields, in this order, make up its
// JSON in a saved store.
//
// Invariants:
//  1. Children is nil for a file, and non-nil for a directory, even an empty one.
//  2. Path is the parent's path joined with the node's key in the parent's Children.
//  3. CreatedIndex <= ModifiedIndex <= the store's CurrentIndex.
type node struct {
	Path          string
	CreatedIndex  uint64
	ModifiedIndex uint64
	Parent        *node `json:"-"` // not saved, but reconstructed by Recovery
	ExpireTime    time.Time
	Value         string
	Children      map[string]*node

	heapIndex int // position in the store's ttlKeyHeap, if the node has an expiry time
}

func newKV(nodePath, value string, index uint64, parent *node, expire time.Time) *node {
	return &node{
		Path:          nodePath,
		CreatedIndex:  index,
		ModifiedIndex: index,
		Parent:        parent,
		ExpireTime:    expire,
		Value:         value,
	}
}

func newDir(nodePath string, index uint64, parent *node, expire time.Time) *node {
	return &node{
		Path:          nodePath,
		CreatedIndex:  index,
		ModifiedIndex: index,
		Parent:        parent,
		ExpireTime:    expire,
		Children:      make(map[string]*node),
	}
}

func (n *node) isDir() bool { return n.Children != nil }

func (n *node) name() string { return path.Base(n.Path) }

// isHidden reports whether the node is omitted from directory listings. A hidden node can still be
// read by its path.
func (n *node) isHidden() bool { return strings.HasPrefix(n.name(), "_") }

func (n *node) isPermanent() bool { return n.ExpireTime.Equal(Permanent) }

// mismatch describes how the file differs from the expected value and index, with one "[want != got]"
// for each difference. It returns "" if the file matches. An empty prevValue or a zero prevIndex
// matches anything.
func (n *node) mismatch(prevValue string, prevIndex uint64) string {
	var wrong []string
	if prevValue != "" && prevValue != n.Value {
		wrong = append(wrong, fmt.Sprintf("[%s != %s]", prevValue, n.Value))
	}
	if prevIndex != 0 && prevIndex != n.ModifiedIndex {
		wrong = append(wrong, fmt.Sprintf("[%d != %d]", prevIndex, n.ModifiedIndex))
	}
	return strings.Join(wrong, " ")
}

// add adds child to the directory n, replacing any child that has the same name.
func (n *node) add(child *node) { n.Children[child.name()] = child }

// detach removes n and its descendants from the tree.
func (n *node) detach() { delete(n.Parent.Children, n.name()) }

// expirationAndTTL returns the node's expiry time in UTC, and the number of seconds until then,
// rounded up. For a permanent node it returns nil and 0.
func (n *node) expirationAndTTL(now time.Time) (*time.Time, int64) {
	if n.isPermanent() {
		return nil, 0
	}

	left := n.ExpireTime.Sub(now)
	ttlSeconds := int64(left / time.Second)
	if left%time.Second > 0 {
		ttlSeconds++
	}
	utc := n.ExpireTime.UTC()
	return &utc, ttlSeconds
}

// walk calls visit for n and then for all of its descendants, in no particular order.
func (n *node) walk(visit func(*node)) {
	visit(n)
	for _, child := range n.Children {
		child.walk(visit)
	}
}

// deeperThan returns a node that is more than the given number of levels below n, or nil if there
// is none.
func (n *node) deeperThan(levels int) *node {
	if levels < 0 {
		return n
	}
	for _, child := range n.Children {
		if found := child.deeperThan(levels - 1); found != nil {
			return found
		}
	}
	return nil
}

// These are values for the depth argument of [node.repr].
const (
	itself     = 0
	oneLevel   = 1
	everything = -1
)

// repr returns a copy of the node for use in a response. The copy includes descendants down to the
// given depth, or all descendants if depth is negative. Children are always sorted by name, although
// the API promises that order only to clients that ask for it.
func (n *node) repr(depth int, now time.Time) *NodeExtern {
	// Allocate the copy together with the string that its Value points to.
	shown := &struct {
		NodeExtern
		value string
	}{
		NodeExtern: NodeExtern{Key: n.Path, ModifiedIndex: n.ModifiedIndex, CreatedIndex: n.CreatedIndex},
		value:      n.Value,
	}
	out := &shown.NodeExtern
	out.Expiration, out.TTL = n.expirationAndTTL(now)
	if !n.isDir() {
		out.Value = &shown.value
		return out
	}

	out.Dir = true
	if depth == itself || len(n.Children) == 0 {
		return out
	}
	out.Nodes = make([]*NodeExtern, 0, len(n.Children))
	for _, child := range n.sortedChildren() {
		if !child.isHidden() {
			out.Nodes = append(out.Nodes, child.repr(depth-1, now))
		}
	}
	return out
}

// sortedChildren returns the children of a directory, sorted by name.
func (n *node) sortedChildren() []*node {
	children := slices.Collect(maps.Values(n.Children))
	slices.SortFunc(children, func(a, b *node) int { return strings.Compare(a.Path, b.Path) })
	return children
}

// clone returns a deep copy of n's subtree, which can be saved while the original changes.
func (n *node) clone(parent *node) *node {
	c := *n
	c.Parent = parent
	if n.isDir() {
		c.Children = make(map[string]*node, len(n.Children))
		for name, child := range n.Children {
			c.Children[name] = child.clone(&c)
		}
	}
	return &c
}

// setParents restores the Parent pointers in a subtree that was decoded from JSON.
func (n *node) setParents(parent *node) {
	n.Parent = parent
	for _, child := range n.Children {
		child.setParents(n)
	}
}

// check validates a subtree that was decoded from JSON and belongs at nodePath. It returns an error
// if any node is nil, or has a Path that does not match its place in the tree (invariant 2 of [node]).
func (n *node) check(nodePath string) error {
	if n.Path != nodePath {
		return fmt.Errorf("the node at %s says that its path is %s", nodePath, n.Path)
	}
	for name, child := range n.Children {
		if child == nil {
			return fmt.Errorf("%s has a child %q without content", n.Path, name)
		}
		childPath := path.Join(n.Path, name)
		if path.Base(childPath) != name {
			return fmt.Errorf("%s has a child with the impossible name %q", n.Path, name)
		}
		if err := child.check(childPath); err != nil {
			return err
		}
	}
	return nil
}
