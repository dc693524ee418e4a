package backend

import (
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"time"

	bolt "go.etcd.io/bbolt"
)

// createCopy creates the empty database that a defragmentation will fill, in the same directory and
// with the same options as the original. The file gets a new name every time. With a fixed name,
// createCopy could reopen a copy left by a crash, and so bring back keys that have since been deleted
// (regression S5).
func createCopy(cfg Config) (*bolt.DB, error) {
	opts, err := boltOptions(cfg)
	if err != nil {
		return nil, err
	}

	f, err := createTemp(cfg)
	if err != nil {
		return nil, err
	}
	_ = f.Close() // nothing was written

	db, err := bolt.Open(f.Name(), 0o600, opts)
	if err != nil {
		return nil, errors.Join(err, os.Remove(f.Name()))
	}
	db.NoFreelistSync = false // a new file has few free pages, so listing them is cheap
	return db, nil
}

func (b *backend) Vacate() {
	b.StopDefrag()
	if !b.closeToRename {
		return
	}

	b.batch.Mutex.Lock()
	defer b.batch.Mutex.Unlock()
	b.vacatedTo = b.cfg.Path + tempInfix + rand.Text()
	_ = b.renameAndUse(b.db, b.vacatedTo) // with closeToRename, every failure crashes
}

// renameAndUse renames the file of db to newPath, and switches the backend to db. The caller must hold the
// batch lock. The caller is also responsible for closing the previous database, which readers that have
// already started continue to use. Except on Windows, db stays open throughout, so no other process gets
// a chance to lock the file.
//
// If the rename fails and leaves the open database in place, renameAndUse returns the error. Any other
// failure crashes the process. That loses nothing, because the file is complete under either name.
func (b *backend) renameAndUse(db *bolt.DB, newPath string) error {
	oldPath := db.Path()
	must := func(err error) {
		if err != nil {
			fatal("backend: cannot rename %s to %s: %v", oldPath, newPath, err)
		}
	}

	b.batch.unsafeCommit(true) // ends the write transaction
	if b.closeToRename {
		b.excludeReaders()
		must(errors.Join(b.db.Close(), db.Close()))
	}

	before, _ := os.Stat(newPath) // after an error, os.SameFile reports false
	if err := os.Rename(oldPath, newPath); err != nil {
		if after, _ := os.Stat(newPath); !b.closeToRename && os.SameFile(before, after) {
			b.batch.begin()
			return err
		}
		must(err)
	}

	// The rename must be durable before anything is committed to the new file. Otherwise a power
	// failure could bring back the old file, which lacks those commits.
	b.crashPoint("renamed")
	must(syncDir(filepath.Dir(newPath)))

	// After this if statement, b.mu is locked and the readers' old view has been released. If the files
	// were closed for the rename, excludeReaders has already done both.
	if b.closeToRename {
		opts, err := boltOptions(b.cfg)
		must(err)
		db, err = openBolt(newPath, opts)
		must(err)
	} else {
		b.mu.Lock()
		b.view.release()
	}

	b.db, b.snapshots = db, new(sync.WaitGroup)
	b.batch.begin()
	b.beginView()
	b.mu.Unlock()
	b.recordSizes(b.batch.tx)
	return nil
}

// oldFileTimeout limits how long a defragmentation waits for the replaced file to be closed. It is
// well below the 5 seconds for which etcdctl waits by default.
const oldFileTimeout = 2 * time.Second

// closeOldFile closes the file that a defragmentation has replaced, once the file's last reader has
// finished, and then calls free to release the disk space. That normally takes only a moment, so the
// space is available when Defrag returns. But the last reader may be a backup that takes minutes, in
// which case closeOldFile returns early and the work finishes in the background.
func (b *backend) closeOldFile(old *bolt.DB, snapshots *sync.WaitGroup, free func()) {
	closed := make(chan struct{})
	go func() {
		defer close(closed)
		defer free()
		snapshots.Wait()
		if err := old.Close(); err != nil {
			b.cfg.Logger.Warn("cannot close the file that a defragmentation has replaced", "error", err)
		}
	}()

	select {
	case <-closed:
	case <-time.After(b.oldFileTimeout):
		b.cfg.Logger.Info("the defragmentation is complete, but the old file's disk space will be freed later")
	}
}

// syncDir makes a rename in the directory durable. It does nothing on Windows, which cannot sync a
// directory and whose file systems journal renames. syncDir duplicates a function in package fileutil,
// so that this chapter does not depend on chapter 5.
func syncDir(path string) error {
	if runtime.GOOS == "windows" {
		return nil
	}
	dir, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}

// tempInfix follows the name of the database in the names of its temporary files, as in db.tmp.1234.
const tempInfix = ".tmp."

// createTemp creates a temporary file next to the database.
func createTemp(cfg Config) (*os.File, error) {
	return os.CreateTemp(filepath.Dir(cfg.Path), filepath.Base(cfg.Path)+tempInfix+"*")
}

// removeLeftovers deletes the temporary files that a crash has left behind, such as the copy of an
// interrupted defragmentation.
func removeLeftovers(cfg Config) error {
	dir := filepath.Dir(cfg.Path)
	entries, err := os.ReadDir(dir)
	if err != nil {
		return fmt.Errorf("backend: cannot look for leftover files: %w", err)
	}

	for _, entry := range entries {
		if !strings.HasPrefix(entry.Name(), filepath.Base(cfg.Path)+tempInfix) {
			continue
		}

		path := filepath.Join(dir, entry.Name())
		err := os.Remove(path)
		switch {
		case err == nil:
			cfg.Logger.Warn("removed a leftover copy of the database", "path", path)
		case runtime.GOOS == "windows", errors.Is(err, os.ErrNotExist):
			// The backend that has vacated the path still has this file open, or has just removed it.
		default:
			return fmt.Errorf("backend: cannot remove a leftover copy of the database: %w", err)
		}
	}
	return nil
}
