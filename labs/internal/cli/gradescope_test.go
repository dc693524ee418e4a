package cli

import (
	"archive/zip"
	"bytes"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"

	"insideetcd/labs/internal/module"
)

func TestTheZipHasScriptsAndModulesButNoKey(t *testing.T) {
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip("git is not installed")
	}
	t.Setenv("GIT_CONFIG_GLOBAL", filepath.Join(t.TempDir(), "none")) // the user may have hooks, or ignore some files

	root := t.TempDir()
	require.NoError(t, os.CopyFS(root, fstest.MapFS{
		"go.mod":       {Data: []byte("module small\ngo 1.26\nrequire a.test/lib v0.0.0\nreplace a.test/lib => ./lib")},
		"lib/go.mod":   {Data: []byte("module a.test/lib")},
		"lib/lib.go":   {Data: []byte("package lib")},
		"labs/main.go": {Data: []byte(`package main; import _ "a.test/lib"`)},
		"go.sum":       {}, "ch01/README.md": {}, "final/README.md": {}, "labs/course.key": {},
	}))
	for _, command := range []string{"init", "add . :!*.key", "-c user.name=a -c user.email=a@a.test commit --no-gpg-sign -m first"} {
		_, err := commandOutput(t.Context(), root, "git", strings.Fields(command)...)
		require.NoError(t, err)
	}
	packed, err := gradescopeZip(t.Context(), root, "2A")
	require.NoError(t, err)
	archive, err := zip.NewReader(bytes.NewReader(packed), int64(len(packed)))
	require.NoError(t, err)
	for name, want := range map[string]string{
		"setup.sh": "https://go.dev/dl/", "run_autograder": "-lab 2A ", module.CommitFile: module.Commit(root),
		"labs/main.go": "package main", "vendor/a.test/lib/lib.go": "package lib",
	} {
		content, err := fs.ReadFile(archive, name)
		require.NoError(t, err)
		require.Contains(t, string(content), want)
	}
	_, err = fs.Stat(archive, "labs/course.key")
	require.ErrorIs(t, err, fs.ErrNotExist)
}
