package backend

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// Freeing a removed file must not truncate it while a hard link or an open handle, such as that of a
// backup, still refers to it.
func TestAReplacedFileStaysIntactForItsOtherUsers(t *testing.T) {
	const size = 10 << 20
	path := filepath.Join(t.TempDir(), "db")
	create := func() {
		require.NoError(t, os.WriteFile(path, nil, 0o600))
		require.NoError(t, os.Truncate(path, size))
	}
	requireWhole := func(info os.FileInfo, err error) {
		require.NoError(t, err)
		require.EqualValues(t, size, info.Size())
	}
	remove := func() {
		defer keepBlocks(path)()
		require.NoError(t, os.Remove(path))
	}

	create()
	require.NoError(t, os.Link(path, path+".backup"))
	remove()
	requireWhole(os.Stat(path + ".backup"))

	create()
	reader, err := os.Open(path)
	require.NoError(t, err)
	defer reader.Close()
	remove()
	requireWhole(reader.Stat())
}
