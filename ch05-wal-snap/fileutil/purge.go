package fileutil

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
)

// PurgeOnce removes the oldest files in dir whose names end in suffix, and returns their paths. The
// keep argument says how many such files to leave. The names must sort from oldest to newest, as the
// names of log segments and snapshots do.
//
// PurgeOnce stops at the first locked file. That file is still in use, and removing later ones would
// leave a gap in the log.
func PurgeOnce(fsys FS, dir, suffix string, keep uint) (removed []string, err error) {
	names, err := namesEndingIn(fsys, dir, suffix)
	if err != nil {
		return nil, err
	}

	for uint(len(names)) > keep {
		path := filepath.Join(dir, names[0])
		err := RemoveUnlocked(fsys, path)
		if errors.Is(err, ErrLocked) {
			return removed, nil
		}
		if err != nil && !errors.Is(err, os.ErrNotExist) { // someone else may have just removed the file
			return removed, fmt.Errorf("purge: %w", err)
		}
		removed = append(removed, path)
		names = names[1:]
	}
	return removed, nil
}

func namesEndingIn(fsys FS, dir, suffix string) ([]string, error) {
	entries, err := fsys.ReadDir(dir) // sorted by name
	if err != nil {
		return nil, fmt.Errorf("purge: %w", err)
	}
	var names []string
	for _, e := range entries {
		if !e.IsDir() && strings.HasSuffix(e.Name(), suffix) {
			names = append(names, e.Name())
		}
	}
	return names, nil
}

// changeWhileOpen reports whether this system allows an open file to be removed or renamed.
const changeWhileOpen = runtime.GOOS != "windows"

// RemoveUnlocked removes a file, unless it is locked, in which case the error wraps [ErrLocked].
//
// RemoveUnlocked holds the file's lock during the removal. Windows cannot remove an open file, so
// there the lock is released first, and the removal fails if another process opens the file in between.
func RemoveUnlocked(fsys FS, path string) error {
	f, err := fsys.TryLockFile(path, os.O_WRONLY, PrivateFileMode)
	if err != nil {
		return err
	}
	if changeWhileOpen {
		defer f.Close()
	} else {
		f.Close()
	}
	return fsys.Remove(path)
}

// RenameLocked renames a file that is locked through f, and closes f. It replaces any file that
// already has the new name. The lock is held during the rename, except on Windows, which cannot
// rename an open file. The caller must call SyncDir to make the new name durable.
func RenameLocked(fsys FS, f File, from, to string) error {
	if changeWhileOpen {
		defer f.Close()
	} else {
		f.Close()
	}
	return fsys.Rename(from, to)
}
