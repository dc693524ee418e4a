package embed

import (
	"crypto/tls"
	"crypto/x509"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv/testcert"
	"insideetcd/ch04-rafthttp/transport"
	"insideetcd/ch08-client/clientv3"
)

// secured returns the configuration of a member that accepts only TLS.
func secured(t *testing.T) *Config {
	c := config(t.TempDir())
	c.ListenClientUrls, c.ListenPeerUrls = mustURLs("https://127.0.0.1:0"), mustURLs("https://127.0.0.1:0")
	return c
}

func clientOver(t *testing.T, e *Etcd, config *tls.Config) *clientv3.Client {
	t.Helper()
	c, err := clientv3.New(clientv3.Config{Endpoints: []string{"https://" + e.Clients[0].Addr().String()}, TLS: config})
	require.NoError(t, err)
	t.Cleanup(func() { _ = c.Close() })
	return c
}

func get(t *testing.T, config *tls.Config, url, body string) (status, protocol, text string) {
	t.Helper()
	c := &http.Client{Transport: &http.Transport{TLSClientConfig: config, ForceAttemptHTTP2: true}}
	defer c.CloseIdleConnections()
	req, err := http.NewRequestWithContext(within(t), http.MethodPost, url, strings.NewReader(body))
	if body == "" {
		req, err = http.NewRequestWithContext(within(t), http.MethodGet, url, nil)
	}
	require.NoError(t, err)
	resp, err := c.Do(req)
	require.NoError(t, err)
	defer resp.Body.Close()
	b, err := io.ReadAll(resp.Body)
	require.NoError(t, err)
	return resp.Status, resp.Proto, string(b)
}

// gRPC, HTTP and the JSON gateway must work only for clients that have a valid certificate from the CA.
func TestClientsPresentCertificates(t *testing.T) {
	ca := testcert.NewCA(t, "clients")
	cert, key := ca.Issue(t, testcert.Name{CN: "member"})
	c := secured(t)
	c.PeerAutoTLS = true
	c.ClientTLSInfo = transport.TLSInfo{CertFile: cert, KeyFile: key, TrustedCAFile: ca.File, ClientCertAuth: true}
	badCert, badKey := ca.Issue(t, testcert.Name{CN: "owner of a stolen key"})
	c.ClientTLSInfo.CRLFile = ca.Revoke(t, badCert)
	e := running(t, c)
	url := "https://" + e.Clients[0].Addr().String()

	good, err := transport.TLSInfo{CertFile: cert, KeyFile: key, TrustedCAFile: ca.File}.ClientConfig()
	require.NoError(t, err)
	_, err = clientOver(t, e, good).Put(within(t), "k", "v")
	require.NoError(t, err)
	status, protocol, text := get(t, good, url+"/health", "")
	require.Equal(t, []string{"200 OK", "HTTP/2.0"}, []string{status, protocol})
	require.Contains(t, text, "true")

	// The gateway forwards this request to the gRPC server of the same member. Only the client needs a
	// certificate.
	_, _, text = get(t, good, url+"/v3/kv/range", `{"key":"aw=="}`)
	require.Contains(t, text, `"value":"dg=="`, "the JSON gateway needs no certificate to reach its own server")

	unsigned, err := transport.TLSInfo{TrustedCAFile: ca.File}.ClientConfig()
	require.NoError(t, err)
	revoked, err := transport.TLSInfo{CertFile: badCert, KeyFile: badKey, TrustedCAFile: ca.File}.ClientConfig()
	require.NoError(t, err)
	for name, config := range map[string]*tls.Config{"no certificate": unsigned, "a revoked one": revoked} {
		conn, err := tls.Dial("tcp", e.Clients[0].Addr().String(), config)
		if err == nil { // in TLS 1.3 a client receives the error at the first read
			_, err = conn.Read(make([]byte, 1))
			_ = conn.Close()
		}
		require.ErrorContains(t, err, "remote error: tls", name)
	}
	resp, err := http.Get("http://" + e.Clients[0].Addr().String() + "/health")
	if err == nil {
		_ = resp.Body.Close()
	}
	require.Error(t, err, "HTTP without TLS is refused")
}

// Unlike a peer, a client may connect from an address that is not in its certificate.
func TestOnlyPeersAreBoundToTheirAddresses(t *testing.T) {
	ca := testcert.NewCA(t, "ca")
	cert, key := ca.Issue(t, testcert.Name{CN: "member"})
	c := secured(t)
	c.ClientTLSInfo = transport.TLSInfo{CertFile: cert, KeyFile: key, TrustedCAFile: ca.File, ClientCertAuth: true}
	c.PeerTLSInfo, c.ListenMetricsUrls = c.ClientTLSInfo, mustURLs("https://127.0.0.1:0")
	e := running(t, c)
	cert, key = ca.Issue(t, testcert.Name{CN: "orders", IPs: []string{"10.9.8.7"}})
	elsewhere, err := transport.TLSInfo{CertFile: cert, KeyFile: key, TrustedCAFile: ca.File}.ClientConfig()
	require.NoError(t, err)

	elsewhere.MaxVersion = tls.VersionTLS12 // in 1.3 a client is refused only after its handshake
	handshake := func(port net.Listener) error {
		conn, err := tls.Dial("tcp", port.Addr().String(), elsewhere)
		if err == nil {
			_ = conn.Close()
		}
		return err
	}
	const rule = "only peers must connect from an address in their certificate"
	require.NoError(t, handshake(e.Clients[0]), rule)
	require.NoError(t, handshake(e.metrics[0]), rule)
	require.ErrorContains(t, handshake(e.Peers[0]), "bad certificate", rule)
}

// Over gRPC, the common name in a client's certificate identifies the user. Requests through the JSON
// gateway need a token instead.
func TestAClientCertificateIdentifiesAUser(t *testing.T) {
	ca := testcert.NewCA(t, "clients")
	cert, key := ca.Issue(t, testcert.Name{CN: "root"})
	c := secured(t)
	c.PeerAutoTLS = true
	c.ClientTLSInfo = transport.TLSInfo{CertFile: cert, KeyFile: key, TrustedCAFile: ca.File, ClientCertAuth: true}
	e := running(t, c)
	as := func(cn string) (*clientv3.Client, *tls.Config) {
		cert, key := ca.Issue(t, testcert.Name{CN: cn})
		config, err := transport.TLSInfo{CertFile: cert, KeyFile: key, TrustedCAFile: ca.File}.ClientConfig()
		require.NoError(t, err)
		return clientOver(t, e, config), config
	}
	root, rootTLS := as("root")
	alice, _ := as("alice")
	unknown, _ := as("unknown")
	ctx := within(t)
	for _, user := range []string{"root", "alice"} {
		_, err := root.UserAdd(ctx, user, "unused password")
		require.NoError(t, err)
	}
	for _, do := range []func() error{
		func() error { _, err := root.UserGrantRole(ctx, "root", "root"); return err },
		func() error { _, err := root.RoleAdd(ctx, "reader"); return err },
		func() error {
			_, err := root.RoleGrantPermission(ctx, "reader", "k", "", clientv3.PermissionType(clientv3.PermRead))
			return err
		},
		func() error { _, err := root.UserGrantRole(ctx, "alice", "reader"); return err },
		func() error { _, err := root.AuthEnable(ctx); return err },
	} {
		require.NoError(t, do())
	}
	_, err := root.Put(ctx, "k", "v")
	require.NoError(t, err)
	_, err = alice.Get(ctx, "k")
	require.NoError(t, err)
	_, err = alice.Put(ctx, "k", "w")
	require.ErrorContains(t, err, "permission denied")
	_, err = unknown.Get(ctx, "k")
	require.ErrorContains(t, err, "permission denied")
	status, _, text := get(t, rootTLS, "https://"+e.Clients[0].Addr().String()+"/v3/kv/range", `{"key":"aw=="}`)
	require.NotEqual(t, "200 OK", status, text)
}

// With automatic TLS, a member creates its own certificates in its data directory. It must present them to clients and
// to peers, and keep them across a restart, because a client may have been told to trust exactly that certificate.
func TestAutoTLS(t *testing.T) {
	c := secured(t)
	c.ClientAutoTLS, c.PeerAutoTLS = true, true
	e := running(t, c)
	trusting := func(fixtures string) *tls.Config {
		cert, err := os.ReadFile(filepath.Join(c.Dir, "fixtures", fixtures, "cert.pem"))
		require.NoError(t, err)
		roots := x509.NewCertPool()
		require.True(t, roots.AppendCertsFromPEM(cert))
		return &tls.Config{RootCAs: roots}
	}
	asClient, asPeer := trusting("client"), trusting("peer")
	checkPeerPort := func() {
		status, _, _ := get(t, asPeer, "https://"+e.Peers[0].Addr().String()+"/version", "")
		require.Equal(t, "200 OK", status)
	}

	_, err := clientOver(t, e, asClient).Put(within(t), "k", "v")
	require.NoError(t, err)
	checkPeerPort()
	e.Close()

	e = running(t, c)
	resp, err := clientOver(t, e, asClient).Get(within(t), "k")
	require.NoError(t, err)
	require.Equal(t, "v", string(resp.Kvs[0].Value))
	checkPeerPort()
}

// While a cluster moves from http to https, a member that still listens on http has to dial one that has moved.
func TestThePeerSettingsApplyToDialingWithoutATLSListener(t *testing.T) {
	moved := secured(t)
	moved.ClientAutoTLS, moved.PeerAutoTLS = true, true
	address := running(t, moved).Peers[0].Addr().String()

	c := config(t.TempDir())
	c.PeerAutoTLS, c.TlsMaxVersion = true, "TLS1.2"
	dialing, err := running(t, c).Server.Cfg.PeerTLSInfo.ClientConfig()
	require.NoError(t, err)
	conn, err := tls.Dial("tcp", address, dialing)
	require.NoError(t, err)
	defer conn.Close()
	require.EqualValues(t, tls.VersionTLS12, conn.ConnectionState().Version)
}
