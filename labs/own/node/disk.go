package node

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"insideetcd/ch05-wal-snap/fileutil"
)

// fileOps lists the possible values of FileOp.Op.
var fileOps = []string{"append", "write", "truncate", "rename", "remove", "sync"}

// Files manages the files of one node, which live in a directory on a real or simulated disk.
//
// Invariant: operations are executed in the order in which they were added, and none begins before an
// earlier sync has completed. The caller decides when a sync completes, by calling EndSync.
type Files struct {
	FS  fileutil.FS
	Dir string

	// MaxBytes, if not 0, limits the size of sparse files, whose holes take up no space on the disk. An
	// operation fails if it would create a hole that brings the total length of the files above MaxBytes.
	MaxBytes int64

	// Holes is the number of bytes by which the files have grown without data being written. The
	// caller may reset it.
	Holes int64

	waiting     []FileOp // operations that have not been executed yet; the first one is always a sync
	namesSynced bool     // whether the directory is unchanged since it was last synced
}

// Load creates the directory if necessary, and returns the contents of all files by name. It also
// syncs them, because a process that was killed may have left data that is only in the page cache.
func (f *Files) Load() (map[string][]byte, error) {
	if err := f.FS.MkdirAll(f.Dir); err != nil {
		return nil, err
	}
	entries, err := f.FS.ReadDir(f.Dir)
	if err != nil {
		return nil, err
	}

	contents := map[string][]byte{}
	for _, entry := range entries {
		err := f.withFile(entry.Name(), func(file fileutil.File, size int64) (err error) {
			contents[entry.Name()], err = io.ReadAll(io.NewSectionReader(file, 0, size))
			if err != nil {
				return err
			}
			return file.Sync()
		})
		if err != nil {
			return nil, err
		}
	}

	if err := f.FS.SyncDir(f.Dir); err != nil {
		return nil, err
	}
	return contents, f.FS.SyncDir(filepath.Dir(f.Dir))
}

// Add executes a file operation immediately, unless an earlier sync is pending, in which case it queues the
// operation. A sync is always queued, and remains pending until EndSync is called.
func (f *Files) Add(op FileOp) error {
	f.waiting = append(f.waiting, op)
	return f.runUntilSync()
}

// Bytes returns the total length of the files. A file that cannot be opened counts as empty.
func (f *Files) Bytes() (sum int64) {
	entries, _ := f.FS.ReadDir(f.Dir)
	for _, entry := range entries {
		_ = f.withFile(entry.Name(), func(_ fileutil.File, size int64) error {
			sum += size
			return nil
		})
	}
	return sum
}

// Syncing reports whether a sync is pending.
func (f *Files) Syncing() bool { return len(f.waiting) > 0 }

// EndSync completes the oldest pending sync and returns its ID. It then executes the operations that
// were waiting for that sync. It must be called only if Syncing returns true.
func (f *Files) EndSync() (id int, err error) {
	op := f.waiting[0]
	f.waiting = f.waiting[1:]
	if err := f.execute(op); err != nil {
		return 0, err
	}
	return op.ID, f.runUntilSync()
}

// runUntilSync executes the waiting operations up to, but not including, the first sync.
func (f *Files) runUntilSync() error {
	for len(f.waiting) > 0 && f.waiting[0].Op != "sync" {
		if err := f.execute(f.waiting[0]); err != nil {
			return err
		}
		f.waiting = f.waiting[1:]
	}
	return nil
}

func (f *Files) execute(op FileOp) error {
	path := filepath.Join(f.Dir, op.File)
	switch op.Op {
	case "remove":
		f.namesSynced = false
		return f.FS.RemoveAll(path)
	case "rename":
		f.namesSynced = false
		return f.FS.Rename(path, filepath.Join(f.Dir, op.To))
	}

	return f.withFile(op.File, func(file fileutil.File, size int64) (err error) {
		hole := max(0, op.Offset-size)
		if hole > 0 && f.MaxBytes > 0 && hole > f.MaxBytes-f.Bytes() {
			return fmt.Errorf("%s %s: the offset %d is beyond the capacity of the disk", op.Op, op.File, op.Offset)
		}
		f.Holes += hole

		switch op.Op {
		case "append":
			_, err = file.WriteAt(op.Data, size)
		case "write":
			_, err = file.WriteAt(op.Data, op.Offset)
		case "truncate":
			err = file.Truncate(op.Offset)
		case "sync":
			// The protocol promises that a sync also makes the names of all files durable.
			err = file.Datasync()
			if err == nil && !f.namesSynced {
				f.namesSynced = true
				err = f.FS.SyncDir(f.Dir)
			}
		}
		return err
	})
}

// withFile opens the named file, creating it if necessary, and calls use with the file and its size.
func (f *Files) withFile(name string, use func(file fileutil.File, size int64) error) error {
	file, err := f.FS.OpenFile(filepath.Join(f.Dir, name), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}

	size, err := file.Size()
	if size == 0 { // the file may have just been created
		f.namesSynced = false
	}
	if err == nil {
		err = use(file, size)
	}
	return errors.Join(err, file.Close())
}
