package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
)

// As in etcd 3.4, a peer URL may name a socket file in the members' working directory. For example,
// unix://localhost:20001 is the file "localhost:20001". One of the three members is Debian's, and a put must
// succeed through each of them.
func TestMembersConnectOverSocketFiles(t *testing.T) {
	where, err := os.MkdirTemp("", "s") // a short path: names of sockets are limited to about 100 bytes
	require.NoError(t, err)
	defer os.RemoveAll(where)
	url := func(i int) string { return fmt.Sprintf("unix://localhost:%d", 20001+i) }
	binaries := []string{ours(t), ours(t), reference(t)}
	var cluster []string
	for i := range binaries {
		cluster = append(cluster, fmt.Sprintf("m%d=%s", i, url(i)))
	}
	var starting sync.WaitGroup
	members, errs := make([]*Server, len(binaries)), make([]error, len(binaries))
	for i, binary := range binaries {
		members[i], err = NewServer(binary, t.TempDir(), Options{WorkDir: where, Flags: []string{
			"--name", fmt.Sprintf("m%d", i), "--listen-peer-urls", url(i), "--initial-advertise-peer-urls", url(i),
			"--initial-cluster", strings.Join(cluster, ","), "--heartbeat-interval=100", "--election-timeout=1000",
		}})
		require.NoError(t, err)
		defer members[i].Close()
		starting.Go(func() { errs[i] = members[i].Start() })
	}
	starting.Wait()
	for i := range members {
		require.NoError(t, errs[i])
		require.FileExists(t, filepath.Join(where, strings.TrimPrefix(url(i), "unix://")))
		put(t, members[i], fmt.Sprintf("key %d", i), "through every member")
	}
}
