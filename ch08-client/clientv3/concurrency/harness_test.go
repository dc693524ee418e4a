package concurrency_test

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"
	"google.golang.org/grpc"

	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/clientv3/concurrency"
	"insideetcd/ch08-client/v3rpc/v3rpctest"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// server is a cluster with a single member, so a write is committed without waiting for other members.
type server struct {
	t        *testing.T
	address  string
	requests atomic.Int64 // the number of unary calls from all clients
	network  atomic.Pointer[network]
}

// A network lets a test intercept each request. Calling send delivers the request, so a network can drop
// it, delay it or deliver it twice.
type network func(ctx context.Context, request any, send func(context.Context) error) error

func newServer(t *testing.T) *server {
	t.Helper()
	return &server{t: t, address: v3rpctest.Start(t)}
}

func (s *server) client() *clientv3.Client {
	s.t.Helper()
	count := func(
		ctx context.Context, method string, req, reply any,
		cc *grpc.ClientConn, invoke grpc.UnaryInvoker, opts ...grpc.CallOption,
	) error {
		s.requests.Add(1)
		send := func(ctx context.Context) error { return invoke(ctx, method, req, reply, cc, opts...) }
		if n := s.network.Load(); n != nil {
			return (*n)(ctx, req, send)
		}
		return send(ctx)
	}
	c, err := clientv3.New(clientv3.Config{
		Endpoints:   []string{s.address},
		DialOptions: []grpc.DialOption{grpc.WithChainUnaryInterceptor(count)},
	})
	require.NoError(s.t, err)
	s.t.Cleanup(func() { _ = c.Close() })
	return c
}

func (s *server) session(opts ...concurrency.SessionOption) *concurrency.Session {
	s.t.Helper()
	session, err := concurrency.NewSession(s.client(), opts...)
	require.NoError(s.t, err)
	return session
}

// soon returns a context that expires after 30 seconds, so that a test cannot hang.
func soon(t *testing.T) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	t.Cleanup(cancel)
	return ctx
}

// later runs a blocking call in a goroutine, and returns a channel that receives its error.
func later(call func() error) <-chan error {
	done := make(chan error, 1)
	go func() { done <- call() }()
	return done
}

// requireWaiting waits until the queue of the named lock or election has n keys, including the owner's.
func requireWaiting(t *testing.T, c *clientv3.Client, name string, n int) {
	t.Helper()
	ctx := soon(t)
	for {
		keys, rev := line(t, c, name)
		if len(keys) == n {
			return
		}
		w, open := <-c.Watch(ctx, name+"/", clientv3.WithPrefix(), clientv3.WithRev(rev+1))
		require.True(t, open && w.Err() == nil, "got %d keys in the queue, want %d; a leftover key violates P3", len(keys), n)
	}
}

// line returns the keys in the queue of the named lock or election, and the revision at which it read them.
func line(t *testing.T, c *clientv3.Client, name string) (keys []string, rev int64) {
	t.Helper()
	r, err := c.Get(soon(t), name+"/", clientv3.WithPrefix())
	require.NoError(t, err)
	for _, kv := range r.Kvs {
		keys = append(keys, string(kv.Key))
	}
	return keys, r.Header.Revision
}
