// Package v3rpctest runs one member of package servertest in this process, and adds gRPC and HTTP on a
// loopback port. So scenes, examples and the tests of clients need no other program:
//
//	client := v3rpctest.Client(t, v3rpctest.Start(t))
//	client.Put(ctx, "a", "1")
package v3rpctest

import (
	"context"
	"net"
	"net/http"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/hop"
	"insideetcd/ch07-server/api/etcdhttp"
	"insideetcd/ch07-server/api/serve"
	"insideetcd/ch07-server/api/v2http"
	"insideetcd/ch07-server/etcdserver"
	"insideetcd/ch07-server/etcdserver/servertest"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/v3rpc"
)

// Start starts a member with an empty store, and returns its endpoint when it is ready. The member
// stops with the test.
func Start(t testing.TB) (endpoint string) { return StartTraced(t, nil) }

// StartTraced is Start for a member that calls hook at each step of a request.
func StartTraced(t testing.TB, hook hop.Hook) (endpoint string) {
	t.Helper()
	_, endpoint, stop, err := start(t.TempDir(), hook)
	require.NoError(t, err)
	t.Cleanup(stop)
	return endpoint
}

// Client connects to endpoints until the test ends.
func Client(t testing.TB, endpoints ...string) *clientv3.Client {
	t.Helper()
	c, err := clientv3.New(clientv3.Config{Endpoints: endpoints})
	require.NoError(t, err)
	t.Cleanup(func() { _ = c.Close() })
	return c
}

// Serve runs a member with a temporary folder while do runs. hook may be nil.
func Serve(hook hop.Hook, do func(s *etcdserver.EtcdServer, addr string) error) error {
	dir, err := os.MkdirTemp("", "ch08-demo-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	s, addr, stop, err := start(dir, hook)
	if err != nil {
		return err
	}
	defer stop()
	return do(s, addr)
}

// WithClient runs a member while do runs, and gives do a client of it. It is for Example functions,
// which have no testing.T: it panics after an error.
func WithClient(do func(c *clientv3.Client) error) {
	err := Serve(nil, func(_ *etcdserver.EtcdServer, addr string) error {
		c, err := clientv3.New(clientv3.Config{Endpoints: []string{addr}})
		if err != nil {
			return err
		}
		defer c.Close()
		return do(c)
	})
	if err != nil {
		panic(err)
	}
}

// start starts a new member in dir. It serves clients of v3 and v2 at addr until stop is called.
func start(dir string, hook hop.Hook) (s *etcdserver.EtcdServer, addr string, stop func(), err error) {
	members := servertest.New()
	cfg := members.Config(dir, "m1", "m1")
	cfg.ClientURLs = nil // clients use a real port, not the in-memory network of servertest
	cfg.Hop = hook
	cfg.LogFS = nil
	cfg.UnsafeNoFsync = false

	s, err = members.Start(cfg)
	if err != nil {
		return nil, "", nil, err
	}
	<-s.ReadyNotify()
	for s.ClusterVersion() == nil {
		time.Sleep(time.Millisecond)
	}

	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		members.Close()
		return nil, "", nil, err
	}
	web := http.NewServeMux()
	web.Handle("/", etcdhttp.NewHandler(cfg.Logger, s))
	web.Handle("/v2/", v2http.NewHandler(cfg.Logger, s, nil, nil, context.Background()))
	front := serve.New(cfg.Logger, v3rpc.NewServer(s, v3rpc.Options{Hop: hook}), web)
	front.ServeClients(l)
	stop = func() {
		front.Stop()
		members.Close()
	}
	return s, l.Addr().String(), stop, nil
}
