package simdisk

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"

	"insideetcd/ch05-wal-snap/fileutil"
)

// ErrStopped is returned by calls that are made after a simulated crash.
var ErrStopped = errors.New("simdisk: stopped")

// An Op is a kind of file system operation.
type Op string

// These are the operations that trigger the hook installed by [Disk.SetBefore].
const (
	Create      Op = "create" // open with os.O_CREATE
	Open        Op = "open"
	Write       Op = "write"
	Truncate    Op = "truncate"
	Preallocate Op = "preallocate"
	Sync        Op = "sync"
	Datasync    Op = "datasync"
	Mkdir       Op = "mkdir"
	Rename      Op = "rename"
	Remove      Op = "remove"
	SyncDir     Op = "syncDir"
)

// A Call describes an operation that is about to be executed.
type Call struct {
	Op     Op
	Path   string // the file or directory; for an open file, the name under which it was opened
	Bytes  int64  // the number of bytes to write, or the file's new length
	Offset int64  // the position of a write
}

// String returns a one-line description of the call.
func (c Call) String() string { return fmt.Sprintf("%s %s %d", c.Op, c.Path, c.Bytes) }

// A Disk simulates a disk together with the operating system's cache. It implements fileutil.FS,
// and is safe for concurrent use.
//
// Invariants:
//  1. PowerCut never loses anything that was successfully synced.
//  2. After a PowerCut, files contain only zeros and bytes that were written to them.
//  3. A handle that was opened before the last Restart or PowerCut fails every call except Close.
type Disk struct {
	// FailedSync selects how pending writes are lost when a sync fails. It must not be changed while
	// the disk is in use.
	FailedSync Loss

	before atomic.Pointer[func(Call) error]

	mu       sync.Mutex
	seed     uint64
	capacity int64 // total space for file contents in bytes, or 0 for no limit
	root     *directory
	epoch    uint64 // number of calls to Restart and PowerCut so far
	stopped  bool
	made     map[string]uint64 // how many times each path has been created
}

var _ fileutil.FS = (*Disk)(nil)

// New returns a disk that contains only an empty root directory.
func New(seed uint64) *Disk {
	d := &Disk{seed: seed, made: map[string]uint64{}}
	d.root = newDirectory(d.newID("/"))
	return d
}

// SetCapacity limits the total size of all files, in bytes, or removes the limit if bytes is 0. It
// does not affect data that has already been written.
func (d *Disk) SetCapacity(bytes int64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.capacity = bytes
}

// SetBefore installs a hook that runs before each [Call], or removes the current hook if the argument
// is nil. No locks are held while the hook runs, so the hook may block. If the hook returns an error,
// the call fails with that error.
func (d *Disk) SetBefore(hook func(Call) error) {
	if hook == nil {
		d.before.Store(nil)
		return
	}
	d.before.Store(&hook)
}

// newID returns an ID for a new file or directory. The ID depends only on the seed, the path, and the
// number of times that the path has been created before.
func (d *Disk) newID(path string) uint64 {
	d.made[path]++
	return mix(d.seed, hash(path), d.made[path])
}

// begin runs the SetBefore hook for c, locks d.mu, and checks that the disk has not been stopped. It
// returns with d.mu held even if it fails, so the caller must always unlock d.mu.
func (d *Disk) begin(c Call) error {
	if hook := d.before.Load(); hook != nil {
		if err := (*hook)(c); err != nil {
			d.mu.Lock()
			return pathError(c, err)
		}
	}
	d.mu.Lock()
	if d.stopped {
		return pathError(c, ErrStopped)
	}
	return nil
}

func pathError(c Call, err error) error {
	return &os.PathError{Op: string(c.Op), Path: c.Path, Err: err}
}

// OpenFile implements fileutil.FS.
func (d *Disk) OpenFile(path string, flag int, _ os.FileMode) (fileutil.File, error) {
	return d.open(path, flag, false)
}

// TryLockFile implements fileutil.FS.
func (d *Disk) TryLockFile(path string, flag int, _ os.FileMode) (fileutil.File, error) {
	return d.open(path, flag, true)
}

func (d *Disk) open(path string, flag int, lock bool) (fileutil.File, error) {
	c := Call{Op: Open, Path: filepath.Clean(path)}
	if flag&os.O_CREATE != 0 {
		c.Op = Create
	}
	err := d.begin(c)
	defer d.mu.Unlock()
	if err != nil {
		return nil, err
	}

	dir, name, err := d.parent(path)
	if err != nil {
		return nil, pathError(c, err)
	}
	switch n := dir.seen[name].(type) {
	case *content:
		if flag&os.O_CREATE != 0 && flag&os.O_EXCL != 0 {
			return nil, pathError(c, os.ErrExist)
		}
		return d.handle(n, c, flag, lock)
	case *directory:
		return nil, pathError(c, syscall.EISDIR)
	}

	if flag&os.O_CREATE == 0 {
		return nil, pathError(c, os.ErrNotExist)
	}
	n := &content{id: d.newID(c.Path)}
	dir.change(nameChange{to: name, node: n})
	return d.handle(n, c, flag, lock)
}

func (d *Disk) handle(n *content, c Call, flag int, lock bool) (fileutil.File, error) {
	readOnly := flag&(os.O_RDWR|os.O_WRONLY) == 0
	f := &file{disk: d, content: n, path: c.Path, epoch: d.epoch, readOnly: readOnly}
	if lock {
		if n.lockedBy != nil && n.lockedBy.epoch == d.epoch {
			return nil, fmt.Errorf("lock %s: %w", c.Path, fileutil.ErrLocked)
		}
		n.lockedBy = f
		f.readOnly = false // as with a real file, locking implies write access
	}
	if flag&os.O_TRUNC != 0 {
		n.resize(0)
	}
	return f, nil
}

// Stop simulates a crash. Every call except Close then fails, until Restart or PowerCut is called.
// Before calling either of them, the caller must shut down whatever was using the disk. Otherwise
// its cleanup code could run after the restart and act on the files of the next run.
func (d *Disk) Stop() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.stopped = true
}

// Restart makes the disk usable again after a crash that killed its processes but not the machine.
// Old handles stay invalid and their locks are released, but the operating system's cache is
// preserved. The exception is a file whose sync failed. Its cached pages were marked as clean and
// may since have been evicted, in which case the file reverts to what is on disk.
func (d *Disk) Restart() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.epoch++
	d.stopped = false
	d.root.eachFile(func(n *content) {
		if n.dropped && mix(d.seed, n.id, d.epoch)&1 == 0 {
			n.dropCache()
		}
	})
}

// PowerCut makes the disk usable again after a power failure. The operating system's cache is lost,
// and only some of the unsynced changes survive.
func (d *Disk) PowerCut(loss Loss) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.epoch++
	d.stopped = false
	d.root.powerCut(loss, mix(d.seed, d.epoch))
}

// available returns how many of the wanted bytes still fit on the disk.
func (d *Disk) available(wanted int64) int64 {
	if d.capacity == 0 {
		return wanted
	}
	free := d.capacity
	d.root.eachFile(func(n *content) { free -= n.reserved })
	return max(0, min(wanted, free))
}
