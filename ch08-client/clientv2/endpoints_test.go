package clientv2

import (
	"errors"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/net/http/httpproxy"
)

func requirePinned(t *testing.T, raw ...string) *pinnedEndpoints {
	t.Helper()
	endpoints, err := parseEndpoints(raw)
	require.NoError(t, err)
	return &pinnedEndpoints{endpoints: endpoints}
}

// The client first tries the endpoint that responded last, and then the others in circular order. If that first
// endpoint fails, the next one takes its place.
func TestOrderOfEndpoints(t *testing.T) {
	p := requirePinned(t, "a:1", "b:1", "c:1")
	order := func() []string { return endpointStrings(p.order()) }
	a, b, c := p.endpoints[0], p.endpoints[1], p.endpoints[2]
	require.Equal(t, []string{"http://a:1", "http://b:1", "http://c:1"}, order())
	p.answered(c)
	require.Equal(t, []string{"http://c:1", "http://a:1", "http://b:1"}, order(), "the one that answered is used first")
	p.failed(c)
	p.failed(c)
	require.Equal(t, a, p.order()[0], "two failures of the same endpoint advance the order only once")
	p.failed(b)
	require.Equal(t, a, p.order()[0], "a failure elsewhere changes nothing")
	p.answered(requirePinned(t, "gone:1").endpoints[0])
	require.Equal(t, a, p.order()[0], "a response from an endpoint that was replaced changes nothing")
}

// An endpoint without a scheme gets http, and a user name and password are dropped from it. New refuses a malformed
// endpoint, an unsupported scheme, and an empty list of endpoints.
func TestEndpointsAreParsed(t *testing.T) {
	for raw, want := range map[string]string{
		"10.0.0.1:2379":         "http://10.0.0.1:2379",
		"localhost:2379":        "http://localhost:2379",
		"https://u:p@h:1":       "https://h:1",
		"http://h/behind/proxy": "http://h/behind/proxy",
		"unix:///run/etcd.sock": "unix:///run/etcd.sock",
		"unixs://localhost:12":  "unixs://localhost:12",
	} {
		require.Equal(t, want, endpointStrings(requirePinned(t, raw).endpoints)[0], raw)
	}
	for _, raw := range []string{"", "ftp://h:1", "unix://", "http://", "http://h:1:2:x", "http://%zz"} {
		_, err := New(Config{Endpoints: []string{raw}})
		require.ErrorContains(t, err, "endpoint", "%q", raw)
	}
	_, err := New(Config{Endpoints: []string{"http://[127.0.0.1]:2379"}})
	require.ErrorContains(t, err, "remove the brackets")
	_, err = New(Config{})
	require.Equal(t, ErrNoEndpoints, err)
}

// The test uses the package behind http.ProxyFromEnvironment, because that function reads the environment only once.
func TestAPortAloneBypassesTheProxy(t *testing.T) {
	proxyFor := (&httpproxy.Config{HTTPProxy: "proxy:1"}).ProxyFunc()
	for raw, wantProxy := range map[string]bool{":2379": false, "[::1]:2379": false, "10.0.0.1:2379": true} {
		endpoint, err := parseEndpoint(raw)
		require.NoError(t, err)
		proxy, err := proxyFor(endpoint)
		require.NoError(t, err)
		require.Equal(t, wantProxy, proxy != nil, raw)
	}
}

// After each of these failures, a read is retried on the next endpoint. A write is retried only if no connection
// was made, because otherwise it may have taken effect. The last column is the expected result of
// MayHaveTakenEffect for a write.
func TestWhichRequestsAreRetried(t *testing.T) {
	refused := errors.New("dial: connection refused")
	for _, row := range []struct {
		name        string
		failure     func(method string) error
		read, write bool // whether a read or a write may be retried on the next endpoint
		uncertain   bool
	}{
		{"no connection", func(string) error { return refused }, true, true, false},
		{"incomplete response",
			func(m string) error { return &UnansweredError{Method: m, Err: refused} }, true, false, true},
		{"status 5xx", func(m string) error { return &ServerError{Method: m, StatusCode: 500} }, true, false, true},
	} {
		require.Equal(t, row.read, mayTryNext(row.failure(http.MethodGet)), "%s: a read", row.name)
		for _, method := range []string{http.MethodPut, http.MethodPost, http.MethodDelete} {
			failure := row.failure(method)
			require.Equal(t, row.write, mayTryNext(failure), "%s: %s", row.name, method)
			err := &ClusterError{[]error{refused, failure}}
			require.Equal(t, row.uncertain, MayHaveTakenEffect(err), "%s: %s", row.name, method)
		}
	}
	require.False(t, MayHaveTakenEffect(Error{Code: ErrorCodeTestFailed}),
		"a rejected write has certainly not taken effect")
}
