package simdisk

import (
	"maps"
	"slices"
)

// Listed is a file or a directory, in the cache and on the disk.
type Listed struct {
	Path          string
	IsDir         bool
	Named         bool // its name is on the disk
	Locked        bool
	Seen, Durable []byte
}

// List returns all files and directories, in the order of their paths. It is no Call and changes nothing.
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
