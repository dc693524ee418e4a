package clientv3

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"
)

// unresolvable is an endpoint whose host name is malformed. Its lookup therefore fails without a DNS query, which
// could outlast the test.
const unresolvable = "member..invalid:2379"

// For each kind of unusable endpoint, the error tells the caller which step of connecting failed, and why.
func TestAnUnansweredCallReportsTheFailedStep(t *testing.T) {
	ca, other := newAuthority(t), newAuthority(t)
	good := &tls.Config{Certificates: []tls.Certificate{ca.certificate("127.0.0.1")}}
	member := func(cfg *tls.Config) string {
		l, port := listenTCP(t)
		serveTLS(t, l, cfg)
		return "127.0.0.1:" + port
	}
	silent, port := listenTCP(t) // The kernel accepts connections, as it does for a paused process.
	t.Cleanup(func() { _ = silent.Close() })
	web := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(web.Close)
	secureWeb := httptest.NewUnstartedServer(http.NotFoundHandler())
	secureWeb.TLS = good
	secureWeb.StartTLS()
	t.Cleanup(secureWeb.Close)
	withoutALPN := httptest.NewUnstartedServer(http.NotFoundHandler())
	withoutALPN.TLS = &tls.Config{Certificates: good.Certificates, NextProtos: []string{}}
	withoutALPN.StartTLS()
	t.Cleanup(withoutALPN.Close)
	closing, closingPort := listenTCP(t)
	t.Cleanup(func() { _ = closing.Close() })
	go hangUp(closing)
	trusting := &tls.Config{RootCAs: ca.pool}
	failToLoad := func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
		return nil, errors.New("private key does not match public key")
	}

	for _, c := range []struct {
		name, endpoint string
		tls            *tls.Config
		step           Step
		says           string
	}{
		{"nothing listens", unusedAddress(t), nil, StepConnect, "refused"},
		{"an unknown name", unresolvable, nil, StepResolve, "no such host"},
		{"a paused process", "127.0.0.1:" + port, nil, StepHTTP2, ErrSilent.Error()},
		{"a paused process, TLS", "https://127.0.0.1:" + port, trusting, StepTLS, ErrSilent.Error()},
		{"a web server", web.URL, nil, StepHTTP2, ErrNotHTTP2.Error()},
		{"a web server with TLS", secureWeb.URL, trusting, StepHTTP2, ErrNotHTTP2.Error()},
		{"a web server with TLS but no ALPN", withoutALPN.URL, trusting, StepHTTP2, ErrNotHTTP2.Error()},
		{"https for http", "https://" + strings.TrimPrefix(web.URL, "http://"), trusting, StepTLS, ErrNoTLS.Error()},
		{"https for http, as etcd 3.4 refuses it",
			"https://127.0.0.1:" + closingPort, trusting, StepTLS, closedOr(ErrNoTLS).Error()},
		{"a proxy without a server", "127.0.0.1:" + closingPort, nil, StepHTTP2, "either a proxy has no server"},
		{"http for https", "http://" + member(good), nil, StepHTTP2, ErrWantsTLS.Error()},
		{"a certificate of another authority", "https://" + member(&tls.Config{Certificates: []tls.Certificate{other.certificate("127.0.0.1")}}), trusting,
			StepTLS, `(the server's certificate is for "CN=test", issued by "CN=test")`},
		{"a certificate of another host", "https://" + member(&tls.Config{Certificates: []tls.Certificate{ca.certificate("10.0.0.1")}}), trusting,
			StepTLS, "valid for 10.0.0.1"},
		{"an expired certificate", "https://" + member(&tls.Config{Certificates: []tls.Certificate{ca.certificateUntil(time.Now().Add(-time.Minute), "127.0.0.1")}}), trusting,
			StepTLS, "expired"},
		{"no client certificate",
			"https://" + member(&tls.Config{Certificates: good.Certificates, ClientAuth: tls.RequireAnyClientCert}),
			trusting,
			StepTLS, ErrRefused.Error()},
		{"no client certificate, TLS 1.2", "https://" + member(&tls.Config{
			Certificates: good.Certificates, ClientAuth: tls.RequireAnyClientCert, MaxVersion: tls.VersionTLS12,
		}), trusting, StepTLS, ErrRefused.Error()},
		{"the server's key and certificate do not match",
			"https://" + member(&tls.Config{GetCertificate: failToLoad}), trusting,
			StepTLS, ErrServerCertificate.Error()},
		{"the server has no certificate",
			"https://" + member(&tls.Config{}), trusting, StepTLS, ErrServerCertificate.Error()},
		{"no common version of TLS",
			"https://" + member(&tls.Config{Certificates: good.Certificates, MaxVersion: tls.VersionTLS12}),
			&tls.Config{MinVersion: tls.VersionTLS13},
			StepTLS, "protocol version"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			client := open(t, Config{Endpoints: []string{c.endpoint}, TLS: c.tls, ExplainErrors: true})
			awaitStep(t, client, c.endpoint, c.step, c.says)
			ctx, cancel := context.WithTimeout(context.Background(), 50*time.Millisecond)
			defer cancel()
			_, err := client.Put(ctx, "k", "v")
			require.ErrorIs(t, err, context.DeadlineExceeded)
			require.True(t, strings.HasPrefix(err.Error(), "context deadline exceeded: "), err.Error())
			var unanswered *UnansweredError
			require.ErrorAs(t, err, &unanswered)
			require.Len(t, unanswered.Endpoints, 1)
			require.Equal(t, c.endpoint, unanswered.Endpoints[0].Endpoint)
			require.Equal(t, c.step, unanswered.Endpoints[0].Step, err.Error())
			require.ErrorContains(t, unanswered.Endpoints[0], c.says)
			require.False(t, unanswered.MayHaveTakenEffect, "there was no connection")
		})
	}
}

// If the client used the proxy, it would fail to connect to the proxy's unused address. It must instead try to
// resolve the member's name itself, and fail at that step.
func TestAProxyInTheEnvironmentIsIgnored(t *testing.T) {
	t.Setenv("HTTPS_PROXY", unusedAddress(t))
	client := open(t, Config{Endpoints: []string{unresolvable}})
	awaitStep(t, client, unresolvable, StepResolve, "no such host")
}

// awaitStep waits until the client's attempt to connect has reached step. After that, a call can use a
// short timeout even on a busy machine.
func awaitStep(t *testing.T, client *Client, endpoint string, step Step, says string) {
	client.ActiveConnection().Connect()
	require.EventuallyWithT(t, func(t *assert.CollectT) {
		reached := client.attempts.describe([]string{endpoint})
		require.Len(t, reached, 1)
		require.Equal(t, step, reached[0].Step)
		require.ErrorContains(t, reached[0], says)
	}, time.Minute, time.Millisecond)
}

// A member that received the request and stopped answering may have executed the write.
func TestAWriteThatWasSentMayTakeEffect(t *testing.T) {
	k := &unreliableKV{silent: true}
	client := open(t, Config{Endpoints: []string{unusedAddress(t), serve(t, k)}, ExplainErrors: true})
	awaitStep(t, client, client.Endpoints()[0], StepConnect, "refused")
	awaitStep(t, client, client.Endpoints()[1], StepCall, "")
	ctx, cancel := context.WithTimeout(context.Background(), 500*time.Millisecond)
	defer cancel()
	_, err := client.Put(ctx, "k", "v")
	var unanswered *UnansweredError
	require.ErrorAs(t, err, &unanswered)
	require.True(t, unanswered.MayHaveTakenEffect)
	require.EqualValues(t, 1, k.calls.Load())
	require.Equal(t, StepConnect, unanswered.Endpoints[0].Step)
	require.Equal(t, StepCall, unanswered.Endpoints[1].Step)
	require.Equal(t, ErrSilent, unanswered.Endpoints[1].Err)
}

func TestOnlyTheMemberThatWasAskedIsBlamed(t *testing.T) {
	members := []*unreliableKV{{silent: true}, {silent: true}}
	client := open(t, Config{Endpoints: []string{serve(t, members[0]), serve(t, members[1])}, ExplainErrors: true})
	for _, endpoint := range client.Endpoints() {
		awaitStep(t, client, endpoint, StepCall, "")
	}

	ctx, cancel := context.WithTimeout(context.Background(), 500*time.Millisecond)
	defer cancel()
	_, err := client.Put(ctx, "k", "v")
	var unanswered *UnansweredError
	require.ErrorAs(t, err, &unanswered)
	require.Len(t, unanswered.Endpoints, 1)
	blamed := slices.Index(client.Endpoints(), unanswered.Endpoints[0].Endpoint)
	require.Zero(t, members[1-blamed].calls.Load())
}

// With the caller's own credentials, the client does not see that a connection has been established. It must not
// conclude that the request was never sent, whether the call timed out or its connection broke.
func TestAWriteMayTakeEffectWithTheCallersCredentials(t *testing.T) {
	put := func(failure error) error {
		k := &unreliableKV{err: failure}
		k.failures.Store(1)
		client := open(t, Config{
			Endpoints:     []string{serve(t, k)},
			DialOptions:   []grpc.DialOption{grpc.WithTransportCredentials(insecure.NewCredentials())},
			ExplainErrors: true,
		})
		_, err := client.Put(soon(t), "k", "v")
		require.EqualValues(t, 1, k.calls.Load())
		return err
	}

	var unanswered *UnansweredError
	require.ErrorAs(t, put(context.DeadlineExceeded), &unanswered)
	assert.True(t, unanswered.MayHaveTakenEffect)

	broken := status.Error(codes.Unavailable, "error reading from server: EOF")
	assert.EqualError(t, put(broken), broken.Error())
}

// Once a client has been connected, only gRPC's error message shows that a write was never sent. This test
// provokes each of those messages, so that it fails if a new version of gRPC rewords one.
func TestGRPCSaysThatAWriteWasNeverSent(t *testing.T) {
	silent, silentPort := listenTCP(t)
	t.Cleanup(func() { _ = silent.Close() })
	closing, closingPort := listenTCP(t)
	t.Cleanup(func() { _ = closing.Close() })
	go hangUp(closing)

	only := func(endpoint string, disableRetry bool) Config {
		return Config{Endpoints: []string{endpoint}, DisableRetry: disableRetry, ExplainErrors: true}
	}
	configs := map[string]Config{
		"latest balancer error: ":                       only(unusedAddress(t), false),
		"while waiting for connections to become ready": only("127.0.0.1:"+silentPort, false),
		"transport: Error while dialing":                only(unusedAddress(t), true),
		"transport: authentication handshake failed":    only("https://127.0.0.1:"+closingPort, true),
		"error reading server preface":                  only("127.0.0.1:"+closingPort, true),
	}
	require.ElementsMatch(t, neverSentTexts, slices.Collect(maps.Keys(configs)))

	for text, cfg := range configs {
		var fromGRPC error
		record := func(
			ctx context.Context, method string, req, reply any,
			conn *grpc.ClientConn, invoke grpc.UnaryInvoker, options ...grpc.CallOption,
		) error {
			fromGRPC = invoke(ctx, method, req, reply, conn, options...)
			return fromGRPC
		}
		cfg.DialOptions = []grpc.DialOption{grpc.WithChainUnaryInterceptor(record)}
		client := open(t, cfg)
		client.attempts.begin("an earlier endpoint", StepCall)

		// On a busy machine, the first calls may time out before the attempt to connect has failed.
		require.EventuallyWithT(t, func(t *assert.CollectT) {
			ctx, cancel := context.WithTimeout(context.Background(), 50*time.Millisecond)
			defer cancel()
			_, err := client.Put(ctx, "k", "v")
			require.ErrorContains(t, fromGRPC, text)

			var unanswered *UnansweredError
			require.ErrorAs(t, err, &unanswered)
			require.False(t, unanswered.MayHaveTakenEffect)
		}, 15*time.Second, time.Millisecond, text)
	}
}

// If the connection breaks after the member has received a write, gRPC's message must not be mistaken for one of
// those above.
func TestGRPCDoesNotSayThatAnInterruptedWriteWasNeverSent(t *testing.T) {
	k := &unreliableKV{silent: true}
	link := newProxy(t, serve(t, k))
	client := open(t, Config{Endpoints: []string{link.address()}, ExplainErrors: true})
	failed := make(chan error, 1)
	go func() {
		_, err := client.Put(soon(t), "k", "v")
		failed <- err
	}()
	require.Eventually(t, func() bool { return k.calls.Load() == 1 }, time.Minute, time.Millisecond)

	link.cut()
	err := <-failed
	require.Error(t, err)
	require.NotErrorAs(t, err, new(*UnansweredError))
	require.False(t, neverSent(err.Error()), err)
}

// hangUp closes every connection as soon as data arrives.
func hangUp(l net.Listener) {
	for {
		conn, err := l.Accept()
		if err != nil {
			return
		}
		_, _ = conn.Read(make([]byte, 4096))
		_ = conn.Close()
	}
}

// gRPC reconnects soon after a failure. A call that times out during the new attempt reports the earlier failure,
// unless the new attempt has already made more progress. The steps are, in order, StepResolve, StepConnect, StepTLS
// and StepHTTP2.
func TestAFailureIsReportedUntilAnAttemptGetsFurther(t *testing.T) {
	r := newAttempts()
	says := func() string { return r.describe([]string{"m1", "never tried"})[0].Error() }
	r.begin("m1", StepConnect)
	require.Equal(t, "m1: TCP: no answer in time", says())
	r.failed("m1", StepTLS, StepTLS, ErrNoTLS) // The first step was in progress, and the second is to blame.
	for _, again := range []Step{StepResolve, StepConnect, StepTLS} {
		r.begin("m1", again)
		require.ErrorContains(t, ErrNoTLS, strings.TrimPrefix(says(), "m1: TLS: "))
	}
	r.begin("m1", StepHTTP2)
	require.Equal(t, "m1: HTTP/2: no answer in time", says())
	r.failed("m1", StepHTTP2, StepTLS, ErrRefused) // The client's certificate is refused after the handshake.
	r.begin("m1", StepHTTP2)
	require.Contains(t, says(), "m1: TLS: ")
	r.failed("m1", StepHTTP2, StepHTTP2, ErrSilent)
	require.Contains(t, says(), "m1: TLS: ", "a timeout does not replace the reason")
}

// The client infers what went wrong from its first read, because a server may close the connection without an
// explanation. Each row has the bytes or the error that the read returned, whether the connection uses TLS, and
// the expected step and reason.
func TestFirstBytesRevealWhyAConnectionFailed(t *testing.T) {
	broken := &net.OpError{Op: "write", Err: syscall.EPIPE}
	for _, c := range []struct {
		name   string
		said   string
		err    error
		secure bool
		step   Step
		reason error
	}{
		// An HTTP/2 server begins with a SETTINGS frame, so this connection works.
		{"settings", "\x00\x00\x06\x04", nil, false, StepCall, nil},
		{"HTTP/1", "HTTP/1.1 400 Bad Request", nil, false, StepHTTP2, ErrNotHTTP2},
		{"a TLS alert", "\x15\x03\x01", nil, false, StepTLS, ErrWantsTLS},
		// A server that hangs up on plain text probably expects TLS.
		{"it closes the connection", "", io.EOF, false, StepHTTP2, ErrWantsTLS},
		{"it closes the connection after the handshake", "", broken, true, StepTLS, ErrRefused},
		{"gRPC gives up", "", net.ErrClosed, true, StepHTTP2, ErrSilent},
	} {
		step, reason := checkFirstBytes([]byte(c.said), c.err, c.secure)
		require.Equal(t, c.step, step, c.name)
		require.ErrorIs(t, reason, c.reason, c.name)
	}
}

// Each system has its own error for a connection that was reset, so the test makes a real one.
func TestAResetDuringTheHandshakeMeansNoTLS(t *testing.T) {
	l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	require.NoError(t, err)
	defer l.Close()
	client, err := net.Dial("tcp", l.Addr().String())
	require.NoError(t, err)
	defer client.Close()

	server, err := l.AcceptTCP()
	require.NoError(t, err)
	require.NoError(t, server.SetLinger(0)) // makes Close reset the connection

	// Let the read begin first, because Wine reports an earlier reset as the end of the stream.
	time.AfterFunc(50*time.Millisecond, func() { _ = server.Close() })
	_, err = client.Read(make([]byte, 1))
	_, reason := explainHandshake(err)
	require.ErrorIs(t, reason, ErrNoTLS)
}
