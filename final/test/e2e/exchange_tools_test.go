package e2e

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// Debian's etcdctl checks and restores a snapshot of our server, and both servers start from the result.
func TestDebiansToolsReadOurSnapshots(t *testing.T) {
	debian, own := reference(t), ours(t)
	s := start(t, own, exchangeOptions)
	for seed := range uint64(3) {
		randomChanges(t, s, seed)
	}
	kvs, revision := readAll(t, s)
	dir := t.TempDir()
	saved := filepath.Join(dir, "saved.db")
	etcdctl(t, s, "snapshot save "+saved)
	status := etcdctl(t, s, "snapshot status -w simple "+saved)
	require.Contains(t, status, fmt.Sprintf(", %d, ", revision))
	stop(t, s)
	snapshots, err := filepath.Glob(filepath.Join(s.Dir, "member", "snap", "*.snap"))
	require.NoError(t, err)
	require.NotEmpty(t, snapshots)

	for name, source := range map[string]string{
		"saved by etcdctl":  "snapshot restore " + saved,
		"the file itself":   "snapshot restore --skip-hash-check " + filepath.Join(s.Dir, "member", "snap", "db"),
		"the file, checked": "snapshot status -w json " + filepath.Join(s.Dir, "member", "snap", "db"),
	} {
		t.Run(name, func(t *testing.T) {
			if strings.HasPrefix(source, "snapshot status") {
				require.Contains(t, etcdctl(t, s, source), fmt.Sprintf(`"revision":%d`, revision))
				return
			}
			for server, binary := range map[string]string{"debian": debian, "ours": own} {
				restored := filepath.Join(t.TempDir(), "data")
				etcdctl(t, s, fmt.Sprintf("%s --data-dir %s --name default --initial-cluster default=http://127.0.0.1:2380 --initial-advertise-peer-urls http://127.0.0.1:2380", source, restored))
				again := open(t, binary, restored, exchangeOptions)
				found, at := readAll(t, again)
				require.Equal(t, revision, at, server)
				require.Len(t, found, len(kvs), server)
				for i := range kvs {
					require.True(t, kvs[i].EqualVT(found[i]), "%s: %v, %v", server, kvs[i], found[i])
				}
				require.Equal(t, revision+1, put(t, again, "new", "put"), server)
				stop(t, again)
			}
		})
	}
}
