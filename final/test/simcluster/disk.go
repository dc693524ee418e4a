package simcluster

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"insideetcd/ch05-wal-snap/fileutil"
	"insideetcd/ch05-wal-snap/sim/simdisk"
	"insideetcd/ch05-wal-snap/snap"
)

// walDir is the directory of the write-ahead log on a member's simulated disk.
var walDir = filepath.FromSlash("/simulated/wal")

// A fileSystem is what one process sees of its member's disk. The write-ahead log is on the simulated disk, and
// all other paths lead to real files. Syncs take time on both.
type fileSystem struct {
	process *process
	walDisk *simdisk.Disk
	synced  *syncedLog
}

// SlowDisk implements [storm.Cluster].
func (c *Cluster) SlowDisk(ctx context.Context, name string, each time.Duration) bool {
	c.impose(ctx, &c.member(name).slowDisk, each)
	return true
}

// holding returns the file system that holds path.
func (f fileSystem) holding(path string) fileutil.FS {
	switch {
	case strings.HasPrefix(path, f.process.cluster.dir):
		return fileutil.OS
	case f.process.alive.Err() != nil: // the disk belongs to the next process now
		stopped := simdisk.New(0)
		stopped.Stop()
		return stopped
	}
	return f.walDisk
}

// awaitSync waits for as long as a sync takes.
func (f fileSystem) awaitSync(path string) {
	p := f.process
	isSnapshot := strings.HasPrefix(path, p.cluster.dir)
	if isSnapshot {
		p.reach(syncingSnapshot)
	}

	time.Sleep(p.cluster.conditions.SyncTime)
	if !isSnapshot || !p.cluster.conditions.HasWALDisk {
		p.suffer(&p.slowDisk)
	}
}

func (f fileSystem) OpenFile(path string, flag int, perm os.FileMode) (fileutil.File, error) {
	if strings.Contains(path, ".snap.db") {
		f.process.reach(receivingDatabase)
	}
	opened, err := f.holding(path).OpenFile(path, flag, perm)
	return &file{File: opened, fs: f, path: path}, err
}

func (f fileSystem) TryLockFile(path string, flag int, perm os.FileMode) (fileutil.File, error) {
	opened, err := f.holding(path).TryLockFile(path, flag, perm)
	return &file{File: opened, fs: f, path: path}, err
}

func (f fileSystem) Rename(from, to string) error {
	if filepath.Base(to) == "db" { // the apply loop is installing a snapshot
		f.process.reach(installing)
		time.Sleep(f.process.cluster.conditions.LoadTime)
		f.process.suffer(&f.process.slowApply)
	}
	if strings.HasSuffix(to, ".snap.db") {
		defer f.process.reach(receivedDatabase)
	}
	if filepath.Ext(to) == ".wal" {
		f.process.hasUnsyncedName.Store(true)
	}
	return f.holding(from).Rename(from, to)
}

// Remove also checks that a database from the leader is not purged while Raft could still ask for it.
func (f fileSystem) Remove(path string) error {
	p := f.process
	var index uint64
	_, _ = fmt.Sscanf(filepath.Base(path), "%16x", &index) // other names fail the comparison below
	if filepath.Base(path) == snap.DBFileName(index) && p.alive.Err() == nil && p.server != nil {
		if commit := p.server.RaftStatus().Commit; commit != 0 && commit < index {
			p.cluster.violate(fmt.Errorf("%s purges the database of snapshot %d, but is only at entry %d", p.Name, index, commit))
		}
	}
	return f.holding(path).Remove(path)
}

func (f fileSystem) SyncDir(dir string) error {
	f.awaitSync(dir)
	if dir == walDir {
		f.process.hasUnsyncedName.Store(false)
	}
	return f.holding(dir).SyncDir(dir)
}

func (f fileSystem) ReadDir(dir string) ([]os.DirEntry, error) { return f.holding(dir).ReadDir(dir) }
func (f fileSystem) MkdirAll(dir string) error                 { return f.holding(dir).MkdirAll(dir) }
func (f fileSystem) RemoveAll(path string) error               { return f.holding(path).RemoveAll(path) }

type file struct {
	fileutil.File
	fs   fileSystem
	path string

	syncedBytes int64 // how much of a segment has been added to fs.synced
}

// Sync also notes which records of the write-ahead log have become durable.
func (f *file) Sync() error {
	p := f.fs.process
	f.fs.awaitSync(f.path)
	err := f.File.Sync()
	if err != nil || filepath.Ext(f.path) != ".wal" || p.hasUnsyncedName.Load() {
		return err
	}

	p.cluster.mu.Lock()
	defer p.cluster.mu.Unlock()
	f.syncedBytes, err = f.fs.synced.read(f.File, f.syncedBytes)
	return err
}

func (f *file) Datasync() error { return f.Sync() }

// copyFiles copies a data directory. It leaves holes for the zeros, because bbolt extends its file by 16 MiB at a time.
func copyFiles(to, from string) error {
	return fs.WalkDir(os.DirFS(from), ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir():
			return os.MkdirAll(filepath.Join(to, name), 0o700)
		}
		return copySparse(filepath.Join(to, name), filepath.Join(from, name))
	})
}

func copySparse(to, from string) error {
	source, err := os.Open(from)
	if err != nil {
		return err
	}
	defer source.Close()
	target, err := os.Create(to)
	if err != nil {
		return err
	}
	defer target.Close()

	chunk, zeros := make([]byte, 64<<10), make([]byte, 64<<10)
	for offset := int64(0); ; offset += int64(len(chunk)) {
		n, err := source.ReadAt(chunk, offset)
		if !bytes.Equal(chunk[:n], zeros[:n]) {
			if _, err := target.WriteAt(chunk[:n], offset); err != nil {
				return err
			}
		}
		if err == io.EOF {
			return target.Truncate(offset + int64(n))
		}
		if err != nil {
			return err
		}
	}
}
