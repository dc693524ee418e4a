// Package overlay replaces files of the source tree for one build, without changing or copying the tree.
//
// `go build -overlay FILE` reads a JSON list of replacements and compiles them instead of the files in the
// tree. The labs use this for the code that learners start with, for a learner's files, and for planted bugs.
package overlay

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Overlay is a set of files that replace those of the tree at Root, or are added to it.
type Overlay struct {
	Root  string            // absolute
	files map[string][]byte // by path from Root, with slashes
}

// New returns an empty overlay for the tree at root.
func New(root string) *Overlay {
	return &Overlay{Root: root, files: map[string][]byte{}}
}

// Put replaces or adds a file. The path is relative to the root, with slashes.
func (o *Overlay) Put(path string, content []byte) { o.files[path] = content }

// Read returns the file that a build would read at path.
func (o *Overlay) Read(path string) ([]byte, error) {
	if content, ok := o.files[path]; ok {
		return content, nil
	}
	return os.ReadFile(filepath.Join(o.Root, filepath.FromSlash(path)))
}

// Paths returns the paths of the files that o replaces or adds, sorted.
func (o *Overlay) Paths() []string { return slices.Sorted(maps.Keys(o.files)) }

// Clone returns a copy.
func (o *Overlay) Clone() *Overlay {
	return &Overlay{Root: o.Root, files: maps.Clone(o.files)}
}

// Replace replaces the text find in the file at path. The file must contain it exactly once. So a change of
// the file that affects this place is noticed.
func (o *Overlay) Replace(path, find, replace string) error {
	content, err := o.Read(path)
	if err != nil {
		return fmt.Errorf("overlay: %w", err)
	}
	if n := strings.Count(string(content), find); find == "" || n != 1 {
		return fmt.Errorf("overlay: %s: the text to replace occurs %d times instead of once: %q", path, n, find)
	}
	o.Put(path, []byte(strings.Replace(string(content), find, replace, 1)))
	return nil
}

// Files is the folder into which Write puts the files, below dir, with the same paths as in the tree. Messages
// of the compiler contain these paths.
const Files = "overlay"

// Write writes the files and their list into dir, which must exist, and returns the arguments for the go
// command. An empty overlay needs none.
func (o *Overlay) Write(dir string) ([]string, error) {
	if len(o.files) == 0 {
		return nil, nil
	}
	list := struct{ Replace map[string]string }{map[string]string{}}
	for path, content := range o.files {
		copied := filepath.Join(dir, Files, filepath.FromSlash(path))
		if err := os.MkdirAll(filepath.Dir(copied), 0o755); err != nil {
			return nil, fmt.Errorf("overlay: %w", err)
		}
		if err := os.WriteFile(copied, content, 0o644); err != nil {
			return nil, fmt.Errorf("overlay: %w", err)
		}
		list.Replace[filepath.Join(o.Root, filepath.FromSlash(path))] = copied
	}
	text, err := json.Marshal(list)
	if err != nil {
		return nil, fmt.Errorf("overlay: %w", err)
	}
	file := filepath.Join(dir, "overlay.json")
	if err := os.WriteFile(file, text, 0o644); err != nil {
		return nil, fmt.Errorf("overlay: %w", err)
	}
	return []string{"-overlay", file}, nil
}
