// Package local runs one member in the process of the demo or of a scene, with a temporary folder.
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

// Serve starts a member that serves clients of v3 and v2 at addr, while do runs. hook may be nil.
func Serve(hook hop.Hook, do func(s *etcdserver.EtcdServer, addr string) error) error {
	dir, err := os.MkdirTemp("", "ch08-demo-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	quiet := slog.New(slog.DiscardHandler)
	s, err := etcdserver.NewServer(etcdserver.ServerConfig{
		Name: "demo", DataDir: dir, InitialClusterToken: "demo", NewCluster: true,
		InitialPeerURLsMap: map[string][]string{"demo": {"http://127.0.0.1:2380"}}, Logger: quiet, Hop: hook,
	})
	if err != nil {
		return err
	}
	s.Start()
	defer s.Stop()
	for <-s.Ready(); s.ClusterVersion() == nil; { // the last entry of a first start: later indexes are predictable
		time.Sleep(time.Millisecond)
	}

	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	web := http.NewServeMux()
	web.Handle("/", etcdhttp.NewHandler(quiet, s))
	web.Handle("/v2/", v2http.NewHandler(quiet, s, nil, nil, context.Background()))
	front := serve.New(quiet, v3rpc.NewServer(s, v3rpc.Options{Hop: hook}), web)
	front.ServeClients(l)
	defer front.Stop()
	return do(s, l.Addr().String())
}
