package transport

import (
	"net"
	"net/http"
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv/testcert"
)

// ParsePeerURL must accept only the URLs that etcd 3.4 accepts, because an etcd 3.4 member panics if a peer
// has any other URL. The error messages are the same too. Each value of the map is the expected error, or
// empty if the URL is valid.
func TestParsePeerURL(t *testing.T) {
	for s, refused := range map[string]string{
		"http://10.0.0.1:2380":         "",
		" https://[::1]:2380":          "",
		"unix://localhost:20001":       "",
		"unixs://m1:1":                 "",
		"unix:///run/etcd.sock":        `URL address does not have the form "host:port": unix:///run/etcd.sock`,
		"unix://etcd.sock":             `URL address does not have the form "host:port": unix://etcd.sock`,
		"unix://localhost:20001/x":     "URL must not contain a path: unix://localhost:20001/x",
		"http://10.0.0.1":              `URL address does not have the form "host:port": http://10.0.0.1`,
		"ftp://10.0.0.1:1":             "URL scheme must be http, https, unix, or unixs: ftp://10.0.0.1:1",
		"":                             "URL scheme must be http, https, unix, or unixs: ",
		"http://10.0.0.1:2380/members": "URL must not contain a path: http://10.0.0.1:2380/members",
	} {
		_, err := ParsePeerURL(s)
		if refused == "" {
			require.NoError(t, err, s)
			continue
		}
		require.EqualError(t, err, refused, "members of 3.4 panic at other peer URLs")
	}
}

// In a URL with the scheme unix or unixs, "localhost:20001" is the name of a socket file in the current
// directory. A request must reach the server through that file, with and without TLS.
func TestRequestsOverSocketFiles(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("a peer's socket file is named HOST:PORT, and Windows allows no colon in a file's name")
	}
	t.Chdir(t.TempDir())
	ca := testcert.NewCA(t, "ca")
	cert, key := ca.Issue(t, testcert.Name{CN: "member", Hosts: []string{"localhost"}})
	for _, scheme := range []string{"unix", "unixs"} {
		l, err := Listen(scheme, "localhost:20001")
		require.NoError(t, err)
		info := TLSInfo{TrustedCAFile: ca.File}
		if scheme == "unixs" {
			l, err = TLSListener(quiet, l, TLSInfo{CertFile: cert, KeyFile: key})
			require.NoError(t, err)
		}
		server := &http.Server{Handler: http.NotFoundHandler()}
		go func(l net.Listener) { _ = server.Serve(l) }(l)
		require.NoError(t, get(t, scheme+"://localhost:20001/raft", info))
		require.NoError(t, server.Close())
	}
}
