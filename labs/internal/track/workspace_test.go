package track

import (
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"

	"insideetcd/labs/internal/lab"
)

// Complete workspaces are tested in labs/own.

// Start keeps the files of any directory that has a NodeFile. If a failed attempt left that file behind,
// the next attempt would not repair the workspace.
func TestStartCreatesNoWorkspaceFromAnIncompleteClone(t *testing.T) {
	clone := t.TempDir()
	withoutGoSum := fstest.MapFS{
		"labs/own/starter/go/main.go": {Data: []byte("package main\n")},
		"labs/own/languages.json":     {Data: []byte(`{"go": {"files": [".go"], "runtime": ["go"], "build": ["go"], "run": ["go"]}}`)},
		"final/node/protocol.go":      {Data: []byte("package node\n")},
	}
	require.NoError(t, os.CopyFS(clone, withoutGoSum))
	workspace := filepath.Join(t.TempDir(), "myetcd")

	err := Start(t.Context(), workspace, "go", lab.State{Clone: clone})
	require.ErrorIs(t, err, fs.ErrNotExist)
	require.ErrorContains(t, err, "go.sum")
	require.NoDirExists(t, workspace)
}
