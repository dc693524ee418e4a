package embed

import (
	"io"
	"net"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
)

// The flag changes the server version that clients see. Peers still see 3.4.45, the version that this server
// normally reports, and the cluster version stays 3.4.0 for everyone.
func TestOnlyClientsSeeTheEmulatedVersion(t *testing.T) {
	cfg := config(t.TempDir())
	require.NoError(t, cfg.FlagSet().Parse([]string{"--emulated-etcd-version", "3.6.14"}))
	e := running(t, cfg)
	require.Eventually(t, func() bool { return e.Server.ClusterVersion() != nil }, time.Minute, time.Millisecond)
	versionAt := func(l net.Listener) string {
		resp, err := http.Get("http://" + l.Addr().String() + "/version")
		require.NoError(t, err)
		defer resp.Body.Close()
		body, err := io.ReadAll(resp.Body)
		require.NoError(t, err)
		return string(body)
	}

	status, err := dial(t, e).Status(within(t), &pb.StatusRequest{})
	require.NoError(t, err)
	require.Equal(t, "3.6.14", status.Version)
	require.Equal(t, `{"etcdserver":"3.6.14","etcdcluster":"3.4.0"}`, versionAt(e.Clients[0]))
	require.Equal(t, `{"etcdserver":"3.4.45","etcdcluster":"3.4.0"}`, versionAt(e.Peers[0]))
}
