package interop

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// module is the import path of this directory, which is the working directory of the tests.
const module = "insideetcd/final/test/interop"

// Imports is a list of import paths to rewrite, in which each old path is followed by its replacement.
// An entry also applies to the packages below its path, and the first match wins, so longer paths
// must come first.
type Imports []string

// rewrite replaces the import paths in Go source code.
func (pairs Imports) rewrite(source string) string {
	quoted := make([]string, len(pairs))
	for i, path := range pairs {
		quoted[i] = `"` + path
	}
	return strings.NewReplacer(quoted...).Replace(source)
}

// rewritePath returns the replacement for one import path, or the same path if there is none.
func (pairs Imports) rewritePath(path string) string {
	return strings.TrimPrefix(pairs.rewrite(`"`+path), `"`)
}

// Build compiles the given packages with their imports rewritten, and returns the path of the resulting
// binary. The first package must be the main one. No source file is changed, because the rewritten
// copies are passed to the go command in an overlay.
//
// If imports maps one of the listed packages to a new path inside this module, the package is compiled
// as if it were located at the new path, even though no such directory exists.
func Build(t *testing.T, imports Imports, packages ...string) string {
	dir := t.TempDir()
	text, err := json.Marshal(map[string]any{"Replace": writeCopies(t, dir, imports, packages)})
	require.NoError(t, err)
	overlay := filepath.Join(dir, "overlay.json")
	require.NoError(t, os.WriteFile(overlay, text, 0o600))
	return goBuild(t, ".", "-overlay", overlay, packages[0])
}

// goBuild runs "go build" in dir with the given arguments, and returns the path of the binary.
func goBuild(t *testing.T, dir string, args ...string) string {
	program := filepath.Join(t.TempDir(), "program.exe")
	build := exec.Command("go", append([]string{"build", "-o", program}, args...)...)
	build.Dir = dir
	out, err := build.CombinedOutput()
	require.NoError(t, err, "%s", out)
	return program
}

// writeCopies writes copies of the packages' files into dir, with their imports rewritten. It returns an
// overlay, which is a map from the path where the go command expects each file to the path of its copy.
func writeCopies(t *testing.T, dir string, imports Imports, packages []string) map[string]string {
	files := map[string]string{}
	for _, p := range list(t, packages) {
		place := p.Dir
		if path := imports.rewritePath(p.ImportPath); path != p.ImportPath {
			place = strings.TrimPrefix(path, module+"/") // relative to the working directory
		}

		for _, file := range p.GoFiles {
			source, err := os.ReadFile(filepath.Join(p.Dir, file))
			require.NoError(t, err)
			changed, err := os.CreateTemp(dir, "*-"+file)
			require.NoError(t, err)
			_, err = changed.WriteString(imports.rewrite(string(source)))
			require.NoError(t, err)
			require.NoError(t, changed.Close())
			files[filepath.Join(place, file)] = changed.Name()
		}
	}
	return files
}

type goPackage struct {
	Dir, ImportPath string
	GoFiles         []string
}

// list returns what "go list" reports about each of the packages, in the same order.
func list(t *testing.T, packages []string) (found []goPackage) {
	for _, path := range packages {
		cmd := exec.Command("go", "list", "-json=Dir,ImportPath,GoFiles", path)
		cmd.Stderr = os.Stderr
		out, err := cmd.Output()
		require.NoError(t, err)
		var p goPackage
		require.NoError(t, json.Unmarshal(out, &p))
		found = append(found, p)
	}
	return found
}
