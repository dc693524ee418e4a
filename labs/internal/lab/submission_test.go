package lab

import (
	"archive/zip"
	"bytes"
	"os"
	"path/filepath"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"
)

func TestASmallZipFileCannotFillTheMemory(t *testing.T) {
	var packed bytes.Buffer
	archive := zip.NewWriter(&packed)
	require.NoError(t, addFile(archive, "a/fits.go", make([]byte, maxFileBytes)))
	require.NoError(t, addFile(archive, "a/huge.go", make([]byte, maxFileBytes+1)))
	require.NoError(t, archive.Close())
	name := filepath.Join(t.TempDir(), "work.zip")
	require.NoError(t, os.WriteFile(name, packed.Bytes(), 0o644))

	files, closer, err := Open(name)
	require.NoError(t, err)
	defer closer.Close()
	_, err = ReadFile(files, "a/fits.go")
	require.NoError(t, err)
	_, err = ReadFile(files, "a/huge.go")
	require.ErrorContains(t, err, "at most")
}

// A submission's files must be found even if they are inside one extra directory or zip file.
func TestAWrappedSubmissionIsFound(t *testing.T) {
	const answers = "labs/2a-election/answers.json"
	var packed bytes.Buffer
	archive := zip.NewWriter(&packed)
	require.NoError(t, addFile(archive, answers, nil))
	require.NoError(t, archive.Close())
	for name, files := range map[string]fstest.MapFS{
		"not wrapped":                     {answers: {}, StateFile: {}},
		"a workspace compressed on macOS": {"raft-lab/" + answers: {}, "__MACOSX/x": {}, ".DS_Store": {}},
		"an upload in its own folder":     {"lab-2A-b01.zip": {Data: packed.Bytes()}},
	} {
		_, err := ReadFile(unwrap(files), answers)
		require.NoError(t, err, name)
	}
}
