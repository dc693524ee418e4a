// Package atomicfile writes a file whole or not at all, so that a full disk destroys nobody's work. It can also keep a
// copy of a file that is about to be replaced.
package atomicfile

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"insideetcd/labs/internal/texts"
)

// Write is like [os.WriteFile], but leaves the file as it was if it fails. It follows symbolic links, keeps the
// permissions of an existing file, and applies the umask to perm for a new one. The file's folder must be writable.
func Write(file string, content []byte, perm fs.FileMode) error {
	target, info, undo, err := Probe(file, perm)
	if err == nil {
		undo()
		err = replaceFile(target, content, target, info)
	}
	if err != nil {
		return texts.Errorf(texts.NotWritten, file, err)
	}
	return nil
}

// OldSuffix is added to the name of an outdated file to set it aside.
const OldSuffix = ".old"

// Replace is like [Write], but needs no access to an existing file, which may be somebody else's. It replaces a
// symbolic link instead of its target. If the file has been set aside, the new one gets the permissions of the old.
func Replace(file string, content []byte, perm fs.FileMode) error {
	for _, original := range []string{file, file + OldSuffix} {
		if info, err := os.Stat(original); err == nil && info.Mode().IsRegular() {
			return replaceFile(file, content, original, info)
		}
	}

	os.Remove(file) // it may be a link to something other than a file
	return Write(file, content, perm)
}

// Probe checks that file is writable, and returns its path without symbolic links, and its description. It creates
// the file if necessary, so that a new file can be recognized in the same way as an existing one, however its path is
// spelled. Unless there is an error, the caller must call undo, which removes the file if it was created.
func Probe(file string, perm fs.FileMode) (target string, info fs.FileInfo, undo func(), err error) {
	_, err = os.Stat(file)
	isNew := errors.Is(err, fs.ErrNotExist)
	f, err := os.OpenFile(file, os.O_WRONLY|os.O_CREATE, perm)
	if err != nil {
		return "", nil, nil, err
	}
	defer f.Close()

	if target, err = filepath.EvalSymlinks(file); err != nil {
		target = file // some drives on Windows do not support the call
	}
	undo = func() {
		if isNew {
			os.Remove(target)
		}
	}
	info, err = f.Stat()
	return target, info, undo, err
}

// replaceFile gives file the new content and the permissions of original, which info describes. If that fails, it
// leaves file as it was.
func replaceFile(file string, content []byte, original string, info fs.FileInfo) error {
	temp, err := os.CreateTemp(filepath.Dir(file), ".labs-")
	if err != nil {
		return err
	}
	defer os.Remove(temp.Name())

	copyPermissions(temp, original, info)
	_, err = temp.Write(content)
	if err := errors.Join(err, temp.Sync(), temp.Close()); err != nil {
		return err
	}
	return os.Rename(temp.Name(), file)
}
