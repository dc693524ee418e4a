package wal

import (
	"os"
	"path/filepath"
	"sync"

	"insideetcd/ch05-wal-snap/fileutil"
	"insideetcd/ch05-wal-snap/sim/simdisk"
)

// testDisk is a simulated disk that records a log's calls. It can make some kinds of calls fail, and
// can stop after a given number of calls. It does not count the calls that prepare spare files.
type testDisk struct {
	*simdisk.Disk
	mu        sync.Mutex
	callsLeft int // -1 means no limit
	fail      map[simdisk.Op]error
	calls     []simdisk.Call
}

const testDir = "/member/wal"

func newTestDisk(seed uint64, callsLeft int) *testDisk {
	d := &testDisk{Disk: simdisk.New(seed), callsLeft: callsLeft}
	must(d.MkdirAll(filepath.Dir(testDir)))
	must(d.SyncDir("/"))
	d.SetBefore(d.before)
	return d
}

func steadyDisk() *testDisk { return newTestDisk(1, -1) }

func (d *testDisk) before(c simdisk.Call) error {
	switch spare := filepath.Ext(c.Path) == ".tmp"; c.Op {
	case simdisk.Create, simdisk.Open:
		if spare {
			return nil
		}
	case simdisk.Truncate:
		if c.Bytes == 0 {
			return nil
		}
	case simdisk.Preallocate, simdisk.Remove, simdisk.Mkdir:
		return nil
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.callsLeft == 0 {
		d.Stop()
		return simdisk.ErrStopped
	}
	d.callsLeft--
	d.calls = append(d.calls, c)
	return d.fail[c.Op]
}

func (d *testDisk) count(op simdisk.Op) (n int) {
	for _, o := range d.ops() {
		if o == op {
			n++
		}
	}
	return n
}

func (d *testDisk) ops() (all []simdisk.Op) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, c := range d.calls {
		all = append(all, c.Op)
	}
	return all
}

// noSyncFS is the real file system with syncing turned off, for tests that check only what is read.
type noSyncFS struct{ fileutil.FS }

type noSyncFile struct{ fileutil.File }

func (h noSyncFS) TryLockFile(path string, flag int, perm os.FileMode) (fileutil.File, error) {
	f, err := h.FS.TryLockFile(path, flag, perm)
	if err != nil {
		return nil, err
	}
	return noSyncFile{f}, nil
}
func (h noSyncFS) OpenFile(path string, flag int, perm os.FileMode) (fileutil.File, error) {
	f, err := h.FS.OpenFile(path, flag, perm)
	if err != nil {
		return nil, err
	}
	return noSyncFile{f}, nil
}

func (h noSyncFS) SyncDir(string) error { return nil }
func (f noSyncFile) Sync() error        { return nil }
func (f noSyncFile) Datasync() error    { return nil }

// hasLog is like c.Exist, for a directory that can be listed.
func hasLog(c Config, dir string) bool {
	exists, err := c.Exist(dir)
	must(err)
	return exists
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}
