package transport

import (
	"context"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"net/url"
	"os"
	"strings"
	"syscall"
)

// ParsePeerURL parses the URL at which a member is reached by its peers. The URL must have the form
// SCHEME://HOST:PORT, where the scheme is http, https, unix or unixs. For the last two, HOST:PORT is the
// name of a socket file in the member's working directory.
//
// The checks and error messages are the same as in etcd 3.4. They must not be relaxed, because an etcd 3.4
// member panics if a member with any other kind of URL joins its cluster.
func ParsePeerURL(s string) (*url.URL, error) {
	u, err := url.Parse(strings.TrimSpace(s))
	if err != nil {
		return nil, err
	}
	if u.Scheme != "http" && u.Scheme != "https" && !isSocket(u.Scheme) {
		return nil, fmt.Errorf("URL scheme must be http, https, unix, or unixs: %s", s)
	}
	if _, _, err := net.SplitHostPort(u.Host); err != nil {
		return nil, fmt.Errorf(`URL address does not have the form "host:port": %s`, s)
	}
	if u.Path != "" {
		return nil, fmt.Errorf("URL must not contain a path: %s", s)
	}
	return u, nil
}

func isSocket(scheme string) bool { return scheme == "unix" || scheme == "unixs" }

// Listen listens on addr, which is a TCP address if the scheme is http or https, and a socket file if it is
// unix or unixs. It does not set up TLS; use TLSListener for that.
func Listen(scheme, addr string) (net.Listener, error) {
	switch scheme {
	case "http", "https":
		return net.Listen("tcp", addr)
	case "unix", "unixs":
		return listenUnix(addr)
	}
	return nil, fmt.Errorf("scheme %q is not supported; use http, https, unix or unixs", scheme)
}

// listenUnix listens on a Unix socket. If a killed process has left a socket file behind, listenUnix
// replaces that file. listenUnix fails if the socket is still in use, or if path names any other kind of file.
func listenUnix(path string) (net.Listener, error) {
	info, err := os.Lstat(path)
	if err == nil && info.Mode()&fs.ModeSocket != 0 {
		if c, err := net.Dial("unix", path); err == nil {
			_ = c.Close()
			return nil, fmt.Errorf("another process is listening on that socket: %w", syscall.EADDRINUSE)
		}
		if err := os.Remove(path); err != nil {
			return nil, err
		}
	}
	return net.Listen("unix", path)
}

// serveSockets adds support for the unix and unixs schemes to t. The URL's HOST:PORT is used as the name of
// the socket file.
func serveSockets(t *http.Transport) {
	sockets := t.Clone()
	sockets.Proxy = nil
	sockets.DialContext = func(ctx context.Context, _, addr string) (net.Conn, error) {
		return t.DialContext(ctx, "unix", addr)
	}
	// Do not keep idle connections, because t.CloseIdleConnections would not close them. Dialing a
	// Unix socket is cheap anyway.
	sockets.DisableKeepAlives = true
	t.RegisterProtocol("unix", socketRoundTripper{sockets, "http"})
	t.RegisterProtocol("unixs", socketRoundTripper{sockets, "https"})
}

// A socketRoundTripper sends requests over Unix sockets, after rewriting their scheme to http or https.
type socketRoundTripper struct {
	sockets *http.Transport
	scheme  string
}

// RoundTrip implements http.RoundTripper.
func (o socketRoundTripper) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.URL.Scheme = o.scheme
	return o.sockets.RoundTrip(r)
}
