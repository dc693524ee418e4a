package atomicfile

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// CopiesFolder is the name of the folder in which [KeepCopy] keeps its copies.
const CopiesFolder = "earlier"

// KeepCopy copies file into the [CopiesFolder] next to it, after following symbolic links, and returns the path of
// the copy. The copies of a.csv are named a.1.csv, a.2.csv and so on. If one of them already has the same content,
// KeepCopy makes no other. It never replaces a copy, and changes nothing if it fails.
func KeepCopy(file string) (path string, err error) {
	content, err := os.ReadFile(file)
	if err != nil {
		return "", err
	}
	file, info, _, err := Probe(file, 0o600) // the file exists, so there is nothing to undo
	if err != nil {
		return "", err
	}
	parent, err := os.Stat(filepath.Dir(file))
	if err != nil {
		return "", err
	}

	folder := filepath.Join(filepath.Dir(file), CopiesFolder)
	if err := os.Mkdir(folder, 0o700); err == nil {
		if f, err := os.Open(folder); err == nil {
			copyPermissions(f, filepath.Dir(file), parent)
			f.Close()
		}
		defer hideOrRemove(folder)
	} else if !os.IsExist(err) {
		return "", err
	}

	path, exists, err := findCopy(folder, filepath.Base(file), content)
	if err != nil || exists {
		return path, err
	}
	return path, replaceFile(path, content, file, info)
}

// hideOrRemove removes a new folder of copies if it is empty, because the copy has failed. Otherwise it makes git
// ignore the folder, if it can, so that no grades are committed by accident.
func hideOrRemove(folder string) {
	if os.Remove(folder) == nil {
		return
	}

	ignore := filepath.Join(folder, ".gitignore")
	_ = os.WriteFile(ignore, []byte("*\n"), 0o644)
	_ = os.Chmod(ignore, 0o644) // whatever the umask, because an assistant's git must be able to read it too
}

// findCopy returns the path of the copy in folder that has the given content, or else the path for the next copy.
// It ignores letter case, as Windows and macOS do.
func findCopy(folder, name string, content []byte) (path string, exists bool, err error) {
	ext := filepath.Ext(name)
	prefix := strings.TrimSuffix(name, ext) + "."
	entries, err := os.ReadDir(folder)
	if err != nil {
		return "", false, err
	}

	highest := 0
	for _, e := range entries {
		rest, hasPrefix := strings.CutPrefix(strings.ToLower(e.Name()), strings.ToLower(prefix))
		digits, hasExt := strings.CutSuffix(rest, strings.ToLower(ext))
		number, err := strconv.Atoi(digits)
		if !hasPrefix || !hasExt || err != nil {
			continue
		}

		highest = max(highest, number)
		path = filepath.Join(folder, e.Name())
		if copied, err := os.ReadFile(path); err == nil && bytes.Equal(copied, content) {
			return path, true, nil
		}
	}
	return filepath.Join(folder, fmt.Sprint(prefix, highest+1, ext)), false, nil
}
