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
