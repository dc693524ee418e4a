package clientv2

import (
	"context"
	"crypto/tls"
	"encoding/hex"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync"
)

// socketSuffix marks a host name that stands for a Unix socket. The rest of the name is the socket's path
// in hexadecimal. This way the URL can be extended and redirected like any other, and each socket gets
// its own connections in the transport's pool.
const socketSuffix = ".unix-socket"

func isSocket(endpoint url.URL) bool { return endpoint.Scheme == "unix" || endpoint.Scheme == "unixs" }

// requestURL returns the base URL for requests to an endpoint, encoding a socket's path as a host name.
func requestURL(endpoint url.URL) url.URL {
	if !isSocket(endpoint) {
		return endpoint
	}
	scheme := "http"
	if endpoint.Scheme == "unixs" {
		scheme = "https"
	}
	return url.URL{Scheme: scheme, Host: hex.EncodeToString([]byte(endpoint.Host+endpoint.Path)) + socketSuffix}
}

// socketOf returns the socket path that requestURL encoded in host, or false if host is an ordinary name.
func socketOf(host string) (path string, ok bool) {
	encoded, ok := strings.CutSuffix(host, socketSuffix)
	if !ok {
		return "", false
	}
	decoded, err := hex.DecodeString(encoded)
	return string(decoded), err == nil
}

// displayURL formats u for error messages, turning an encoded socket path back into a readable one.
func displayURL(u *url.URL) string {
	if path, ok := socketOf(u.Host); ok {
		return "unix://" + path + u.RequestURI()
	}
	return u.String()
}

// socketTransport adds support for Unix sockets to the user's transport. Requests to a socket go through
// a separate transport, which uses a copy of the TLS settings from the user's transport.
type socketTransport struct {
	http.RoundTripper
	sockets func() *http.Transport // returns the transport for sockets, creating it on first use
}

func newSocketTransport(given http.RoundTripper) *socketTransport {
	return &socketTransport{given, sync.OnceValue(func() *http.Transport {
		sockets := &http.Transport{}
		if t, ok := given.(*http.Transport); ok && t.TLSClientConfig != nil {
			sockets.TLSClientConfig = t.TLSClientConfig.Clone()
		}
		if sockets.TLSClientConfig == nil {
			sockets.TLSClientConfig = &tls.Config{MinVersion: tls.VersionTLS12}
		}
		if sockets.TLSClientConfig.ServerName == "" {
			sockets.TLSClientConfig.ServerName = "localhost"
		}

		sockets.DialContext = func(ctx context.Context, _, address string) (net.Conn, error) {
			host, _, _ := net.SplitHostPort(address)
			path, _ := socketOf(host)
			return new(net.Dialer).DialContext(ctx, "unix", path)
		}
		return sockets
	})}
}

// RoundTrip implements http.RoundTripper.
func (t *socketTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	if _, ok := socketOf(req.URL.Host); !ok {
		return t.RoundTripper.RoundTrip(req)
	}
	req = req.Clone(req.Context())
	req.Host = "localhost" // a name that passes the member's --host-whitelist check
	return t.sockets().RoundTrip(req)
}
