// Package module finds the root directory of this Go module, in either a clone or a student's
// workspace, and identifies which version of the code it contains.
package module

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"insideetcd/labs/internal/texts"
)

const moduleLine = "module insideetcd\n"

// GoDirective is the line of the project's go.mod that requires a version of Go. The go.mod and go.work files of a
// workspace need the same line.
const GoDirective = "go 1.27.0\n"

// Find returns the root of the module that contains dir.
func Find(dir string) (string, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return "", fmt.Errorf("labs: %w", err)
	}

	for at := dir; ; at = filepath.Dir(at) {
		text, err := os.ReadFile(filepath.Join(at, "go.mod"))
		if err == nil && strings.HasPrefix(strings.ReplaceAll(string(text), "\r\n", "\n"), moduleLine) {
			return at, nil
		}
		if at == filepath.Dir(at) {
			return "", texts.Errorf(texts.NoModule, dir)
		}
	}
}

// CommitFile is the name of the file that records the commit of a tree that has no Git history, such
// as the copy inside an autograder.
const CommitFile = ".commit"

// Commit returns the hash of the commit that is checked out at root, or "" if it is unknown.
func Commit(root string) string {
	out, err := os.ReadFile(filepath.Join(root, CommitFile))

	// If root is not a repository, git would report the commit of any repository around it, such as the student's own.
	_, gitErr := os.Stat(filepath.Join(root, ".git"))
	if err != nil && gitErr == nil {
		out, _ = exec.Command("git", "-C", root, "rev-parse", "--verify", "HEAD").Output()
	}
	return strings.TrimSpace(string(out))
}

// Digest returns a hash of everything that a lab can depend on: go.mod, the chapters, and the final
// and labs directories.
func Digest(root string) (string, error) {
	sum := sha256.New()
	tree := os.DirFS(root)
	chapters, _ := fs.Glob(tree, "ch[0-9]*") // the pattern is valid
	for _, top := range append(chapters, "final", "labs", "go.mod") {
		err := fs.WalkDir(tree, top, func(name string, d fs.DirEntry, err error) error {
			if err != nil || !d.Type().IsRegular() {
				return err
			}
			content, err := fs.ReadFile(tree, name)
			fmt.Fprintf(sum, "%q %d %s", name, len(content), content)
			return err
		})
		if err != nil {
			return "", fmt.Errorf("labs: %w", err)
		}
	}
	return hex.EncodeToString(sum.Sum(nil)), nil
}
