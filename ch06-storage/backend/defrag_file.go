package backend

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"time"

	bolt "go.etcd.io/bbolt"
)

// createCopy opens an empty database beside the file, with the same options. It has a new name
// each time, so it is never a file that a crash has left (regression S5).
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
	db.NoFreelistSync = false // the list is short
	return db, nil
}

// replaceFile renames the copy over the file, and continues with it. The copy stays open, so no
// other process can lock it. Running readers keep the old file, which the caller closes; it holds
// the batch lock. A failure ends the process: the next start finds one of the two files, complete.
func (b *backend) replaceFile(dst *bolt.DB) {
	must := func(err error) {
		if err != nil {
			fatal("backend: cannot replace %s by its defragmented copy: %v", b.cfg.Path, err)
		}
	}
	path := dst.Path()
	b.batch.unsafeCommit(true) // end the write transaction on the old file
	if b.closeToRename {
		b.excludeReaders()
		must(errors.Join(b.db.Close(), dst.Close()))
	}
	must(os.Rename(path, b.cfg.Path))
	b.step("renamed")
	must(syncDir(filepath.Dir(b.cfg.Path))) // BEFORE anything is committed to the new file alone
	if b.closeToRename {
		opts, err := boltOptions(b.cfg)
		must(err)
		dst, err = openBolt(b.cfg.Path, opts)
		must(err)
	} else {
		b.mu.Lock()
		b.view.release()
	}
	b.db = dst
	b.batch.begin()
	b.beginView()
	b.mu.Unlock()
	b.recordSizes(b.batch.tx)
}

// oldFileTimeout limits how long a defragmentation waits for the replaced file to be closed. It is
// well below the 5 seconds for which etcdctl waits by default.
const oldFileTimeout = 2 * time.Second

// closeOldFile closes the replaced file when its last reader has ended, and then calls free. That
// normally takes a moment, so the disk space is back when Defrag returns. But the reader may be a
// backup that takes minutes, in which case closeOldFile leaves the work to a goroutine.
func (b *backend) closeOldFile(old *bolt.DB, free func()) {
	closed := make(chan struct{})
	go func() {
		defer close(closed)
		defer free()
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

// syncDir makes a rename durable. Windows cannot sync a directory, and its file systems log
// renames. (fileutil has the same function, but the storage does not depend on chapter 5.)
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

// globQuote returns a pattern that matches only path. Windows has no escape character, but names
// there contain neither * nor ?.
func globQuote(path string) string {
	quote := strings.NewReplacer("*", `\*`, "?", `\?`, "[", "[[]", `\`, `\\`)
	if os.PathSeparator == '\\' {
		quote = strings.NewReplacer("[", "[[]")
	}
	return quote.Replace(path)
}
