// Package overlay replaces source files for a single build, without modifying or copying the tree.
//
// It is based on `go build -overlay FILE`, which reads a JSON list of replacement files and compiles
// those files instead of the originals. The labs use overlays to build starter code, students'
// solutions and planted bugs, and the companion uses them to build the levels of its game.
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

// Overlay is a set of files that replace or add to the files in the tree at Root. All paths passed to
// its methods are slash-separated and relative to Root.
type Overlay struct {
	Root  string            // an absolute path
	files map[string][]byte // the content of each file, keyed by path
}

// New returns an empty overlay for the tree at root.
func New(root string) *Overlay {
	return &Overlay{Root: root, files: map[string][]byte{}}
}

// Put replaces or adds the file at path.
func (o *Overlay) Put(path string, content []byte) { o.files[path] = content }

// Read returns the content that a build would see at path: the overlay's version if there is one, and
// otherwise the file on disk.
func (o *Overlay) Read(path string) ([]byte, error) {
	if content, ok := o.files[path]; ok {
		return content, nil
	}
	return os.ReadFile(filepath.Join(o.Root, filepath.FromSlash(path)))
}

// Paths returns the paths of the files that o replaces or adds, sorted.
func (o *Overlay) Paths() []string { return slices.Sorted(maps.Keys(o.files)) }

// Clone returns a copy of o that can be changed independently.
func (o *Overlay) Clone() *Overlay {
	return &Overlay{Root: o.Root, files: maps.Clone(o.files)}
}

// Replace replaces find with replace in the file at path. It returns an error unless find occurs exactly
// once, so that an edit cannot silently miss its target after the file has changed.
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

// Files is the name of the subdirectory in which [Overlay.Write] stores the overlay's files, each under
// its original relative path. This name shows up in the compiler's error messages.
const Files = "overlay"

// Write stores the overlay's files in dir, which must exist, together with a JSON file that lists them.
// It returns the arguments that make the go command use the overlay, or nil if the overlay is empty.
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
