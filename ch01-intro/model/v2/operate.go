package v2

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
)

// Write holds the arguments of an operation that creates or changes a node.
type Write struct {
	Dir     bool // whether a new node should be a directory
	Value   string
	Expires time.Time // the zero time means that the node never expires

	// Refresh renews the TTL without notifying watchers. The node keeps its value, and Value is
	// ignored.
	Refresh bool
}

// Get returns a file or a directory. A directory includes its immediate children, or all of its
// descendants if recursive is set.
func (t *Tree) Get(p string, recursive bool) (*Event, error) {
	p = clean(p)
	if _, err := t.find(p); err != nil {
		return nil, err
	}

	depth := 1
	if recursive {
		depth = -1
	}
	return &Event{Action: "get", Node: t.show(p, depth)}, nil
}

// Set creates a file or an empty directory, or replaces a file. It creates missing parent
// directories. The result is always a new node with a new createdIndex.
func (t *Tree) Set(p string, w Write) (*Event, error) {
	p = clean(p)
	old, err := t.find(p)
	if err != nil && (w.Refresh || err.Code != KeyNotFound) {
		return nil, err
	}
	if w.Refresh {
		w.Value = old.value
	}
	return t.put("set", p, w)
}

// Create is like [Tree.Set], but fails if the path already exists.
func (t *Tree) Create(p string, w Write) (*Event, error) {
	w.Refresh = false // there is no value to keep
	return t.put("create", clean(p), w)
}

// CreateInOrder creates a node in the directory p, using the node's own index as its name. The name is
// padded to 20 digits, so sorting the names puts the nodes in order of creation.
func (t *Tree) CreateInOrder(p string, w Write) (*Event, error) {
	return t.Create(path.Join(p, fmt.Sprintf("%020d", t.index+1)), w)
}

func (t *Tree) put(action, p string, w Write) (*Event, error) {
	if p == "/" {
		return nil, t.refuse(RootReadOnly, "/")
	}

	e := &Event{Action: action, isRefresh: w.Refresh}
	old, err := t.find(p)
	switch {
	case err != nil && err.Code != KeyNotFound:
		return nil, err
	case err == nil && action == "create":
		return nil, t.refuse(AlreadyExists, p)
	case err == nil && old.isDir:
		return nil, t.refuse(NotAFile, p)
	case err == nil:
		e.PrevNode = t.show(p, 0)
	}

	t.makeDir(path.Dir(p))
	n := node{isDir: w.Dir, expires: w.Expires, created: t.index + 1, modified: t.index + 1}
	if !w.Dir {
		n.value = w.Value
	}
	t.nodes[p] = n
	e.Node = t.show(p, 0)
	return t.record(e), nil
}

// Update changes the value and expiry time of a file, or the expiry time of a directory. Unlike
// Set, it preserves the node's createdIndex. A directory also keeps its modifiedIndex.
func (t *Tree) Update(p string, w Write) (*Event, error) {
	p = clean(p)
	n, err := t.find(p)
	switch {
	case p == "/":
		return nil, t.refuse(RootReadOnly, "/")
	case err != nil:
		return nil, err
	case n.isDir && w.Value != "":
		return nil, t.refuse(NotAFile, p)
	}
	return t.change("update", p, n, w), nil
}

// CompareAndSwap updates a file, but only if its value is prevValue and its modifiedIndex is
// prevIndex. An empty prevValue or a zero prevIndex matches anything.
func (t *Tree) CompareAndSwap(p, prevValue string, prevIndex uint64, w Write) (*Event, error) {
	p = clean(p)
	if p == "/" {
		return nil, t.refuse(RootReadOnly, "/")
	}
	n, err := t.compare(p, prevValue, prevIndex)
	if err != nil {
		return nil, err
	}
	return t.change("compareAndSwap", p, n, w), nil
}

func (t *Tree) change(action, p string, n node, w Write) *Event {
	e := &Event{Action: action, PrevNode: t.show(p, 0), isRefresh: w.Refresh}
	if !n.isDir {
		n.modified = t.index + 1
		if !w.Refresh {
			n.value = w.Value
		}
	}
	n.expires = w.Expires
	t.nodes[p] = n

	e.Node = t.show(p, 0)
	e.Node.ModifiedIndex = t.index + 1
	return t.record(e)
}

// compare returns the file at p, or an error if it does not match prevValue and prevIndex.
func (t *Tree) compare(p, prevValue string, prevIndex uint64) (node, error) {
	n, err := t.find(p)
	switch {
	case err != nil:
		return n, err
	case n.isDir:
		return n, t.refuse(NotAFile, strings.TrimSuffix(p, "/"))
	}

	var wrong []string
	if prevValue != "" && prevValue != n.value {
		wrong = append(wrong, fmt.Sprintf("[%s != %s]", prevValue, n.value))
	}
	if prevIndex != 0 && prevIndex != n.modified {
		wrong = append(wrong, fmt.Sprintf("[%d != %d]", prevIndex, n.modified))
	}
	if wrong != nil {
		return n, t.refuse(CompareFailed, strings.Join(wrong, " "))
	}
	return n, nil
}

// CompareAndDelete deletes a file under the same conditions as [Tree.CompareAndSwap]. If p is the
// root, the error is NotAFile with an empty cause, rather than RootReadOnly.
func (t *Tree) CompareAndDelete(p, prevValue string, prevIndex uint64) (*Event, error) {
	p = clean(p)
	if _, err := t.compare(p, prevValue, prevIndex); err != nil {
		return nil, err
	}
	return t.delete("compareAndDelete", p), nil
}

// Delete deletes a file. If dir is set, Delete also accepts an empty directory. If recursive is set,
// Delete accepts any directory, and removes the directory's contents too.
func (t *Tree) Delete(p string, dir, recursive bool) (*Event, error) {
	p = clean(p)
	n, err := t.find(p)
	switch {
	case p == "/":
		return nil, t.refuse(RootReadOnly, "/")
	case err != nil:
		return nil, err
	case n.isDir && !dir && !recursive:
		return nil, t.refuse(NotAFile, p)
	case !recursive && len(t.children(p)) > 0:
		return nil, t.refuse(DirNotEmpty, p)
	}
	return t.delete("delete", p), nil
}

// delete removes the node at p. In the returned event, the node has no value, and its modifiedIndex
// is the index of the deletion.
func (t *Tree) delete(action, p string) *Event {
	prev := t.show(p, 0)
	last := &Node{Key: p, Dir: prev.Dir, CreatedIndex: prev.CreatedIndex, ModifiedIndex: t.index + 1}
	return t.record(&Event{Action: action, Node: last, PrevNode: prev, removed: t.remove(p)})
}

// Advance moves the clock forward to now, and removes the nodes that have expired, in order of
// expiry. It returns one event for each expired node. When a directory expires, its contents are
// removed too. A real server removes nodes slightly later, because its leader checks the clock only
// twice a second.
func (t *Tree) Advance(now time.Time) []*Event {
	if now.After(t.now) {
		t.now = now
	}

	var expired []string
	for p, n := range t.nodes {
		if !n.expires.IsZero() && !n.expires.After(t.now) {
			expired = append(expired, p)
		}
	}
	slices.SortFunc(expired, func(a, b string) int {
		return cmp.Or(t.nodes[a].expires.Compare(t.nodes[b].expires), cmp.Compare(a, b))
	})

	var events []*Event
	for _, p := range expired {
		if _, err := t.find(p); err == nil { // it may already have been removed with its directory
			events = append(events, t.delete("expire", p))
		}
	}
	return events
}

// Do executes a request as it appears in a server's log, and returns an event or an *Error. The
// request's method and conditions select the operation. SYNC only advances the clock, and returns no
// event. Do panics if the method is unknown.
//
// The path must be relative to this tree, without the /1 prefix that clients' paths have in a real
// log.
func (t *Tree) Do(r pb.Request) (*Event, error) {
	w := Write{Dir: r.Dir, Value: r.Val, Refresh: r.Refresh != nil && *r.Refresh}
	if r.Expiration != 0 {
		w.Expires = time.Unix(0, r.Expiration)
	}

	compares := r.PrevValue != "" || r.PrevIndex != 0
	switch r.Method {
	case "GET", "QGET":
		return t.Get(r.Path, r.Recursive)
	case "POST":
		return t.CreateInOrder(r.Path, w)
	case "DELETE":
		if compares {
			return t.CompareAndDelete(r.Path, r.PrevValue, r.PrevIndex)
		}
		return t.Delete(r.Path, r.Dir, r.Recursive)
	case "PUT":
		switch {
		case r.PrevExist != nil && !*r.PrevExist:
			return t.Create(r.Path, w)
		case compares:
			return t.CompareAndSwap(r.Path, r.PrevValue, r.PrevIndex, w)
		case r.PrevExist != nil:
			return t.Update(r.Path, w)
		}
		return t.Set(r.Path, w)
	case "SYNC":
		t.Advance(time.Unix(0, r.Time))
		return nil, nil
	}
	panic(fmt.Sprintf("model: %q is not a method of the v2 API", r.Method))
}
