package e2e

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch01-intro/support/testenv/testcert"
	"insideetcd/ch04-rafthttp/transport"
)

// These tests start the server as the common installers do, and send the same probes. The settings
// come from flags, a file, or environment variables.

// site is what an installer chooses for a member: addresses, a directory and certificates.
type site struct {
	name, dir             string
	client, peer, metrics string // host:port
	identity              identity
	cluster               string // --initial-cluster
}

func newSite(t *testing.T, ca *testcert.CA, name string) *site {
	s := &site{
		name: name, dir: t.TempDir(),
		client: FreeAddr(), peer: FreeAddr(), metrics: FreeAddr(),
		identity: newIdentity(t, ca, name),
	}
	s.cluster = name + "=https://" + s.peer
	return s
}

// run starts our server with these settings until the test ends.
func (s *site) run(t *testing.T, args, environ []string) *Server {
	t.Helper()
	server, err := NewServer(ours(t), t.TempDir(), Options{})
	require.NoError(t, err)
	server.Args, server.Environ = args, environ
	server.closeAfter(t)
	require.NoError(t, server.Launch())
	return server
}

// awaitStatus waits until a GET of url gets status, with the certificate of the site for TLS.
func (s *site) awaitStatus(t *testing.T, url string, status int) (body string) {
	t.Helper()
	var got string
	answered := assert.Eventually(t, func() bool {
		resp, err := s.web(t, s.identity).Get(url)
		if err != nil {
			got = err.Error()
			return false
		}
		defer resp.Body.Close()
		text, err := io.ReadAll(resp.Body)
		got = fmt.Sprintf("%s %s %v", resp.Status, text, err)
		body = string(text)
		return resp.StatusCode == status
	}, readyTimeout, pollInterval)
	require.True(t, answered, "%s should get status %d, got %s", url, status, got)
	return body
}

func (s *site) web(t *testing.T, id identity) *http.Client {
	config, err := transport.TLSInfo{CertFile: id.cert, KeyFile: id.key, TrustedCAFile: id.ca}.ClientConfig()
	require.NoError(t, err)
	// Without a majority a probe fails only after the time of a request, 7 s.
	return &http.Client{
		Timeout:   15 * time.Second,
		Transport: &http.Transport{DisableKeepAlives: true, TLSClientConfig: config},
	}
}

// kubeadm returns the flags of kubeadm's static pod.
func (s *site) kubeadm(more ...string) []string {
	id := s.identity
	return append([]string{"--name=" + s.name, "--data-dir=" + s.dir,
		"--listen-client-urls=https://" + s.client, "--advertise-client-urls=https://" + s.client,
		"--listen-peer-urls=https://" + s.peer,
		"--initial-advertise-peer-urls=https://" + s.peer, "--initial-cluster=" + s.cluster,
		"--cert-file=" + id.cert, "--key-file=" + id.key, "--trusted-ca-file=" + id.ca, "--client-cert-auth=true",
		"--peer-cert-file=" + id.cert, "--peer-key-file=" + id.key,
		"--peer-trusted-ca-file=" + id.ca, "--peer-client-cert-auth=true",
		"--snapshot-count=10000", "--listen-metrics-urls=http://" + s.metrics}, more...)
}

// kubeadmVersions are the flags and probes of kubeadm's manifests, by the version of etcd.
var kubeadmVersions = []struct {
	version  string
	flags    []string
	liveness string
	ready    string // startup, and readiness
}{
	{"3.4", nil, "/health", "/health"},
	{"3.5", []string{"--experimental-initial-corrupt-check=true", "--experimental-watch-progress-notify-interval=5s"},
		"/health?exclude=NOSPACE&serializable=true", "/health?serializable=false"},
	{"3.6", []string{"--feature-gates=InitialCorruptCheck=true", "--watch-progress-notify-interval=5s"},
		"/livez", "/readyz"},
}

// Our server must start with the flags of each version of kubeadm, and pass its probes. It must also reject a
// peer whose certificate is for another machine, and log that in etcd's words.
func TestKubeadmsStaticPod(t *testing.T) {
	ca := testcert.NewCA(t, "etcd-ca")
	for _, k := range kubeadmVersions {
		t.Run(k.version, func(t *testing.T) {
			t.Parallel()
			s := newSite(t, ca, "control-plane")
			server := s.run(t, s.kubeadm(k.flags...), nil)
			s.awaitStatus(t, "http://"+s.metrics+k.ready, 200)
			s.awaitStatus(t, "http://"+s.metrics+k.liveness, 200)
			require.Contains(t, s.awaitStatus(t, "https://"+s.client+"/version", 200), "etcdserver")

			// A peer with the certificate of another machine: alerts match on the text of this error.
			cert, key := ca.Issue(t, testcert.Name{CN: "elsewhere", IPs: []string{"192.0.2.1"}})
			_, err := s.web(t, identity{s.identity.ca, cert, key}).Get("https://" + s.peer + "/version")
			require.Error(t, err)
			require.Eventually(t, func() bool { // the client may see the error before the server has logged it
				log := server.Log()
				return strings.Contains(log, "rejected connection") &&
					strings.Contains(log, "client certificate authentication failed")
			}, readyTimeout, pollInterval)
		})
	}
}

// When the majority is lost, the remaining member must report that it is live but not ready. If its liveness probe
// failed, the kubelet would restart it, which would not help.
func TestKubeadmsProbesWithoutAMajority(t *testing.T) {
	ca := testcert.NewCA(t, "etcd-ca")

	// The first version, 3.4, is left out because it uses /health for both probes.
	for _, k := range kubeadmVersions[1:] {
		t.Run(k.version, func(t *testing.T) {
			t.Parallel()
			left, gone := newSite(t, ca, "left"), newSite(t, ca, "gone")
			left.cluster += "," + gone.cluster
			gone.cluster = left.cluster
			left.run(t, left.kubeadm(k.flags...), nil)
			other := gone.run(t, gone.kubeadm(k.flags...), nil)
			left.awaitStatus(t, "http://"+left.metrics+k.ready, 200)
			other.Kill()
			left.awaitStatus(t, "http://"+left.metrics+k.ready, 503)
			left.awaitStatus(t, "http://"+left.metrics+k.liveness, 200)
		})
	}
}

// Our server must start with the configuration file that k3s writes, pass its health checks, and log in JSON.
func TestK3sFile(t *testing.T) {
	t.Parallel()
	s := newSite(t, testcert.NewCA(t, "etcd-server-ca"), "k3s-1a2b")
	file := filepath.Join(t.TempDir(), "config")
	secured := func(group string) string {
		return fmt.Sprintf("%s:\n  cert-file: %s\n  client-cert-auth: true\n  key-file: %s\n  trusted-ca-file: %s\n",
			group, s.identity.cert, s.identity.key, s.identity.ca)
	}
	require.NoError(t, os.WriteFile(file, []byte(strings.Join([]string{
		"advertise-client-urls: https://" + s.client, secured("client-transport-security") + "data-dir: " + s.dir,
		"election-timeout: 5000", "experimental-initial-corrupt-check: true", "heartbeat-interval: 500",
		"initial-advertise-peer-urls: https://" + s.peer, "initial-cluster: " + s.cluster, "initial-cluster-state: new",
		"listen-client-urls: https://" + s.client, "listen-metrics-urls: http://" + s.metrics,
		"listen-peer-urls: https://" + s.peer,
		"log-outputs:", "- stderr", "logger: zap", "name: " + s.name,
		secured("peer-transport-security") + "snapshot-count: 10000",
	}, "\n")), 0o600))
	server := s.run(t, []string{"--config-file=" + file}, nil)
	s.awaitStatus(t, "http://"+s.metrics+"/health", 200)
	s.awaitStatus(t, "https://"+s.client+"/health", 200)
	for line := range strings.Lines(server.Log()) {
		require.Regexp(t, `^\{"level":"[a-z]+","ts":"[^"]+","caller":"[^"]+:\d+","msg":".*\}\n$`, line, "log collectors read JSON")
	}
}

// TestDebiansUnit starts the server as the systemd unit of Debian's package does: with type notify
// and the variables of /etc/default/etcd.
func TestDebiansUnit(t *testing.T) {
	t.Parallel()
	reference(t)
	unit, err := os.ReadFile("/lib/systemd/system/etcd.service")
	require.NoError(t, err)
	require.Contains(t, string(unit), "\nType=notify\n")
	s := &site{dir: t.TempDir(), client: FreeAddr(), peer: FreeAddr()}
	host, err := os.Hostname()
	require.NoError(t, err)
	socket := filepath.Join(t.TempDir(), "notify")
	manager, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: socket, Net: "unixgram"})
	require.NoError(t, err)
	defer manager.Close()
	require.NoError(t, manager.SetReadDeadline(time.Now().Add(readyTimeout)))
	requireState := func(want string) {
		b := make([]byte, 100)
		n, err := manager.Read(b)
		require.NoError(t, err)
		require.Equal(t, want, string(b[:n]))
	}

	environ := []string{"NOTIFY_SOCKET=" + socket,
		// What an operator writes into /etc/default/etcd.
		"ETCD_LISTEN_CLIENT_URLS=http://" + s.client, "ETCD_ADVERTISE_CLIENT_URLS=http://" + s.client,
		"ETCD_LISTEN_PEER_URLS=http://" + s.peer, "ETCD_INITIAL_ADVERTISE_PEER_URLS=http://" + s.peer,
		"ETCD_INITIAL_CLUSTER=" + host + "=http://" + s.peer,
	}
	command := ""
	for line := range strings.Lines(string(unit)) {
		line = strings.NewReplacer("%H", host, "/var/lib/etcd", s.dir).Replace(strings.TrimSpace(line))
		if setting, ok := strings.CutPrefix(line, "Environment="); ok {
			environ = append(environ, setting)
		}
		if words, ok := strings.CutPrefix(line, "ExecStart="); ok {
			command = words
		}
	}
	require.Equal(t, "/usr/bin/etcd $DAEMON_ARGS", command)
	server := s.run(t, nil, environ)
	requireState("READY=1")
	resp, err := http.Get("http://" + s.client + "/health")
	require.NoError(t, err, "a ready server serves clients")
	require.NoError(t, resp.Body.Close())
	require.Equal(t, 200, resp.StatusCode)
	_, err = server.Stop()
	require.NoError(t, err)
	requireState("STOPPING=1")

	// The unit sets the data directory to /var/lib/etcd/default.
	require.DirExists(t, filepath.Join(s.dir, "default", "member"))
}

// Ansible roles and Compose files configure the server only through environment variables. The server must start
// with them, and pass the health check of etcdctl, whether ETCDCTL_API is 3 or empty.
func TestComposeEnvironmentVariables(t *testing.T) {
	testenv.Long(t)
	t.Parallel()
	ctl, err := buildOurCtl()
	require.NoError(t, err)
	s := &site{dir: t.TempDir(), client: FreeAddr(), peer: FreeAddr()}
	// ETCD_VERSION is not a setting. The container image defines it.
	s.run(t, nil, []string{"ETCD_NAME=etcd-1", "ETCD_DATA_DIR=" + s.dir, "ETCD_VERSION=v3.4.45",
		"ETCD_LISTEN_CLIENT_URLS=http://" + s.client, "ETCD_ADVERTISE_CLIENT_URLS=http://" + s.client,
		"ETCD_LISTEN_PEER_URLS=http://" + s.peer, "ETCD_INITIAL_ADVERTISE_PEER_URLS=http://" + s.peer,
		"ETCD_INITIAL_CLUSTER=etcd-1=http://" + s.peer,
		"ETCD_INITIAL_CLUSTER_STATE=new", "ETCD_INITIAL_CLUSTER_TOKEN=etcd-cluster",
		"ETCD_ENABLE_V2=true", "ETCD_AUTO_COMPACTION_RETENTION=1", "ETCD_LOGGER=zap"})
	for _, version := range []string{"ETCDCTL_API=3", "ETCDCTL_API="} {
		require.EventuallyWithT(t, func(c *assert.CollectT) {
			check := testenv.Command(t.Context(), ctl, "--endpoints=http://"+s.client, "endpoint", "health")
			check.Env = append(check.Env, version)
			out, err := check.CombinedOutput()
			assert.NoError(c, err, "%s: %s", version, out)
		}, readyTimeout, pollInterval)
	}
}
