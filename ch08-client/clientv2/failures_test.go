package clientv2

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv"
)

const setAnswer = `{"action":"set","node":{"key":"/k","value":"v","modifiedIndex":7,"createdIndex":7}}`

// member is a server that records its requests and responds with a handler of the test's choice.
type member struct {
	*httptest.Server
	mu   sync.Mutex
	seen []string // for example, "PUT /v2/keys/k value=v"
}

func newMember(t *testing.T, behave http.HandlerFunc) *member {
	t.Helper()
	m := &member{}
	m.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		m.mu.Lock()
		m.seen = append(m.seen, strings.TrimSpace(r.Method+" "+r.URL.EscapedPath()+" "+string(body)))
		m.mu.Unlock()
		behave(w, r)
	}))
	t.Cleanup(func() { m.CloseClientConnections(); m.Close() })
	return m
}

func (m *member) requests() []string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return append([]string(nil), m.seen...)
}

func answers(status int, text string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("X-Etcd-Index", "7")
		w.WriteHeader(status)
		_, _ = io.WriteString(w, text)
	}
}

func healthy(w http.ResponseWriter, r *http.Request) { answers(http.StatusOK, setAnswer)(w, r) }

func closesConnection(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }

func closesConnectionInBody(w http.ResponseWriter, r *http.Request) {
	answers(http.StatusOK, setAnswer[:20])(w, r)
	_ = http.NewResponseController(w).Flush()
	panic(http.ErrAbortHandler)
}

// open returns a client that uses the endpoints in this order.
func open(t *testing.T, cfg Config, endpoints ...string) *httpClusterClient {
	t.Helper()
	transport := &http.Transport{}
	t.Cleanup(transport.CloseIdleConnections)
	cfg.Endpoints = endpoints
	if cfg.Transport == nil {
		cfg.Transport = transport
	}
	opened, err := New(cfg)
	require.NoError(t, err)
	c := opened.(*httpClusterClient)
	c.endpoints, err = parseEndpoints(endpoints) // New shuffles the endpoints, so restore their order.
	require.NoError(t, err)
	return c
}

func soon(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	t.Cleanup(cancel)
	return ctx
}

// When the first member fails, a read is always retried on the second, but a write only if it cannot have taken
// effect. The write is retried only in the last row, because a member that redirects a write has not executed it.
func TestOnlyReadsAreRetriedOnTheNextMember(t *testing.T) {
	for _, row := range []struct {
		name         string
		first        http.HandlerFunc
		retriesWrite bool
	}{
		{"the connection breaks before the response", closesConnection, false},
		{"the connection breaks during the response", closesConnectionInBody, false},
		{"a body that never ends", endless, false},
		{"a member without a leader", answers(http.StatusServiceUnavailable, `{"message":"During election"}`), false},
		{"a member with a timeout", answers(500, `{"errorCode":300,"message":"Raft Internal Error","cause":"etcdserver: request timed out","index":0}`), false},
		{"an error page from a proxy",
			answers(http.StatusBadGateway, "<html><title>502 Bad Gateway</title></html>"), false},
		{"endless redirects", func(w http.ResponseWriter, r *http.Request) {
			http.Redirect(w, r, r.URL.Path, http.StatusFound)
		}, true},
	} {
		t.Run(row.name, func(t *testing.T) {
			t.Parallel()
			first, second := newMember(t, row.first), newMember(t, healthy)
			cfg := Config{MaxResponseBytes: 1 << 16}
			keys := NewKeysAPI(open(t, cfg, first.URL, second.URL))
			_, err := keys.Get(soon(t), "k", nil)
			require.NoError(t, err)
			require.Equal(t, []string{"GET /v2/keys/k"}, second.requests())

			keys = NewKeysAPI(open(t, cfg, first.URL, second.URL))
			_, err = keys.CreateInOrder(soon(t), "queue", "job", nil)
			if row.retriesWrite {
				require.NoError(t, err)
				return
			}
			require.Len(t, second.requests(), 1, "a job that may be in the queue is not put there again")
			require.True(t, MayHaveTakenEffect(err), "%v", err)
			require.ErrorIs(t, err, ErrClusterUnavailable)
			_, err = keys.CreateInOrder(soon(t), "queue", "another", nil)
			require.NoError(t, err, "the next write goes to the next member")
		})
	}
}

// endless sends a response that never ends.
func endless(w http.ResponseWriter, _ *http.Request) {
	for {
		if _, err := w.Write([]byte(strings.Repeat(" ", 4096))); err != nil {
			return
		}
	}
}

// The client cannot connect to the first three endpoints: a closed port, a missing socket, and a server that
// does not speak TLS. None of them can have received the write, so it is safe to send it to the fourth.
func TestAWriteWithoutConnectionIsRetried(t *testing.T) {
	healthyOne := newMember(t, healthy)
	cutsHandshakes := newMember(t, healthy) // does not speak TLS
	c := open(t, Config{}, "127.0.0.1:1", "unix://"+testenv.SocketPath(t),
		strings.Replace(cutsHandshakes.URL, "http", "https", 1), healthyOne.URL)
	_, err := NewKeysAPI(c).Set(soon(t), "k", "v", nil)
	require.NoError(t, err)
	require.Equal(t, []string{"PUT /v2/keys/k value=v"}, healthyOne.requests())
	_, err = NewKeysAPI(c).Set(soon(t), "k", "v", nil)
	require.NoError(t, err)
	require.Equal(t, healthyOne.URL, endpointStrings(c.order())[0], "the member that answered is used first")
}

func TestClusterErrorListsTheErrorOfEachEndpoint(t *testing.T) {
	proxy := newMember(t, answers(http.StatusBadGateway, "<h1>no upstream</h1>"))
	gaveUp := newMember(t, answers(500, `{"errorCode":300,"message":"Raft Internal Error","cause":"etcdserver: request timed out","index":0}`))
	c := open(t, Config{}, "127.0.0.1:1", proxy.URL, gaveUp.URL)
	_, err := NewKeysAPI(c).Get(soon(t), "k", nil)
	var failure *ClusterError
	require.ErrorAs(t, err, &failure)
	require.Len(t, failure.Errors, 3)
	require.ErrorContains(t, failure.Errors[0], "127.0.0.1:1: connect")
	require.ErrorContains(t, failure.Errors[1], "502 Bad Gateway: client: response is invalid json")
	require.ErrorContains(t, failure.Errors[1], "no upstream")
	require.ErrorContains(t, failure.Errors[2], "300: Raft Internal Error (etcdserver: request timed out) [0]")
	require.True(t, hasCode(err, ErrorCodeRaftInternal))
	require.Equal(t, 3, strings.Count(failure.Detail(), "\n"))
}

// A response that does not come from etcd's v2 API becomes an error that shows what was received, and that stays
// short even if the body is long. Each row has a name, a part of the expected error message, the response's status
// and body, and the error that must be wrapped.
func TestResponsesFromNonEtcdServersAreErrors(t *testing.T) {
	for _, row := range []struct {
		name, says string
		status     int
		body       string
		want       error
	}{
		{"the login page of a captive portal", `/v2/keys/k?quorum=false&recursive=false&sorted=false returned 200 OK: "<html>sign in`, 200, "<html>sign in" + strings.Repeat(" please", 1000), ErrInvalidJSON},
		{"unrelated JSON", `{\"ok\":true}`, 200, `{"ok":true}`, ErrInvalidJSON},
		{"an event without a node", `{\"action\":\"get\"}`, 200, `{"action":"get"}`, ErrInvalidJSON},
		{"an empty body", "empty", 200, "", ErrEmptyBody},
		{"an empty body with status 403", "403 Forbidden", 403, "", ErrEmptyBody},
		{"v2 is off", "--enable-v2", 404, "404 page not found\n", ErrInvalidJSON},
	} {
		c := open(t, Config{}, newMember(t, answers(row.status, row.body)).URL)
		_, err := NewKeysAPI(c).Get(soon(t), "k", nil)
		require.ErrorIs(t, err, row.want, row.name)
		require.ErrorContains(t, err, row.says, row.name)
		require.Less(t, len(err.Error()), 400, row.name)
	}
	_, err := NewMembersAPI(open(t, Config{}, newMember(t, answers(200, "<html>")).URL)).List(soon(t))
	require.ErrorIs(t, err, ErrInvalidJSON)
}

func TestCancelingTheContextAbortsACall(t *testing.T) {
	begun := make(chan bool, 1)
	for name, behave := range map[string]http.HandlerFunc{
		"before the header": func(_ http.ResponseWriter, r *http.Request) { begun <- true; <-r.Context().Done() },
		"in the body": func(w http.ResponseWriter, r *http.Request) {
			answers(200, `{"action":`)(w, r)
			_ = http.NewResponseController(w).Flush()
			begun <- true
			<-r.Context().Done()
		},
	} {
		slow, other := newMember(t, behave), newMember(t, healthy)
		ctx, cancel := context.WithCancel(soon(t))
		go func() { <-begun; cancel() }()
		_, err := NewKeysAPI(open(t, Config{}, slow.URL, other.URL)).Get(ctx, "k", nil)
		require.Equal(t, context.Canceled, err, name)
		require.Empty(t, other.requests(), "a canceled call must not be retried on the other member")
	}
}

func TestConnectionsAreReused(t *testing.T) {
	var connections sync.Map
	m := newMember(t, func(w http.ResponseWriter, r *http.Request) {
		connections.Store(r.RemoteAddr, true)
		answers(http.StatusNotFound, `{"errorCode":100,"message":"Key not found","cause":"/k","index":7}`)(w, r)
	})
	keys := NewKeysAPI(open(t, Config{}, m.URL))
	for range 20 {
		_, err := keys.Get(soon(t), "k", nil)
		require.True(t, IsKeyNotFound(err))
	}
	count := 0
	connections.Range(func(any, any) bool { count++; return true })
	require.Equal(t, 1, count)
}

// The client follows a redirect, but sends its password along only if the host name stays the same and TLS is
// not dropped. A redirect fails if CheckRedirect refuses it, or if it has no Location header.
func TestRedirects(t *testing.T) {
	shown := make(chan string, 4)
	leader := newMember(t, func(w http.ResponseWriter, r *http.Request) {
		_, password, _ := r.BasicAuth()
		shown <- password
		healthy(w, r)
	})
	sameHost := newMember(t, func(w http.ResponseWriter, r *http.Request) {
		http.Redirect(w, r, leader.URL+r.URL.Path, http.StatusTemporaryRedirect)
	})
	cfg := Config{Username: "root", Password: "secret"}
	_, err := NewKeysAPI(open(t, cfg, sameHost.URL)).Set(soon(t), "k", "v", nil)
	require.NoError(t, err)
	require.Equal(t, []string{"PUT /v2/keys/k value=v"}, leader.requests(), "a redirect keeps the method and the body")
	require.Equal(t, "secret", <-shown)

	elsewhere := strings.Replace(sameHost.URL, "127.0.0.1", "localhost", 1)
	_, err = NewKeysAPI(open(t, cfg, elsewhere)).Set(soon(t), "k", "v", nil)
	require.NoError(t, err)
	require.Empty(t, <-shown, "a password does not go to a host that its owner did not name")

	refusing := cfg
	refusing.CheckRedirect = func(via int) error { return fmt.Errorf("redirect %d is not wanted", via) }
	_, err = NewKeysAPI(open(t, refusing, sameHost.URL)).Get(soon(t), "k", nil)
	require.ErrorContains(t, err, "redirect 1 is not wanted")
	_, err = NewKeysAPI(open(t, Config{}, newMember(t, answers(302, "")).URL)).Get(soon(t), "k", nil)
	require.ErrorContains(t, err, "without a valid Location")

	secure, plain := url.URL{Scheme: "https", Host: "h:1"}, url.URL{Scheme: "http", Host: "h:2"}
	require.False(t, mayHavePassword(secure, plain), "a password must not follow a redirect from https to http")
	require.True(t, mayHavePassword(plain, secure))
}

// The client can use https, provided that its transport trusts the certificate.
func TestTLS(t *testing.T) {
	secure := httptest.NewTLSServer(http.HandlerFunc(healthy))
	defer secure.Close()
	trusting := secure.Client().Transport.(*http.Transport).Clone()
	defer trusting.CloseIdleConnections()
	_, err := NewKeysAPI(open(t, Config{Transport: trusting}, secure.URL)).Get(soon(t), "k", nil)
	require.NoError(t, err)
	_, err = NewKeysAPI(open(t, Config{}, secure.URL)).Get(soon(t), "k", nil)
	require.ErrorContains(t, err, "certificate")
}

// On a Unix socket, the client sends "localhost" as the host name.
func TestRequestsOverAUnixSocket(t *testing.T) {
	path := testenv.SocketPath(t)
	l, err := net.Listen("unix", path)
	require.NoError(t, err)
	host := make(chan string, 2)
	socket := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		host <- r.Host
		if r.URL.Path == "/v2/keys/moved" {
			http.Redirect(w, r, "/v2/keys/k", http.StatusMovedPermanently)
			return
		}
		healthy(w, r)
	}))
	socket.Listener = l
	socket.Start()
	defer socket.Close()
	c := open(t, Config{}, "unix://"+path)
	require.Equal(t, []string{"unix://" + path}, c.Endpoints())
	_, err = NewKeysAPI(c).Get(soon(t), "moved", nil)
	require.NoError(t, err)
	require.Equal(t, "localhost", <-host)
	require.Equal(t, "localhost", <-host, "a relative redirect stays on the socket")
}

// oldTransport fails every request. It does not use net/http, so the client cannot tell whether a
// connection was established.
type oldTransport struct{ err error }

func (o oldTransport) RoundTrip(*http.Request) (*http.Response, error) { return nil, o.err }
func (oldTransport) CancelRequest(*http.Request)                       {}

// This transport does not use net/http, so the client cannot tell whether a failed write was sent. It must assume
// that it was, and not try the second endpoint.
func TestAWriteOverAnUnknownTransportIsNotRetried(t *testing.T) {
	c := open(t, Config{Transport: oldTransport{errors.New("broken")}}, "a:1", "b:1")
	_, err := NewKeysAPI(c).Set(soon(t), "k", "v", nil)
	var failure *ClusterError
	require.ErrorAs(t, err, &failure)
	require.Len(t, failure.Errors, 1)
	require.True(t, MayHaveTakenEffect(err))
}

// TestKeysMayContainAnyByte encodes each request as it would be sent, and checks that a server reads the
// original key and value from it.
func TestKeysMayContainAnyByte(t *testing.T) {
	for b := range 256 {
		if b == '/' {
			continue
		}
		key := "/a" + string([]byte{byte(b)}) + "z"
		act := &setAction{prefix: "/v2/keys", key: key, value: key}
		var wire strings.Builder
		require.NoError(t, act.HTTPRequest(url.URL{Scheme: "http", Host: "h:1"}).Write(&wire))
		r, err := http.ReadRequest(bufio.NewReader(strings.NewReader(wire.String())))
		require.NoError(t, err, "byte %d", b)
		require.Equal(t, "/v2/keys"+key, r.URL.Path, "byte %d", b)
		require.Equal(t, key, r.PostFormValue("value"), "byte %d", b)
		require.Empty(t, r.URL.RawQuery)
	}
}

func TestKeysStayBelowTheirPrefix(t *testing.T) {
	for key, want := range map[string]string{
		"":                 "/v2/keys",
		"/":                "/v2/keys/",
		"a":                "/v2/keys/a",
		"//a/./b/../c/":    "/v2/keys/a/c/",
		"../../v2/members": "/v2/keys/v2/members",
		"..":               "/v2/keys",
	} {
		require.Equal(t, want, keyPath("/v2/keys", key), "%q", key)
	}
	req := (&getAction{prefix: "/v2/keys", key: "a"}).HTTPRequest(url.URL{Scheme: "http", Host: "h", Path: "/etcd/"})
	require.Equal(t, "/etcd/v2/keys/a", req.URL.Path, "an endpoint behind a path of a proxy")
}
