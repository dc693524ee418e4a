package cli

import (
	"archive/zip"
	"bytes"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"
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
		"go.mod":       {Data: []byte("module small\ngo 1.27\nrequire a.test/lib v0.0.0\nreplace a.test/lib => ./lib")},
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

// script returns one of the autograder's scripts for stage 3, as a teacher with the given Go would export it.
func script(t *testing.T, name, goVersion string) string {
	var packed bytes.Buffer
	w := zip.NewWriter(&packed)
	require.NoError(t, addScripts(w, "own.3", goVersion))
	require.NoError(t, w.Close())

	archive, err := zip.NewReader(bytes.NewReader(packed.Bytes()), int64(packed.Len()))
	require.NoError(t, err)
	content, err := fs.ReadFile(archive, name)
	require.NoError(t, err)
	return string(content)
}

// Experiments and distributions add suffixes to Go's version. A development version has no release at all, so the
// script takes the version in go.mod.
func TestTheSetupDownloadsAGoReleaseThatExists(t *testing.T) {
	const fromGoMod = "go$(sed -n 's/^go //p' go.mod)"
	for version, release := range map[string]string{
		"go1.27.5":                         "go1.27.5",
		"go1.27.5-X:nodwarf5":              "go1.27.5",
		"go1.27.5 (Red Hat 1.27.5-1.el9)":  "go1.27.5",
		"go1.27.5-microsoft X:nodwarf5":    "go1.27.5",
		"go1.28rc1-X:nodwarf5":             "go1.28rc1",
		"go1.28-devel_0123abc Mon Jun 1 …": fromGoMod,
	} {
		assert.Contains(t, script(t, "setup.sh", version), "https://go.dev/dl/"+release+".linux-", version)
	}
}

// Gradescope's default image is Ubuntu 22.04, whose package nodejs has version 12.
func TestTheSetupDoesNotTakeNodeJSFromUbuntu(t *testing.T) {
	setup := script(t, "setup.sh", runtime.Version())
	require.NotRegexp(t, `apt-get install.* nodejs`, setup)
	require.Contains(t, setup, "https://nodejs.org/dist/v26.")
}

// A container sees all of its host's cores, but Gradescope's has the memory for only one cluster of Java nodes.
func TestTheAutograderRunsOneClusterAtATime(t *testing.T) {
	assert.Regexp(t, `export .*GOMAXPROCS=1\b`, script(t, "run_autograder", runtime.Version()))

	judge = lenientJudge{}
	t.Cleanup(func() { judge = nil })
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	p := &program{root: "../../.."}
	grader, err := p.stageGrader(grading{lab: "own.3"})
	require.NoError(t, err)
	defer grader.Close()
	require.Equal(t, 1, grader.Workers)
}
