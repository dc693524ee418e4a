package simdisk

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

// A node is either a *directory or a *content.
type node any

// A directory maps names to files and subdirectories. The seen map holds the names that processes
// see, and the durable map holds the names that are on disk.
//
// Invariants:
//
//	N1  Applying the pending changes to the durable map, in order, yields the seen map.
type directory struct {
	id      uint64
	seen    map[string]node
	durable map[string]node
	pending []nameChange
}

func newDirectory(id uint64) *directory {
	return &directory{id: id, seen: map[string]node{}, durable: map[string]node{}}
}

// A nameChange renames, creates or removes a file or directory. An empty from field means creation,
// and an empty to field means removal. As in a journaling file system, the change survives a power
// failure either entirely or not at all.
type nameChange struct {
	from, to string
	node     node
}

func (c nameChange) apply(names map[string]node) {
	if c.from != "" {
		// Look for the node rather than its name, because an earlier rename may have been lost.
		maps.DeleteFunc(names, func(_ string, n node) bool { return n == c.node })
	}
	if c.to != "" {
		names[c.to] = c.node
	}
}

func (t *directory) change(c nameChange) {
	c.apply(t.seen)
	t.pending = append(t.pending, c)
}

// nth returns how many of the changes before t.pending[i] have the same old and new names as that
// change. The count lets otherwise identical changes get different random numbers.
func (t *directory) nth(i int) (n uint64) {
	for _, c := range t.pending[:i] {
		if c.from == t.pending[i].from && c.to == t.pending[i].to {
			n++
		}
	}
	return n
}

func (t *directory) eachFile(f func(*content)) {
	for _, name := range slices.Sorted(maps.Keys(t.seen)) {
		switch n := t.seen[name].(type) {
		case *directory:
			n.eachFile(f)
		case *content:
			f(n)
		}
	}
}

// split returns the elements of a path. A disk has a single root, so a drive letter is ignored, and a
// relative path starts at the root.
func split(path string) []string {
	path = filepath.Join("/", strings.TrimPrefix(path, filepath.VolumeName(path)))
	return strings.FieldsFunc(path, func(r rune) bool { return r == filepath.Separator })
}

// find returns the node at path, or nil if there is none.
func (d *Disk) find(path string) node {
	var at node = d.root
	for _, name := range split(path) {
		t, ok := at.(*directory)
		if !ok {
			return nil
		}
		at = t.seen[name]
	}
	return at
}

// parent returns the directory that contains path, and the last element of path. The directory must
// exist, but path itself need not.
func (d *Disk) parent(path string) (*directory, string, error) {
	t, ok := d.find(filepath.Dir(filepath.Clean(path))).(*directory)
	if !ok {
		return nil, "", os.ErrNotExist
	}
	return t, filepath.Base(path), nil
}

// MkdirAll implements fileutil.FS.
func (d *Disk) MkdirAll(dir string) error {
	c := Call{Op: Mkdir, Path: filepath.Clean(dir)}
	err := d.begin(c)
	defer d.mu.Unlock()
	if err != nil {
		return err
	}

	t, path := d.root, ""
	for _, name := range split(dir) {
		path += "/" + name
		switch n := t.seen[name].(type) {
		case *content:
			return pathError(c, syscall.ENOTDIR)
		case *directory:
			t = n
		default:
			made := newDirectory(d.newID(path))
			t.change(nameChange{to: name, node: made})
			t = made
		}
	}
	return nil
}

// ReadDir implements fileutil.FS.
func (d *Disk) ReadDir(dir string) ([]os.DirEntry, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	c := Call{Op: "read", Path: dir}
	if d.stopped {
		return nil, pathError(c, ErrStopped)
	}
	t, ok := d.find(dir).(*directory)
	if !ok {
		return nil, pathError(c, os.ErrNotExist)
	}

	var entries []os.DirEntry
	for _, name := range slices.Sorted(maps.Keys(t.seen)) {
		_, isDir := t.seen[name].(*directory)
		entries = append(entries, entry{name, isDir})
	}
	return entries, nil
}

// Rename implements fileutil.FS. It replaces any file that already has the new name.
func (d *Disk) Rename(from, to string) error {
	c := Call{Op: Rename, Path: filepath.Clean(from)}
	err := d.begin(c)
	defer d.mu.Unlock()
	if err != nil {
		return err
	}

	t, name, err := d.parent(from)
	if err != nil || t.seen[name] == nil {
		return pathError(c, os.ErrNotExist)
	}
	if other, _, err := d.parent(to); err != nil || other != t {
		return pathError(c, errors.New("simdisk: a rename into another directory is not simulated"))
	}
	t.change(nameChange{from: name, to: filepath.Base(to), node: t.seen[name]})
	return nil
}

// Remove implements fileutil.FS.
func (d *Disk) Remove(path string) error { return d.remove(path, false) }

// RemoveAll implements fileutil.FS.
func (d *Disk) RemoveAll(path string) error {
	if err := d.remove(path, true); err != nil && !os.IsNotExist(err) {
		return err
	}
	return nil
}

func (d *Disk) remove(path string, all bool) error {
	c := Call{Op: Remove, Path: filepath.Clean(path)}
	err := d.begin(c)
	defer d.mu.Unlock()
	if err != nil {
		return err
	}

	t, name, err := d.parent(path)
	if err != nil || t.seen[name] == nil {
		return pathError(c, os.ErrNotExist)
	}
	if below, ok := t.seen[name].(*directory); ok && len(below.seen) > 0 && !all {
		return pathError(c, syscall.ENOTEMPTY)
	}
	t.change(nameChange{from: name, node: t.seen[name]})
	return nil
}

// SyncDir implements fileutil.FS.
func (d *Disk) SyncDir(dir string) error {
	c := Call{Op: SyncDir, Path: filepath.Clean(dir)}
	err := d.begin(c)
	defer d.mu.Unlock()
	if err != nil {
		return err
	}

	t, ok := d.find(dir).(*directory)
	if !ok {
		return pathError(c, os.ErrNotExist)
	}
	t.durable = maps.Clone(t.seen)
	t.pending = nil
	return nil
}

// entry implements os.DirEntry.
type entry struct {
	name  string
	isDir bool
}

func (e entry) Name() string { return e.name }
func (e entry) IsDir() bool  { return e.isDir }
func (e entry) Type() fs.FileMode {
	if e.isDir {
		return fs.ModeDir
	}
	return 0
}
func (e entry) Info() (fs.FileInfo, error) {
	return nil, errors.New("simdisk: file metadata is not simulated")
}
