package v2

import (
	"fmt"
	"hash/fnv"
	"maps"
	"math"
	"path"
	"slices"
	"strings"
	"time"
)

// A Tree is the key space of the v2 API. Use [New] to create one.
//
// Invariants:
//  1. The root is a directory, and so is the parent of every other node.
//  2. The event with index i is history[i-base-1].
//  3. For every node, created <= modified <= index.
type Tree struct {
	base, index uint64
	nodes       map[string]node // keyed by cleaned path
	history     []*Event
	now         time.Time
}

// node is a file or a directory.
type node struct {
	isDir             bool
	value             string
	created, modified uint64
	expires           time.Time // the zero time means never
}

// New returns an empty tree with the given initial index and time.
func New(index uint64, now time.Time) *Tree {
	return &Tree{base: index, index: index, now: now, nodes: map[string]node{"/": {isDir: true}}}
}

// Index returns the index of the latest change.
func (t *Tree) Index() uint64 { return t.index }

// Clone returns an independent copy of t.
func (t *Tree) Clone() *Tree {
	c := *t
	c.nodes = maps.Clone(t.nodes)
	c.history = slices.Clip(t.history)
	return &c
}

// Hash returns a hash of the tree's nodes, index and time. It does not cover the history.
func (t *Tree) Hash() uint64 {
	h := fnv.New64a()
	fmt.Fprintf(h, "%d %d", t.index, t.now.UnixNano())
	for _, p := range slices.Sorted(maps.Keys(t.nodes)) {
		n := t.nodes[p]
		fmt.Fprintf(h, "%q %t %q %d %d %d", p, n.isDir, n.value, n.created, n.modified, n.expires.UnixNano())
	}
	return h.Sum64()
}

func clean(p string) string { return path.Join("/", p) }

// find returns the node at the cleaned path p. If there is no such node, the error names the first
// path element that either is missing or is a file where a directory is needed.
func (t *Tree) find(p string) (node, *Error) {
	if n, ok := t.nodes[p]; ok {
		return n, nil
	}

	dir := path.Dir(p)
	parent, err := t.find(dir)
	switch {
	case err != nil:
		return node{}, err
	case !parent.isDir:
		return node{}, t.refuse(NotADirectory, dir)
	}
	return node{}, t.refuse(KeyNotFound, p)
}

// children returns the sorted paths of a directory's immediate children, including hidden ones.
func (t *Tree) children(dir string) (paths []string) {
	for p := range t.nodes {
		if p != "/" && path.Dir(p) == dir {
			paths = append(paths, p)
		}
	}
	slices.Sort(paths)
	return paths
}

// isBelow reports whether p is in the directory dir, at any depth.
func isBelow(p, dir string) bool {
	return p != dir && strings.HasPrefix(p, strings.TrimSuffix(dir, "/")+"/")
}

// remove removes the node at p and everything below it, and returns the removed paths.
func (t *Tree) remove(p string) (gone []string) {
	for other := range t.nodes {
		if other == p || isBelow(other, p) {
			delete(t.nodes, other)
			gone = append(gone, other)
		}
	}
	return gone
}

// makeDir creates a directory and its missing parent directories.
func (t *Tree) makeDir(p string) {
	if _, ok := t.nodes[p]; ok {
		return
	}
	t.makeDir(path.Dir(p))
	t.nodes[p] = node{isDir: true, created: t.index + 1, modified: t.index + 1}
}

// show converts the node at p to the form used in responses. It includes descendants down to the
// given depth, or all of them if depth is negative. Children whose names begin with an underscore are
// hidden. They are never listed, but can still be read by their full path.
func (t *Tree) show(p string, depth int) *Node {
	n := t.nodes[p]
	shown := &Node{Key: p, Dir: n.isDir, ModifiedIndex: n.modified, CreatedIndex: n.created}
	if p == "/" {
		shown.Key = ""
	}
	t.showTime(shown, n)

	if !n.isDir {
		shown.Value = &n.value
		return shown
	}
	if depth == 0 {
		return shown
	}
	for _, child := range t.children(p) {
		if !strings.HasPrefix(path.Base(child), "_") {
			shown.Nodes = append(shown.Nodes, t.show(child, depth-1))
		}
	}
	return shown
}

func (t *Tree) showTime(shown *Node, n node) {
	if n.expires.IsZero() {
		return
	}
	expires := n.expires.UTC()
	shown.Expiration = &expires
	shown.TTL = int64(math.Ceil(n.expires.Sub(t.now).Seconds()))
}

// record appends e to the history, and advances the index.
func (t *Tree) record(e *Event) *Event {
	t.index++
	t.history = append(t.history, e)
	return e
}

// Skip advances the tree's index to index. A real server keeps its own data in a second tree that
// shares the same index, and Skip accounts for the changes to that second tree.
func (t *Tree) Skip(index uint64) {
	for t.index < index {
		t.record(&Event{isRefresh: true}) // a placeholder that no watch matches
	}
}
