package serve

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/health"
	healthpb "google.golang.org/grpc/health/grpc_health_v1"

	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch01-intro/support/testenv/testcert"
	"insideetcd/ch04-rafthttp/transport"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func hello(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	_, _ = io.WriteString(w, "hello "+string(body))
}

// serving starts a Server on a free port, with gRPC's health service.
func serving(t *testing.T) (*Server, net.Listener) {
	t.Helper()
	g := grpc.NewServer()
	healthpb.RegisterHealthServer(g, health.NewServer())
	s := New(slog.New(slog.DiscardHandler), g, http.HandlerFunc(hello))
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	s.ServeClients(l)
	t.Cleanup(s.Stop)
	return s, l
}

func checkHealth(t *testing.T, l net.Listener) {
	t.Helper()
	conn, err := grpc.NewClient("passthrough:///"+l.Addr().String(),
		grpc.WithTransportCredentials(insecure.NewCredentials()))
	require.NoError(t, err)
	defer conn.Close()
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	resp, err := healthpb.NewHealthClient(conn).Check(ctx, &healthpb.HealthCheckRequest{})
	require.NoError(t, err)
	require.Equal(t, healthpb.HealthCheckResponse_SERVING, resp.Status)
}

func connect(t *testing.T, l net.Listener) net.Conn {
	t.Helper()
	c, err := net.Dial("tcp", l.Addr().String())
	require.NoError(t, err)
	t.Cleanup(func() { _ = c.Close() })
	require.NoError(t, c.SetDeadline(time.Now().Add(5*time.Second)))
	return c
}

func TestOnePortServesGRPCAndHTTP(t *testing.T) {
	_, l := serving(t)
	checkHealth(t, l)
	client := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	resp, err := client.Post("http://"+l.Addr().String(), "text/plain", strings.NewReader("world"))
	require.NoError(t, err)
	body, err := io.ReadAll(resp.Body)
	require.NoError(t, err)
	require.NoError(t, resp.Body.Close())
	require.Equal(t, "hello world", string(body))
}

// A client certificate can identify a user, so the HTTP handler must see it, both on a port that is shared
// with gRPC and on one that serves only HTTP.
func TestAHandlerKnowsTheCertificate(t *testing.T) {
	ca := testcert.NewCA(t, "clients")
	cert, key := ca.Issue(t, testcert.Name{CN: "joe"})
	info := transport.TLSInfo{CertFile: cert, KeyFile: key, TrustedCAFile: ca.File, ClientCertAuth: true}
	config, err := info.ClientConfig()
	require.NoError(t, err)
	client := &http.Client{Transport: &http.Transport{DisableKeepAlives: true, TLSClientConfig: config}}
	handler := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.WriteString(w, r.TLS.VerifiedChains[0][0].Subject.CommonName)
	})
	s := New(slog.New(slog.DiscardHandler), grpc.NewServer(), handler)
	defer s.Stop()
	for _, serve := range []func(net.Listener){s.ServeClients, s.ServeWeb} {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		require.NoError(t, err)
		secured, err := transport.TLSListener(nil, l, info)
		require.NoError(t, err)
		serve(secured)
		resp, err := client.Get("https://" + l.Addr().String())
		require.NoError(t, err)
		body, err := io.ReadAll(resp.Body)
		require.NoError(t, err)
		require.NoError(t, resp.Body.Close())
		require.Equal(t, "joe", string(body))
	}
}

// A single port serves gRPC and HTTP to clients with and without TLS.
func TestOnePortWithTLSAndWithout(t *testing.T) {
	ca := testcert.NewCA(t, "clients")
	cert, key := ca.Issue(t, testcert.Name{CN: "server"})
	g := grpc.NewServer()
	healthpb.RegisterHealthServer(g, health.NewServer())
	s := New(slog.New(slog.DiscardHandler), g, http.HandlerFunc(hello))
	defer s.Stop()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	require.NoError(t, s.ServeMixed(l, transport.TLSInfo{CertFile: cert, KeyFile: key}))
	checkHealth(t, l)
	config, err := transport.TLSInfo{TrustedCAFile: ca.File}.ClientConfig()
	require.NoError(t, err)
	client := &http.Client{Transport: &http.Transport{DisableKeepAlives: true, TLSClientConfig: config}}
	for _, scheme := range []string{"http://", "https://"} {
		resp, err := client.Get(scheme + l.Addr().String())
		require.NoError(t, err)
		require.NoError(t, resp.Body.Close())
		require.Equal(t, 200, resp.StatusCode)
	}
}

// The server reads the first bytes of a connection to choose between gRPC and HTTP, and must then pass those bytes
// on to the handler. This HTTP request arrives one byte at a time, and begins with "PRI", like the HTTP/2 preface.
func TestSlowBytesAreNotLost(t *testing.T) {
	_, l := serving(t)
	c := connect(t, l)
	for _, b := range []byte("PRIM / HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\nConnection: close\r\n\r\nhi") {
		_, err := c.Write([]byte{b})
		require.NoError(t, err)
	}
	response, err := io.ReadAll(c)
	require.NoError(t, err)
	require.Contains(t, string(response), "hello hi")
}

// Twenty connections send nothing, and one sends only half of the HTTP/2 preface. They must delay neither other
// connections nor the shutdown, which must close them.
func TestSilentConnectionsDelayNothing(t *testing.T) {
	s, l := serving(t)
	var silent []net.Conn
	for range 20 {
		silent = append(silent, connect(t, l))
	}
	half := connect(t, l)
	_, err := io.WriteString(half, "PRI * HTTP/2.0\r\n")
	require.NoError(t, err)
	checkHealth(t, l)

	start := time.Now()
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	s.StopClients(ctx)
	s.Stop()
	require.Less(t, time.Since(start), sniffTimeout/2)
	for _, c := range append(silent, half) {
		_, err := c.Read(make([]byte, 1))
		require.Error(t, err, "the shutdown must close every connection")
		require.NotErrorIs(t, err, os.ErrDeadlineExceeded, "the shutdown must close every connection")
	}
}

// flaky is a listener whose first accepts fail, as when file descriptors run out.
type flaky struct {
	net.Listener
	failures int
}

func (f *flaky) Accept() (net.Conn, error) {
	if f.failures > 0 {
		f.failures--
		return nil, errors.New("accept: too many open files")
	}
	return f.Listener.Accept()
}

// The first three calls to Accept fail with "too many open files". The server must keep trying, and then serve the
// client.
func TestAcceptingContinuesAfterFailures(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	g := grpc.NewServer()
	healthpb.RegisterHealthServer(g, health.NewServer())
	s := New(slog.New(slog.DiscardHandler), g, http.HandlerFunc(hello))
	s.ServeClients(&flaky{l, 3})
	defer s.Stop()
	checkHealth(t, l)
}

// If another goroutine closes the listener, the server reports it.
func TestALostListenerIsReported(t *testing.T) {
	s, l := serving(t)
	require.NoError(t, l.Close())
	select {
	case err := <-s.Err():
		require.ErrorContains(t, err, l.Addr().String())
	case <-time.After(5 * time.Second):
		require.Fail(t, "the lost listener was not reported")
	}
}

// A server that has been stopped closes any listener that it is given later.
func TestNothingIsServedAfterStop(t *testing.T) {
	s, _ := serving(t)
	s.Stop()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	s.ServeClients(l)
	_, err = l.Accept()
	require.ErrorIs(t, err, net.ErrClosed)
	require.Empty(t, s.Err(), "stopping is not a failure")
}

// Listen accepts TCP addresses and Unix sockets. It refuses an unknown scheme, and an address or socket that is
// already in use.
func TestListen(t *testing.T) {
	parse := func(s string) url.URL {
		u, err := url.Parse(s)
		require.NoError(t, err)
		return *u
	}
	l, err := Listen(parse("http://127.0.0.1:0"))
	require.NoError(t, err)
	defer l.Close()
	_, err = Listen(parse("http://" + l.Addr().String()))
	require.ErrorContains(t, err, "cannot listen on http://"+l.Addr().String())
	require.ErrorContains(t, err, "stop the process that uses it")

	_, err = Listen(parse("ftp://127.0.0.1:0"))
	require.ErrorContains(t, err, `scheme "ftp" is not supported`)
}

func TestListenOnAUnixSocket(t *testing.T) {
	socket, err := url.Parse("unix://" + testenv.SocketPath(t))
	require.NoError(t, err)
	l, err := Listen(*socket)
	require.NoError(t, err)
	defer l.Close()
	_, err = Listen(*socket)
	require.ErrorContains(t, err, "in use")
}
