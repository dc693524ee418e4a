package e2e

import (
	"archive/tar"
	"compress/gzip"
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// testdata/later contains two data directories that etcdutl 3.5.21 restored from snapshots of 3.4 and
// 3.5, and one that a running etcd 3.5.21 left behind. Like etcd 3.4, our server starts and restarts
// with the first two. It refuses the third, whose cluster version is too new.
func TestDirectoriesRestoredByEtcd35(t *testing.T) {
	for _, name := range []string{"restored-from-3.4", "restored-from-3.5"} {
		for server, binary := range map[string]string{"ours": ours(t), "3.4.23": reference(t)} {
			t.Run(name+" by "+server, func(t *testing.T) {
				t.Parallel()
				dir := filepath.Join(t.TempDir(), "data")
				unpack(t, "testdata/later/"+name+".tgz", dir)
				s := open(t, binary, dir, exchangeOptions)

				// Both snapshots hold three keys, and are at revision 4.
				kvs, revision := readAll(t, s)
				require.Len(t, kvs, 3, "a server starts on a restored snapshot, whichever version restored it")
				require.EqualValues(t, 4, revision)
				require.EqualValues(t, 5, put(t, s, "k4", "v4"))
				s.Kill()
				require.NoError(t, s.Start())
				kvs, _ = readAll(t, s)
				require.Len(t, kvs, 4)
			})
		}
	}
	dir := filepath.Join(t.TempDir(), "data")
	unpack(t, "testdata/later/running-3.5.tgz", dir)
	before := fingerprint(t, dir)["/member/snap/db"]
	requireRefused(t, ours(t), serverArgs(dir),
		"the cluster is at version 3.5.0", "start a server of version 3.5 or newer")
	require.Equal(t, before, fingerprint(t, dir)["/member/snap/db"], "a refused database does not change")
}

// unpack writes the files of a .tgz below dir.
func unpack(t *testing.T, archive, dir string) {
	t.Helper()
	f, err := os.Open(archive)
	require.NoError(t, err)
	defer f.Close()
	plain, err := gzip.NewReader(f)
	require.NoError(t, err)
	for files := tar.NewReader(plain); ; {
		header, err := files.Next()
		if errors.Is(err, io.EOF) {
			return
		}
		require.NoError(t, err)
		if header.Typeflag == tar.TypeReg {
			content, err := io.ReadAll(files)
			require.NoError(t, err)
			writeFile(t, dir, header.Name, content)
		}
	}
}
