package gateway_test

import (
	"bytes"
	"context"
	"crypto/tls"
	"log/slog"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/support/testenv/testcert"
	"insideetcd/ch04-rafthttp/transport"
	"insideetcd/ch08-client/v3rpc/stub"
)

// serveProxies adds a TLS port. It returns client settings that offer both HTTP versions, as a proxy
// does, so that the connection is served by net/http.
func (m *limited) serveProxies() *tls.Config {
	cert, key := testcert.NewCA(m.t, "ca").Issue(m.t, testcert.Name{CN: "m1"})
	l, err := transport.TLSListener(slog.New(slog.DiscardHandler), m.limiter.Listener(m.listen("tls:443")),
		transport.TLSInfo{CertFile: cert, KeyFile: key})
	require.NoError(m.t, err)
	m.front.SetMaxStreams(1000)
	m.front.ServeClients(l)
	return &tls.Config{InsecureSkipVerify: true, NextProtos: []string{"h2", "http/1.1"}}
}

// dialAsProxy returns a gRPC connection that net/http serves.
func (m *limited) dialAsProxy() *grpc.ClientConn {
	conn, err := grpc.NewClient("passthrough:///tls:443",
		grpc.WithTransportCredentials(credentials.NewTLS(m.serveProxies())),
		grpc.WithContextDialer(func(ctx context.Context, addr string) (net.Conn, error) {
			return m.host.DialContext(ctx, "mem", addr)
		}))
	require.NoError(m.t, err)
	return conn
}

// A watch that comes through a proxy must outlast the HTTP timeouts, and its connection must not be closed to make
// room for another client. A proxy is a special case because it offers both HTTP/1.1 and HTTP/2, and such a
// connection is served by net/http instead of by gRPC. The final loop shows that the connection still works.
func TestAProxysWatchKeepsItsConnection(t *testing.T) {
	withLimits(t, 1, func(m *limited) {
		conn := m.dialAsProxy()
		defer conn.Close()
		ctx, kv := m.t.Context(), stub.NewKVClient(conn)
		watch, err := stub.NewWatchClient(conn).Watch(ctx)
		require.NoError(m.t, err)
		require.NoError(m.t, watch.Send(watchOf([]byte("a"), 0)))
		_, err = watch.Recv()
		require.NoError(m.t, err)
		time.Sleep(3 * time.Minute) // longer than every time limit of HTTP
		m.requireNoRoom()
		for range 10 {
			_, err = kv.Put(ctx, &pb.PutRequest{Key: []byte("a"), Value: make([]byte, valueBytes)})
			require.NoError(m.t, err)
			_, err = kv.Range(ctx, &pb.RangeRequest{Key: []byte("a")})
			require.NoError(m.t, err)
			_, err = watch.Recv()
			require.NoError(m.t, err)
		}
	})
}

// Eight watch streams send requests and read no responses, until the server stops reading from them too. Each then
// holds 1 MiB of the connection's flow control window. A put on the same connection must still get through, so this
// test also fails if net/http starts to enforce the maximum of 4 MiB that it documents for that window.
func TestUnreadStreamsOfAProxyBlockNoOtherCall(t *testing.T) {
	withLimits(t, 1, func(m *limited) {
		conn := m.dialAsProxy()
		defer conn.Close()
		ctx, cancel := context.WithTimeout(m.t.Context(), time.Minute)
		defer cancel()

		// The server refuses a range that ends before it begins, so the requests leave no watchers behind.
		request := watchOf(bytes.Repeat([]byte("b"), 100), 0)
		request.GetCreateRequest().RangeEnd = []byte("a")
		for range 8 {
			watch, err := stub.NewWatchClient(conn).Watch(ctx)
			require.NoError(m.t, err)
			go func() {
				for range 30_000 {
					_ = watch.Send(request) // fails once the test has ended
				}
			}()
		}
		synctest.Wait()

		_, err := stub.NewKVClient(conn).Put(ctx, &pb.PutRequest{Key: []byte("a")})
		require.NoError(m.t, err)
	})
}
