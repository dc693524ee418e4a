package embed

import (
	"io"
	"net"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv/loopback"
)

// A member can have one port for metrics and probes, and another for the HTTP requests of clients. Each port serves
// only its own paths, and the ordinary client URL then serves only gRPC.
//
// The "host" column overrides the Host header. Only the port for clients checks that header against HostWhitelist,
// and refuses other hosts with 421.
func TestSeparatePortsForMetricsAndHTTP(t *testing.T) {
	cfg := config(t.TempDir())
	cfg.ListenMetricsUrls, cfg.ListenClientHttpUrls = mustURLs("http://127.0.0.1:0"), mustURLs("http://127.0.0.1:0")
	cfg.Metrics = MetricsExtensive
	cfg.HostWhitelist = []string{"127.0.0.1"}
	e := running(t, cfg)
	watchers, clients := e.metrics[0], e.clientHTTPs[0]
	for _, c := range []struct {
		l      net.Listener
		path   string
		host   string
		status int
	}{
		{watchers, "/health", "", 200},
		{watchers, "/metrics", "", 200},
		{watchers, "/metrics", "any.example", 200},
		{watchers, "/version", "", 404},
		{watchers, "/v3/kv/range", "", 404},
		{clients, "/health", "", 200},
		{clients, "/version", "", 200},
		{clients, "/version", "any.example", 421},
	} {
		status, _ := getFrom(t, c.l, c.path, c.host)
		require.Equal(t, c.status, status, "%s of %s", c.path, c.host)
	}
	_, metrics := getFrom(t, watchers, "/metrics", "")
	require.Contains(t, metrics, `grpc_server_handling_seconds_bucket{grpc_method="Put",grpc_service="etcdserverpb.KV",grpc_type="unary",le="0.005"}`)

	dial(t, e).put(t, "a", "1")
	_, err := http.Get("http://" + e.Clients[0].Addr().String() + "/version")
	require.Error(t, err, "the client URL serves only gRPC")
}

// getFrom sends a GET request with the given Host header, and returns the response.
func getFrom(t *testing.T, l net.Listener, path, host string) (status int, body string) {
	t.Helper()
	req, err := http.NewRequestWithContext(within(t), http.MethodGet, "http://"+l.Addr().String()+path, nil)
	require.NoError(t, err)
	req.Host = host
	resp, err := http.DefaultClient.Do(req)
	require.NoError(t, err)
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	require.NoError(t, err)
	return resp.StatusCode, string(text)
}

// A member that starts without a majority does not serve clients yet. Its liveness probes must succeed
// anyway, because a kubelet would otherwise restart it again and again.
func TestProbesRespondWithoutAMajority(t *testing.T) {
	t.Parallel()
	cfg := config(t.TempDir())
	cfg.ListenMetricsUrls = mustURLs("http://127.0.0.1:0")
	cfg.TickMs, cfg.ElectionMs = 10, 100 // a failing probe takes five seconds plus two election timeouts
	away, err := loopback.FreeAddr()
	require.NoError(t, err)
	cfg.InitialCluster = cfg.initialCluster() + ",away=http://" + away
	e, err := StartEtcd(cfg)
	require.NoError(t, err)
	defer e.Close()
	for path, want := range map[string]int{
		"/livez": 200, "/health?exclude=NOSPACE&serializable=true": 200, // the liveness probes of kubeadm
		"/health?serializable=false": 503, "/readyz": 503,
	} {
		status, body := getFrom(t, e.metrics[0], path, "")
		require.Equal(t, want, status, "%s: %s", path, body)
	}
	select {
	case <-e.ReadyNotify():
		t.Fatal("the member became ready without a majority")
	default:
	}
}
