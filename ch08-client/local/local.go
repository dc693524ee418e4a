// Package local runs one member in the process of the demo, a scene or a test.
package local

import (
	"context"
	"log/slog"
	"net"
	"net/http"
	"os"
	"time"

	"insideetcd/ch01-intro/hop"
	"insideetcd/ch07-server/etcdhttp"
	"insideetcd/ch07-server/etcdserver"
	"insideetcd/ch07-server/v2http"
	"insideetcd/ch08-client/serve"
	"insideetcd/ch08-client/v3rpc"
)

// Serve runs a member with a temporary folder while do runs. hook may be nil.
func Serve(hook hop.Hook, do func(s *etcdserver.EtcdServer, addr string) error) error {
	dir, err := os.MkdirTemp("", "ch08-demo-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	s, addr, stop, err := Start("demo", dir, hook)
	if err != nil {
		return err
	}
	defer stop()
	return do(s, addr)
}

// Start starts a new member in dir. It serves clients of v3 and v2 at addr until stop is called.
func Start(name, dir string, hook hop.Hook) (s *etcdserver.EtcdServer, addr string, stop func(), err error) {
	quiet := slog.New(slog.DiscardHandler)
	s, err = etcdserver.NewServer(etcdserver.ServerConfig{
		Name: name, DataDir: dir, InitialClusterToken: name, NewCluster: true,
		InitialPeerURLsMap: map[string][]string{name: {"http://127.0.0.1:2380"}}, Logger: quiet, Hop: hook,
	})
	if err != nil {
		return nil, "", nil, err
	}
	s.Start()
	for <-s.Ready(); s.ClusterVersion() == nil; { // the last entry of a first start: later indexes are predictable
		time.Sleep(time.Millisecond)
	}

	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		s.Stop()
		return nil, "", nil, err
	}
	web := http.NewServeMux()
	web.Handle("/", etcdhttp.NewHandler(quiet, s))
	web.Handle("/v2/", v2http.NewHandler(quiet, s, nil, nil, context.Background()))
	front := serve.New(quiet, v3rpc.NewServer(s, v3rpc.Options{Hop: hook}), web)
	front.ServeClients(l)
	return s, l.Addr().String(), func() { front.Stop(); s.Stop() }, nil
}
