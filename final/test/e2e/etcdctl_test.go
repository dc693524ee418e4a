package e2e

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv"
)

// A cluster of one member loses its majority when a second member has been added but is not running yet.
// With our server and with Debian's, etcdctl must still print how to start the new member, and list the members.
func TestASecondMemberIsAddedAndListed(t *testing.T) {
	bothServers(t, func(t *testing.T, binary string) {
		s, err := NewServer(binary, t.TempDir(), Options{})
		require.NoError(t, err)
		defer s.Close()
		require.NoError(t, s.Start())
		ctl := func(args ...string) string {
			t.Helper()
			out, err := ourCtl(t, s.ClientAddr, args...)
			require.NoError(t, err, "rule: no majority is needed for what one member knows\netcdctl %v\n%s", args, out)
			return out
		}
		added := ctl("member", "add", "b", "--peer-urls", "http://127.0.0.1:1")
		require.Contains(t, added, "b=http://127.0.0.1:1")
		require.Contains(t, added, "default=http://"+s.PeerAddr)
		require.Contains(t, added, `ETCD_INITIAL_CLUSTER_STATE="existing"`)
		require.Contains(t, ctl("member", "list"), "unstarted, , http://127.0.0.1:1")
		// A leader steps down once it has heard no majority for an election timeout.
		require.Eventually(t, func() bool {
			return strings.Contains(ctl("endpoint", "status", "--cluster"), "etcdserver: no leader")
		}, readyTimeout, pollInterval)
	})
}

// The v2 commands give up after --total-timeout, even if the server accepts the request and never responds.
func TestATotalTimeoutEndsARequest(t *testing.T) {
	ended := make(chan struct{})
	silent := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { <-ended }))
	defer silent.Close()
	defer close(ended)
	for side, program := range bothSides(t).Etcdctl {
		cmd := testenv.Command(t.Context(), program,
			"--no-sync", "--endpoints", silent.URL, "--total-timeout", "500ms", "get", "a")
		cmd.Env = append(cmd.Env, "ETCDCTL_API=2")
		out, err := cmd.CombinedOutput()
		require.Equal(t, "Error:  context deadline exceeded\n", string(out), "%s etcdctl", Side(side))
		require.ErrorContains(t, err, "exit status 4")
	}
}

// Our etcdctl does not implement migrate, and tells the user to run the etcdctl of etcd 3.4 instead. That
// program must therefore be able to migrate the v2 keys in our snapshots and in our log, and our server must
// start on the result.
func TestDebiansEtcdctlMigratesOurDataDirectory(t *testing.T) {
	programs := bothSides(t)
	const keyCount = 15
	s := start(t, programs.Etcd[Ours], Options{Flags: []string{"--enable-v2", "--snapshot-count", "10"}})
	var want string
	for i := range keyCount {
		key := fmt.Sprintf("/dir/%02d", i)
		require.Equal(t, "v2\nexit status 0", ctl2(t, Debian, "http://"+s.ClientAddr, "set", key, "v2"))
		want += key + "\nv2\n"
	}
	stop(t, s)
	snapshots, err := filepath.Glob(filepath.Join(s.Dir, "member", "snap", "*.snap"))
	require.NoError(t, err)
	require.NotEmpty(t, snapshots)

	out, err := testenv.Command(t.Context(), programs.Etcdctl[Ours], "migrate", "--data-dir", s.Dir).CombinedOutput()
	require.Error(t, err)
	require.Regexp(t, `^.*use the etcdctl of etcd 3\.4.*\n$`, string(out))
	require.Contains(t, etcdctl(t, s, "migrate --data-dir "+s.Dir), "finished transforming keys")

	migrated := open(t, programs.Etcd[Ours], s.Dir, Options{})
	require.Equal(t, want, etcdctl(t, migrated, "get --prefix /dir/"))
	put(t, migrated, "new", "v3")
}
