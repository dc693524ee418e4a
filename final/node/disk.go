package node

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"insideetcd/ch05-wal-snap/fileutil"
)

var fileOps = []string{"append", "write", "truncate", "rename", "remove", "sync"}

// Files are those of one node, in a directory of a real or a simulated disk.
//
// Invariant: operations are done in their order, and none begins before an earlier sync has ended.
type Files struct {
	FS        fileutil.FS
	Dir       string
	MostBytes int64 // of all files, if it is not 0. A disk lets a file with holes be larger than itself.
	Holes     int64 // bytes by which files have grown without data

	waiting []FileOp // the first is a sync
	named   bool     // no name has changed since the last sync
}

// Load returns all files. It syncs them, because a process that was killed may have left them in the cache.
func (f *Files) Load() (map[string][]byte, error) {
	if err := f.FS.MkdirAll(f.Dir); err != nil {
		return nil, err
	}
	names, err := f.FS.ReadDir(f.Dir)
	all := map[string][]byte{}
	for _, name := range names {
		err = errors.Join(err, f.with(name.Name(), func(file fileutil.File, size int64) (err error) {
			all[name.Name()], err = io.ReadAll(io.NewSectionReader(file, 0, size))
			return errors.Join(err, file.Sync())
		}))
	}
	return all, errors.Join(err, f.FS.SyncDir(f.Dir), f.FS.SyncDir(filepath.Dir(f.Dir)))
}

// Add does an operation as soon as no sync is before it. A sync waits for EndSync.
func (f *Files) Add(op FileOp) error {
	f.waiting = append(f.waiting, op)
	return f.advance()
}

// Bytes returns the length of all files.
func (f *Files) Bytes() (sum int64) {
	names, _ := f.FS.ReadDir(f.Dir) // Load has read it
	for _, name := range names {
		_ = f.with(name.Name(), func(_ fileutil.File, size int64) error { sum += size; return nil }) // one that fails counts as empty
	}
	return sum
}

// Syncing reports whether a sync waits.
func (f *Files) Syncing() bool { return len(f.waiting) > 0 }

// EndSync does the oldest sync, and returns its ID.
func (f *Files) EndSync() (id int, err error) {
	op := f.waiting[0]
	f.waiting = f.waiting[1:]
	if err := f.do(op); err != nil {
		return 0, err
	}
	return op.ID, f.advance()
}

func (f *Files) advance() error {
	for ; len(f.waiting) > 0 && f.waiting[0].Op != "sync"; f.waiting = f.waiting[1:] {
		if err := f.do(f.waiting[0]); err != nil {
			return err
		}
	}
	return nil
}

func (f *Files) do(op FileOp) error {
	path := filepath.Join(f.Dir, op.File)
	if op.Op == "rename" || op.Op == "remove" {
		if f.named = false; op.Op == "remove" {
			return f.FS.RemoveAll(path)
		}
		return f.FS.Rename(path, filepath.Join(f.Dir, op.To))
	}
	return f.with(op.File, func(file fileutil.File, size int64) (err error) {
		if f.MostBytes > 0 && op.Offset > size && op.Offset-size > f.MostBytes-f.Bytes() {
			return fmt.Errorf("%s %s: the offset %d is beyond the disk", op.Op, op.File, op.Offset)
		}
		f.Holes += max(0, op.Offset-size)
		switch op.Op {
		case "append":
			_, err = file.WriteAt(op.Data, size)
		case "write":
			_, err = file.WriteAt(op.Data, op.Offset)
		case "truncate":
			err = file.Truncate(op.Offset)
		case "sync":
			if err = file.Datasync(); err == nil && !f.named {
				f.named, err = true, f.FS.SyncDir(f.Dir)
			}
		}
		return err
	})
}

// with opens a file for use, and creates it if there is none.
func (f *Files) with(name string, use func(file fileutil.File, size int64) error) error {
	file, err := f.FS.OpenFile(filepath.Join(f.Dir, name), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	size, err := file.Size()
	if f.named = f.named && size > 0; err == nil { // an empty file may be new
		err = use(file, size)
	}
	return errors.Join(err, file.Close())
}
