package track

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"

	"insideetcd/labs/internal/lab"
)

// Complete workspaces are tested in labs/own.

// If the clone lacks a file that the workspace needs, here go.sum, Start must fail and leave nothing behind.
// Otherwise the next attempt would take the partial directory for a finished workspace, and would not repair it.
func TestStartCreatesNoWorkspaceFromAnIncompleteClone(t *testing.T) {
	clone := t.TempDir()
	withoutGoSum := fstest.MapFS{
		"labs/own/starter/go/main.go": {Data: []byte("package main\n")},
		"labs/own/languages.json":     {Data: []byte(`{"go": {"files": [".go"], "runtime": ["go"], "build": ["go"], "run": ["go"]}}`)},
		"labs/own/node/protocol.go":   {Data: []byte("package node\n")},
	}
	require.NoError(t, os.CopyFS(clone, withoutGoSum))
	workspace := filepath.Join(t.TempDir(), "myetcd")

	err := Start(t.Context(), workspace, "go", lab.State{Clone: clone})
	require.ErrorIs(t, err, fs.ErrNotExist)
	require.ErrorContains(t, err, "go.sum")
	require.NoDirExists(t, workspace)
}

// withLibraries returns a node in Python with more libraries in the folder env than a node may have files.
func withLibraries() fstest.MapFS {
	tree := fstest.MapFS{NodeFile: {Data: []byte("python")}, "main.py": {}}
	for i := range 150 {
		tree[fmt.Sprintf("core/%d.py", i)] = &fstest.MapFile{}
	}
	for i := range maxFiles {
		tree[fmt.Sprintf("env/lib/%d/setup.py", i)] = &fstest.MapFile{}
	}
	return tree
}

func TestTheLimitOnFilesNamesTheFullestFolder(t *testing.T) {
	_, err := sources(withLibraries(), ".py")
	require.ErrorContains(t, err, `"env"`)
}

func TestAVirtualEnvironmentIsNotPartOfTheNode(t *testing.T) {
	tree := withLibraries()
	tree["env/pyvenv.cfg"] = &fstest.MapFile{}
	tree["pyvenv.cfg"] = &fstest.MapFile{} // the node's own folder is never skipped
	files, err := sources(tree, ".py")
	require.NoError(t, err)
	require.Len(t, files, 151)

	// A student may also hand in the whole folder.
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(filepath.Join(dir, "myetcd"), tree))
	upload := lab.Open(dir)
	defer upload.Close()
	found, err := (&Grader{Languages: Languages{"python": {Files: []string{".py"}}}}).Find(upload)
	require.NoError(t, err)
	require.Len(t, found, 152)
}
