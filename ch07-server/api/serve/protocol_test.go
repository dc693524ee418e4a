package serve

import (
	"bytes"
	"context"
	"crypto/tls"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/net/http2"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"

	"insideetcd/ch01-intro/support/testenv/testcert"
	"insideetcd/ch04-rafthttp/transport"
)

// tlsPort returns a listener that requires client certificates, and the TLS configuration of a client named joe.
func tlsPort(t *testing.T) (net.Listener, *tls.Config) {
	ca := testcert.NewCA(t, "ca")
	cert, key := ca.Issue(t, testcert.Name{CN: "joe"})
	info := transport.TLSInfo{CertFile: cert, KeyFile: key, TrustedCAFile: ca.File}
	config, err := info.ClientConfig()
	require.NoError(t, err)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	secured, err := transport.TLSListener(nil, l, info)
	require.NoError(t, err)
	t.Cleanup(func() { _ = secured.Close() })
	return secured, config
}

// reportRoute returns a Server whose gRPC calls all fail, with an error that names the client and the
// transport (grpc-go or net/http) that served the call.
func reportRoute(t *testing.T) *Server {
	handler := func(_ any, call grpc.ServerStream) error {
		p, _ := peer.FromContext(call.Context())
		name, route := p.AuthInfo.(credentials.TLSInfo).State.VerifiedChains[0][0].Subject.CommonName, "grpc-go"
		if call.Context().Value(http.ServerContextKey) != nil {
			route = "net/http"
		}
		if len(metadata.ValueFromIncomingContext(call.Context(), "wait")) > 0 {
			_ = call.SendHeader(nil)
			<-call.Context().Done()
		}
		return status.Errorf(codes.Unknown, "%s through %s", name, route)
	}
	g := grpc.NewServer(grpc.Creds(Credentials()), grpc.UnknownServiceHandler(handler))
	s := New(slog.New(slog.DiscardHandler), g, http.HandlerFunc(hello))
	t.Cleanup(s.Stop)
	return s
}

// likeAProxy opens a single HTTP/2 connection, as a proxy would.
//
//nolint:staticcheck // the test sends both kinds of requests on one connection that it has dialed
func likeAProxy(t *testing.T, l net.Listener, config *tls.Config, alpn ...string) *http2.ClientConn {
	config = config.Clone()
	config.NextProtos = alpn
	c, err := tls.Dial("tcp", l.Addr().String(), config)
	require.NoError(t, err)
	require.Equal(t, "h2", c.ConnectionState().NegotiatedProtocol, "one connection serves gRPC and HTTP")
	//nolint:staticcheck // the test sends both kinds of requests on one connection that it has dialed
	conn, err := new(http2.Transport).NewClientConn(c)
	require.NoError(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	return conn
}

// post returns the body of a response, followed by its gRPC message.
//
//nolint:staticcheck // the test sends both kinds of requests on one connection that it has dialed
func post(t *testing.T, conn *http2.ClientConn, contentType string) string {
	r, _ := http.NewRequestWithContext(t.Context(), "POST", "https://x/a/b", strings.NewReader(""))
	r.Header.Set("Content-Type", contentType)
	response, err := conn.RoundTrip(r)
	require.NoError(t, err)
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	require.NoError(t, err)
	return string(body) + response.Trailer.Get("Grpc-Message")
}

// A gRPC request and an HTTP request on the same connection must each reach the right handler. The gRPC handler
// reports the name in the client's certificate (joe) and the transport that served the call. The HTTP handler
// responds with "hello " and the request body, which is empty.
func TestAProxyMixesGRPCAndHTTPOnOneConnection(t *testing.T) {
	l, config := tlsPort(t)
	reportRoute(t).ServeClients(l)
	for _, alpn := range [][]string{{"h2"}, {"h2", "http/1.1"}} {
		conn := likeAProxy(t, l, config, alpn...)
		for range 2 {
			require.Equal(t, "joe through net/http", post(t, conn, "application/grpc"),
				"one connection serves gRPC and HTTP")
			require.Equal(t, "hello ", post(t, conn, "application/json"), "one connection serves gRPC and HTTP")
		}
	}
}

// On a port that serves only HTTP, even a request with the content type of gRPC goes to the HTTP handler. That
// handler responds with "hello " and the request body, which is empty.
func TestAPortForHTTPServesNoGRPC(t *testing.T) {
	l, config := tlsPort(t)
	reportRoute(t).ServeWeb(l)
	require.Equal(t, "hello ", post(t, likeAProxy(t, l, config, "h2"), "application/grpc"))
}

// A grpc-go client must be served by grpc-go's own transport, and not by the slower net/http. The server
// recognizes the client by its HTTP/2 settings, so the test tries the default window size (0) and a custom one.
func TestAGRPCClientOverTLSGetsTheGRPCTransport(t *testing.T) {
	l, config := tlsPort(t)
	reportRoute(t).ServeClients(l)
	for _, window := range []int32{0, 1 << 20} {
		conn, err := grpc.NewClient("passthrough:///"+l.Addr().String(),
			grpc.WithTransportCredentials(credentials.NewTLS(config)), grpc.WithInitialWindowSize(window))
		require.NoError(t, err)
		defer conn.Close()
		stream, err := conn.NewStream(t.Context(), &grpc.StreamDesc{}, "/a/b")
		require.NoError(t, err)

		// The handler fails every call with an error that names the client's certificate and the transport.
		require.ErrorContains(t, stream.RecvMsg(nil), "joe through grpc-go")
	}
}

// A proxy keeps more watches open on one connection than net/http allows by default. The server must accept
// them all, and they must not prevent it from stopping.
func TestAProxyCanOpenManyStreams(t *testing.T) {
	l, config := tlsPort(t)
	s := reportRoute(t)
	s.SetMaxStreams(300)
	s.ServeClients(l)
	conn := likeAProxy(t, l, config, "h2")
	for i := range 300 {
		r, _ := http.NewRequestWithContext(t.Context(), "POST", "https://x/a/b", nil)

		// The Wait header makes the handler keep the stream open, like a watch.
		r.Header = http.Header{"Content-Type": {"application/grpc"}, "Wait": {"1"}}
		_, err := conn.RoundTrip(r)
		require.NoError(t, err, "stream %d", i)
	}
	require.False(t, conn.CanTakeNewRequest()) // All 300 streams that the server allows are open.

	// With a context that is already canceled, StopClients must return although the streams are open.
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	s.StopClients(ended)
}

// The server concludes that a TLS client sends only gRPC if the client does not offer http/1.1 in its handshake
// (ALPN), and its HTTP/2 settings look like those of a gRPC library. Such a library either sets nothing but the
// window and header sizes, or sets the number of streams to 0.
func TestWhichClientsSendOnlyGRPC(t *testing.T) {
	l, config := tlsPort(t)
	type settings = []http2.Setting
	const table, push, streams, window, frame, headers = 1, 2, 3, 4, 5, 6
	set := func(id http2.SettingID, value uint32) http2.Setting { return http2.Setting{ID: id, Val: value} }
	for _, c := range []struct {
		name, alpn string
		settings   settings
		want       bool
	}{
		{"grpc-go", "h2", nil, true},
		{"grpc-java", "h2", settings{set(push, 0), set(streams, 0), set(window, 1<<20), set(headers, 8192)}, true},
		{"gRPC for Python", "grpc-exp h2", settings{
			set(push, 0), set(streams, 0), set(window, 4194303), set(frame, 4194303),
			set(headers, 8192), set(0xfe03, 1),
		}, true},
		{"curl", "h2", settings{set(streams, 100), set(window, 32<<20), set(push, 0)}, false},
		{"a proxy without a table for headers", "h2", settings{set(table, 0), set(push, 0)}, false},
		{"an HTTP library with the settings of grpc-go", "h2 http/1.1", nil, false},
	} {
		sent := bytes.NewBufferString(http2.ClientPreface)
		require.NoError(t, http2.NewFramer(sent, nil).WriteSettings(c.settings...))
		config.NextProtos = strings.Fields(c.alpn)
		client, err := tls.Dial("tcp", l.Addr().String(), config)
		require.NoError(t, err)
		defer client.Close()
		accepted, err := l.Accept()
		require.NoError(t, err)
		defer accepted.Close()
		for _, b := range sent.Bytes() { // send one byte at a time
			_, err = client.Write([]byte{b})
			require.NoError(t, err)
		}
		_, speaks, err := sniff(accepted, onlyGRPC)
		require.NoError(t, err, c.name)
		require.Equal(t, c.want, speaks, c.name)
	}
}
