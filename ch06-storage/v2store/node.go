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

// node is a file or a directory (book §6.1.1).
//
// Invariants
//  1. Children is nil for a file and not nil for a directory, even an empty one.
//  2. Path is the parent's path joined with the name under which the parent has it.
//  3. CreatedIndex <= ModifiedIndex <= the store's CurrentIndex.
//
// The exported fields, in this order, are the node's JSON in a saved store.
type node struct {
	Path          string
	CreatedIndex  uint64
	ModifiedIndex uint64
	Parent        *node `json:"-"` // not saved; Recovery sets it
	ExpireTime    time.Time
	Value         string
	Children      map[string]*node

	heapIndex int // in the heap of nodes with an expiry, if it has one
}

func newKV(nodePath, value string, index uint64, parent *node, expire time.Time) *node {
	return &node{
		Path: nodePath, CreatedIndex: index, ModifiedIndex: index,
		Parent: parent, ExpireTime: expire, Value: value,
	}
}

func newDir(nodePath string, index uint64, parent *node, expire time.Time) *node {
	return &node{
		Path: nodePath, CreatedIndex: index, ModifiedIndex: index,
		Parent: parent, ExpireTime: expire, Children: make(map[string]*node),
	}
}

func (n *node) isDir() bool { return n.Children != nil }

func (n *node) name() string { return path.Base(n.Path) }

// isHidden reports whether listings leave the node out; a request for its own path returns it.
func (n *node) isHidden() bool { return strings.HasPrefix(n.name(), "_") }

func (n *node) isPermanent() bool { return n.ExpireTime.Equal(Permanent) }

// mismatch says which condition a file does not meet, the value first: "[wanted != is]"; "" if it
// meets both. An empty value and the index 0 are not compared.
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

// add makes child a child of n; it replaces one of the same name.
func (n *node) add(child *node) { n.Children[child.name()] = child }

// detach removes n, with everything below it, from the tree.
func (n *node) detach() { delete(n.Parent.Children, n.name()) }

// expirationAndTTL returns the expiry time in UTC and the remaining whole seconds, rounded up; nil and
// 0 for a permanent node.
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

// walk visits a node and everything below it, in random order.
func (n *node) walk(visit func(*node)) {
	visit(n)
	for _, child := range n.Children {
		child.walk(visit)
	}
}

// deeperThan returns a node more than levels below n, nil if there is none.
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

// Depths of repr.
const (
	itself     = 0
	oneLevel   = 1
	everything = -1
)

// repr copies the node for a response, with depth levels of its children; a negative depth means
// all. Children are sorted by name: clients may ask for this order, and must not rely on another.
func (n *node) repr(depth int, now time.Time) *NodeExtern {
	// A copy and the value that it points to are one allocation.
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

// sortedChildren returns the children of a directory, sorted by path, which is the order of their
// names.
func (n *node) sortedChildren() []*node {
	children := slices.Collect(maps.Values(n.Children))
	slices.SortFunc(children, func(a, b *node) int { return strings.Compare(a.Path, b.Path) })
	return children
}

// clone copies the subtree, so that it can be saved while the original changes.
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

// setParents sets the parents in a subtree that was read from JSON.
func (n *node) setParents(parent *node) {
	n.Parent = parent
	for _, child := range n.Children {
		child.setParents(n)
	}
}

// check returns an error for the first node in a subtree read from JSON that breaks invariant 2,
// or that is missing.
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
