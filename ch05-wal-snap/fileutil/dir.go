package fileutil

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
)

// These are the permissions for data directories and files, which only their owner may access.
const (
	PrivateDirMode  os.FileMode = 0o700
	PrivateFileMode os.FileMode = 0o600
)

// ReadDir is like [os.ReadDir], but if dir is an ordinary file, its error never matches [os.ErrNotExist].
// On Windows the error of os.ReadDir does, so a caller would take the name for unused and replace the file.
func ReadDir(dir string) ([]os.DirEntry, error) {
	entries, err := os.ReadDir(dir)
	if os.IsNotExist(err) {
		if info, statErr := os.Stat(dir); statErr == nil && !info.IsDir() {
			return nil, &os.PathError{Op: "open", Path: dir, Err: errors.New("not a directory")}
		}
	}
	return entries, err
}

// isDirWriteable returns nil if files can be created in dir. The permission bits alone are not
// enough to tell, so isDirWriteable creates a file and then removes that file.
func isDirWriteable(fsys FS, dir string) error {
	name := filepath.Join(dir, ".touch")
	f, err := fsys.OpenFile(name, os.O_WRONLY|os.O_CREATE, PrivateFileMode)
	if err != nil {
		return fmt.Errorf("directory %s is not writable: %w", dir, err)
	}
	return errors.Join(f.Close(), fsys.Remove(name))
}

// TouchDirAll creates dir and any missing parents, and checks that dir is writable. New directories
// are accessible only to their owner. TouchDirAll syncs the parent of each new directory, because a
// power failure could otherwise make the directory disappear along with everything in it.
func TouchDirAll(dir string) error { return TouchDirAllIn(OS, dir) }

// TouchDirAllIn is like [TouchDirAll], but uses the given file system.
func TouchDirAllIn(fsys FS, dir string) error {
	if err := MakeDirAllIn(fsys, filepath.Clean(dir)); err != nil {
		return fmt.Errorf("create directory: %w", err)
	}
	return isDirWriteable(fsys, dir)
}

// MakeDirAllIn creates dir and any missing parents, and syncs the parent of each new directory. It
// leaves existing directories alone. The path must be clean, in the sense of filepath.Clean.
func MakeDirAllIn(fsys FS, dir string) error {
	_, err := fsys.ReadDir(dir)
	parent := filepath.Dir(dir)
	if !os.IsNotExist(err) || parent == dir {
		return err
	}

	if err := MakeDirAllIn(fsys, parent); err != nil {
		return err
	}
	if err := fsys.MkdirAll(dir); err != nil {
		return err
	}
	return fsys.SyncDir(parent)
}

// RemoveMatching removes each file in dir for which match returns true, and logs the removal. It is
// meant for cleaning up after a crash. It is not an error if dir does not exist.
func RemoveMatching(lg *slog.Logger, dir string, match func(name string) bool) error {
	return RemoveMatchingIn(OS, lg, dir, match)
}

// RemoveMatchingIn is like [RemoveMatching], but uses the given file system.
func RemoveMatchingIn(fsys FS, lg *slog.Logger, dir string, match func(name string) bool) error {
	if lg == nil {
		lg = slog.Default()
	}

	entries, err := fsys.ReadDir(dir)
	if os.IsNotExist(err) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("look for leftover files: %w", err)
	}

	for _, e := range entries {
		if e.IsDir() || !match(e.Name()) {
			continue
		}
		path := filepath.Join(dir, e.Name())
		if err := fsys.Remove(path); err != nil {
			return fmt.Errorf("remove leftover file: %w", err)
		}
		lg.Info("removed a leftover file", "path", path)
	}
	return nil
}
