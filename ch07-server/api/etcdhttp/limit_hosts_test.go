package etcdhttp

import (
	"crypto/tls"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"
)

// A request without TLS is served only if its Host header is on the list of allowed hosts. Otherwise it gets
// status 421 (Misdirected Request), as in etcd 3.4.
func TestAllowedHosts(t *testing.T) {
	served := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusOK) })
	for _, c := range []struct {
		name    string
		allowed []string
		host    string
		tls     bool
		status  int
	}{
		{"a wildcard", []string{"*"}, "evil.example", false, 200},
		{"a name on the list", []string{"a", "good.example"}, "good.example", false, 200},
		{"with a port, in capitals", []string{"good.example"}, "GOOD.example:2379", false, 200},
		{"another name", []string{"good.example"}, "evil.example", false, 421},
		{"an address counts as a name", []string{"good.example"}, "127.0.0.1:2379", false, 421},
		{"an address on the list", []string{"::1"}, "[::1]:2379", false, 200},
		{"no name", []string{"good.example"}, "", false, 421},
		{"TLS needs no allowed host", []string{"good.example"}, "evil.example", true, 200},
		{"an empty list", nil, "good.example", false, 421},
	} {
		r := httptest.NewRequest(http.MethodGet, "/health", nil)
		r.Host = c.host
		if c.tls {
			r.TLS = &tls.ConnectionState{}
		}
		w := httptest.NewRecorder()
		Hosts(slog.New(slog.DiscardHandler), c.allowed, served).ServeHTTP(w, r)
		require.Equal(t, c.status, w.Code, c.name)
	}
}
