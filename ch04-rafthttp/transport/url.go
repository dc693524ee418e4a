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

// ParsePeerURL parses the URL of a member for other members: http, https, unix or unixs, then
// HOST:PORT, and nothing after it. For unix and unixs HOST:PORT is the name of the socket file, in
// the working directory of the member. The checks and error texts are those of etcd 3.4. Do not
// accept other URLs: a member of 3.4 panics when a member with such a URL joins its cluster.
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

// Listen listens on addr, on TCP for the schemes http and https, on a socket file for unix and
// unixs. For TLS, wrap the listener with TLSListener.
func Listen(scheme, addr string) (net.Listener, error) {
	switch scheme {
	case "http", "https":
		return net.Listen("tcp", addr)
	case "unix", "unixs":
		return listenUnix(addr)
	}
	return nil, fmt.Errorf("scheme %q is not supported; use http, https, unix or unixs", scheme)
}

// listenUnix replaces a socket file that no process listens on: it was left by a killed process.
// Any other existing file is an error.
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

// serveSockets lets t also send requests to unix://… and unixs://…, over a socket file whose name
// has the form of an address.
func serveSockets(t *http.Transport) {
	sockets := t.Clone()
	sockets.Proxy = nil
	sockets.DialContext = func(ctx context.Context, _, addr string) (net.Conn, error) {
		return t.DialContext(ctx, "unix", addr)
	}
	// t.CloseIdleConnections would not close them, and to dial a socket file is cheap.
	sockets.DisableKeepAlives = true
	t.RegisterProtocol("unix", socketRoundTripper{sockets, "http"})
	t.RegisterProtocol("unixs", socketRoundTripper{sockets, "https"})
}

// socketRoundTripper sends requests over socket files, with the scheme http or https.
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
