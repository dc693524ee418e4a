package lab

import (
	"archive/zip"
	"bytes"
	"os"
	"path/filepath"
	"testing"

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
