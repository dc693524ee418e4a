package backend

import (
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

	f, err := os.CreateTemp(filepath.Dir(cfg.Path), filepath.Base(cfg.Path)+".tmp.*")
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

// replaceFile renames dst over the original file and switches the backend to dst. The caller must
// hold the batch lock. The caller is also responsible for closing the old database, which readers that
// have already started continue to use. Except on Windows, dst stays open throughout, so no other
// process gets a chance to lock the new file.
//
// Any failure crashes the process. The next start then finds either the original or the copy at the
// path, and both are complete.
func (b *backend) replaceFile(dst *bolt.DB) {
	must := func(err error) {
		if err != nil {
			fatal("backend: cannot replace %s by its defragmented copy: %v", b.cfg.Path, err)
		}
	}

	path := dst.Path()
	b.batch.unsafeCommit(true) // the batch is empty, so this only ends the old file's write transaction
	if b.closeToRename {
		b.excludeReaders()
		must(errors.Join(b.db.Close(), dst.Close()))
	}

	// The rename must be durable before anything is committed to the new file. Otherwise a power
	// failure could bring back the old file, which lacks those commits.
	must(os.Rename(path, b.cfg.Path))
	b.crashPoint("renamed")
	must(syncDir(filepath.Dir(b.cfg.Path)))

	// After this if statement, b.mu is locked and the readers' old view has been released. If the files
	// were closed for the rename, excludeReaders has already done both.
	if b.closeToRename {
		opts, err := boltOptions(b.cfg)
		must(err)
		dst, err = openBolt(b.cfg.Path, opts)
		must(err)
	} else {
		b.mu.Lock()
		b.view.release()
	}

	b.db, b.snapshots = dst, new(sync.WaitGroup)
	b.batch.begin()
	b.beginView()
	b.mu.Unlock()
	b.recordSizes(b.batch.tx)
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

// removeDefragLeftovers deletes the copies left behind by interrupted defragmentations.
func removeDefragLeftovers(cfg Config) error {
	left, err := filepath.Glob(globQuote(cfg.Path) + ".tmp.*")
	if err != nil {
		return fmt.Errorf("backend: cannot look for leftovers of a defragmentation: %w", err)
	}
	for _, path := range left {
		if err := os.Remove(path); err != nil {
			return fmt.Errorf("backend: cannot remove what a defragmentation left behind: %w", err)
		}
		cfg.Logger.Warn("removed what an interrupted defragmentation left behind", "path", path)
	}
	return nil
}

// globQuote returns a glob pattern that matches only path. Patterns on Windows have no escape
// character, but file names there cannot contain * or ? anyway.
func globQuote(path string) string {
	quote := strings.NewReplacer("*", `\*`, "?", `\?`, "[", "[[]", `\`, `\\`)
	if os.PathSeparator == '\\' {
		quote = strings.NewReplacer("[", "[[]")
	}
	return quote.Replace(path)
}
