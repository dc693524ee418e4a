package simdisk

import (
	"maps"
	"slices"
)

// Listed describes the state of a file or directory, both in the operating system's cache and on disk.
type Listed struct {
	Path          string
	IsDir         bool
	Named         bool // whether its name is on disk yet
	Locked        bool
	Seen, Durable []byte // its contents in the cache and on disk
}

// List returns all files and directories, sorted by path. It does not run the SetBefore hook, so
// calling it has no effect on a simulation.
func (d *Disk) List() []Listed {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.list(d.root, "")
}

func (d *Disk) list(t *directory, path string) (all []Listed) {
	for _, name := range slices.Sorted(maps.Keys(t.seen)) {
		l := Listed{Path: path + "/" + name, Named: t.durable[name] == t.seen[name]}
		switch n := t.seen[name].(type) {
		case *directory:
			l.IsDir = true
			all = append(all, l)
			all = append(all, d.list(n, l.Path)...)
		case *content:
			l.Locked = n.lockedBy != nil && n.lockedBy.epoch == d.epoch
			l.Seen = make([]byte, n.seen.size)
			l.Durable = make([]byte, n.durable.size)
			n.seen.readAt(l.Seen, 0)
			n.durable.readAt(l.Durable, 0)
			all = append(all, l)
		}
	}
	return all
}
