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

// ErrStopped: the process or its machine has stopped.
var ErrStopped = errors.New("simdisk: stopped")

// Op is what a Call does.
type Op string

// The calls for which the function given to SetBefore is called.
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

// Call is a call that is about to be executed. Path is the name under which the file was opened,
// or the directory; Bytes is the number of bytes to be written, or the new length.
type Call struct {
	Op     Op
	Path   string
	Bytes  int64
	Offset int64 // of a write
}

// String returns the call in one line.
func (c Call) String() string { return fmt.Sprintf("%s %s %d", c.Op, c.Path, c.Bytes) }

// Disk is a disk with the cache of the operating system. It is a fileutil.FS; all methods may be
// called from any goroutine.
//
// Invariants
//
//  1. What was synced survives everything: PowerCut does not change it.
//  2. After a PowerCut the disk holds only bytes that were written.
//  3. A handle that was opened before the last Restart or PowerCut fails every call.
type Disk struct {
	// FailedSync says how sectors are lost when a sync fails. Set it while the disk is not in
	// use.
	FailedSync Loss

	before atomic.Pointer[func(Call) error]

	mu       sync.Mutex
	seed     uint64
	capacity int64 // bytes for the content of files; 0 = no limit
	root     *directory
	epoch    uint64 // number of Restarts and PowerCuts
	stopped  bool
	made     map[string]uint64 // how many files and directories were made under a path
}

var _ fileutil.FS = (*Disk)(nil)

// New makes an empty disk with a root directory.
func New(seed uint64) *Disk {
	d := &Disk{seed: seed, made: map[string]uint64{}}
	d.root = newDirectory(d.newID("/"))
	return d
}

// SetCapacity limits the space for files, in bytes; 0 means no limit. Existing files stay.
func (d *Disk) SetCapacity(bytes int64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.capacity = bytes
}

// SetBefore sets a function that is called before every call, without locks. It may wait; if it
// returns an error, the call fails with it. nil removes the function.
func (d *Disk) SetBefore(hook func(Call) error) {
	if hook == nil {
		d.before.Store(nil)
		return
	}
	d.before.Store(&hook)
}

// newID returns a number for a new file or directory. It depends only on the path and on how
// often that path was created before.
func (d *Disk) newID(path string) uint64 {
	d.made[path]++
	return mix(d.seed, hash(path), d.made[path])
}

// begin starts every call: it calls the function given to SetBefore, takes the lock and checks
// that the disk runs.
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

// Stop ends all processes: every call fails until Restart or PowerCut. Their files can still be
// closed, and MUST be closed before that, because a later Close would act on files of the next
// run.
func (d *Disk) Stop() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.stopped = true
}

// Restart starts the machine's processes again after they were killed: old handles fail, locks
// are free, the cache is unchanged. Only pages that a failed sync has marked as clean may have
// been evicted; then the old content returns.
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

// PowerCut starts the machine again after a power failure, with what survived.
func (d *Disk) PowerCut(loss Loss) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.epoch++
	d.stopped = false
	d.root.powerCut(loss, mix(d.seed, d.epoch))
}

// available returns how many of the wanted bytes the disk can still take.
func (d *Disk) available(wanted int64) int64 {
	if d.capacity == 0 {
		return wanted
	}
	free := d.capacity
	d.root.eachFile(func(n *content) { free -= n.reserved })
	return max(0, min(wanted, free))
}
