package servertest

import (
	"os"
	"sync/atomic"

	"insideetcd/ch05-wal-snap/fileutil"
)

// A Disk is a file system for ServerConfig.LogFS that lets a test control syncs. It uses the real
// file system for everything else. The log syncs only if UnsafeNoFsync is false.
type Disk struct {
	fileutil.FS
	onSync atomic.Pointer[func() error]
}

// NewDisk returns a disk whose syncs do nothing.
func NewDisk() *Disk { return &Disk{FS: fileutil.OS} }

// OnSync arranges for f to be called on every later sync. The function f may sleep, block or return
// an error.
func (d *Disk) OnSync(f func() error) { d.onSync.Store(&f) }

func (d *Disk) sync() error {
	if f := d.onSync.Load(); f != nil {
		return (*f)()
	}
	return nil
}

// SyncDir implements [fileutil.FS].
func (d *Disk) SyncDir(string) error { return d.sync() }

// OpenFile implements [fileutil.FS].
func (d *Disk) OpenFile(path string, flag int, perm os.FileMode) (fileutil.File, error) {
	f, err := d.FS.OpenFile(path, flag, perm)
	return file{f, d}, err
}

// TryLockFile implements [fileutil.FS].
func (d *Disk) TryLockFile(path string, flag int, perm os.FileMode) (fileutil.File, error) {
	f, err := d.FS.TryLockFile(path, flag, perm)
	return file{f, d}, err
}

type file struct {
	fileutil.File
	disk *Disk
}

func (f file) Sync() error     { return f.disk.sync() }
func (f file) Datasync() error { return f.disk.sync() }
