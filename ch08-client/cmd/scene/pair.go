package main

import (
	"log/slog"
	"net"
	"os"
	"path/filepath"

	"insideetcd/ch01-intro/hop"
	"insideetcd/ch07-server/etcdserver"
	"insideetcd/ch07-server/peerhttp"
	"insideetcd/ch08-client/serve"
)

// withPair calls play with a new cluster of two members. m1 is the leader; hook is that of m2.
func withPair(hook hop.Hook, play func(m1, m2 *etcdserver.EtcdServer) error) error {
	dir, err := os.MkdirTemp("", "ch08-scene-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	quiet := slog.New(slog.DiscardHandler)
	configs := []etcdserver.ServerConfig{
		{Name: "m1", InitialElectionTickAdvance: true},
		{Name: "m2", ElectionTicks: 500, Hop: hook}, // it starts no election during the scene
	}
	urls, ports := map[string][]string{}, map[string]*serve.Peers{}
	for _, cfg := range configs {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return err
		}
		urls[cfg.Name], ports[cfg.Name] = []string{"http://" + l.Addr().String()}, serve.NewPeers(quiet)
		ports[cfg.Name].Serve(l)
		defer ports[cfg.Name].Stop()
	}
	var members []*etcdserver.EtcdServer
	for _, cfg := range configs {
		cfg.NewCluster, cfg.InitialPeerURLsMap, cfg.PeerURLs = true, urls, urls[cfg.Name]
		cfg.DataDir, cfg.Logger = filepath.Join(dir, cfg.Name), quiet
		cfg.UnsafeNoFsync = true // a busy disk must not depose the leader
		m, err := etcdserver.NewServer(cfg)
		if err != nil {
			return err
		}
		m.Start()
		defer m.Stop()
		ports[cfg.Name].Answer(peerhttp.NewHandler(quiet, m.ForPeers(), m, m.RaftHandler()))
		members = append(members, m)
	}
	for _, m := range members {
		<-m.Ready()
	}
	return play(members[0], members[1])
}
