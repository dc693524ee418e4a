// Package v3rpctest runs a one-member cluster in the current process, serving gRPC and HTTP on a
// loopback port. It lets demos, examples and client tests run without an external server:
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
// is stopped when the test finishes.
func Start(t testing.TB) (endpoint string) { return StartTraced(t, nil) }

// StartTraced is like [Start], but the member calls hook at each step of a traced request.
func StartTraced(t testing.TB, hook hop.Hook) (endpoint string) {
	t.Helper()
	_, endpoint, stop, err := start(t.TempDir(), hook)
	require.NoError(t, err)
	t.Cleanup(stop)
	return endpoint
}

// Client returns a client for the given endpoints, which is closed when the test finishes.
func Client(t testing.TB, endpoints ...string) *clientv3.Client {
	t.Helper()
	c, err := clientv3.New(clientv3.Config{Endpoints: endpoints})
	require.NoError(t, err)
	t.Cleanup(func() { _ = c.Close() })
	return c
}

// Serve starts a member in a temporary directory and calls do with the member and its address. When do
// returns, Serve stops the member and removes the directory. The hook may be nil.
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

// WithClient starts a member and calls do with a client connected to the member. It panics on any
// error, because it is meant for Example functions, which have no testing.T.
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

// start starts a new member in dir. The member serves the v2 and v3 APIs at addr until stop is called.
func start(dir string, hook hop.Hook) (s *etcdserver.EtcdServer, addr string, stop func(), err error) {
	members := servertest.New()
	cfg := members.Config(dir, "m1", "m1")
	cfg.ClientURLs = nil // clients use a real port, not the in-memory network of servertest
	cfg.Hop = hook

	// Use the real disk, so that a trace shows how long a sync takes.
	cfg.LogFS = nil
	cfg.UnsafeNoFsync = false

	s, err = members.Start(cfg)
	if err != nil {
		return nil, "", nil, err
	}

	// Setting the cluster version is the last entry that a new cluster writes by itself. Waiting for it
	// makes the indexes of later entries predictable.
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
