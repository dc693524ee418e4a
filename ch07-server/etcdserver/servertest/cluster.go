// Package servertest runs a cluster inside one process, for tests and demos. It uses the real
// EtcdServer with real files, and the real transport over an in-memory network. That lets the cluster
// run in the virtual time of testing/synctest, where a minute of slow disks and slow links passes in
// a moment.
//
//	c := servertest.New()
//	defer c.Close()
//	m1, err := c.Start(c.Config(dir, "m1", "m1", "m2", "m3"))
package servertest

import (
	"log/slog"
	"maps"
	"net/http"
	"slices"
	"sync"

	"insideetcd/ch01-intro/support/memnet"
	"insideetcd/ch04-rafthttp/rafthttp"
	"insideetcd/ch07-server/api/peerhttp"
	"insideetcd/ch07-server/etcdserver"
)

// A Cluster is an in-memory network and the members that run on it. Each member's host name is the
// same as its member name. A Cluster is safe for concurrent use.
type Cluster struct {
	network *memnet.Network

	mu      sync.Mutex
	running map[string]member // keyed by member name
}

type member struct {
	server   *etcdserver.EtcdServer
	peerPort *http.Server
}

// New returns a cluster with no running members.
func New() *Cluster { return &Cluster{network: memnet.New(), running: map[string]member{}} }

// Network returns the network that connects the members. A test can add hosts of its own to it.
func (c *Cluster) Network() *memnet.Network { return c.network }

// PeerURLs returns the peer URLs of the member with this name.
func PeerURLs(name string) []string { return []string{"http://" + name + ":2380"} }

// Config returns the configuration for the named member of a new cluster. The remaining arguments
// name all of the cluster's members. The member keeps its data in dir, logs nothing, and never syncs.
func (c *Cluster) Config(dir, name string, all ...string) etcdserver.ServerConfig {
	cfg := etcdserver.ServerConfig{
		Name:                name,
		DataDir:             dir,
		NewCluster:          true,
		InitialClusterToken: "test",
		PeerURLs:            PeerURLs(name),
		ClientURLs:          []string{"http://" + name + ":2379"},
		InitialPeerURLsMap:  map[string][]string{},
		PeerDial:            c.network.Host(name).DialContext,
		LogFS:               NewDisk(),
		UnsafeNoFsync:       true,
		Logger:              slog.New(slog.DiscardHandler),
	}
	for _, other := range all {
		cfg.InitialPeerURLsMap[other] = PeerURLs(other)
	}
	return cfg
}

// Start runs a member. It does not wait until the member is ready.
func (c *Cluster) Start(cfg etcdserver.ServerConfig) (*etcdserver.EtcdServer, error) {
	s, err := etcdserver.NewServer(cfg)
	if err != nil {
		return nil, err
	}

	l, err := c.network.Host(cfg.Name).Listen(cfg.Name + ":2380")
	if err != nil {
		s.Stop()
		return nil, err
	}
	peerPort := rafthttp.Server(cfg.Logger, peerhttp.NewPeerHandler(cfg.Logger, s.ForPeers(), s, s.RaftHandler()))
	go func() { _ = peerPort.Serve(rafthttp.Listener(l)) }() // returns when Stop closes peerPort

	c.mu.Lock()
	c.running[cfg.Name] = member{s, peerPort}
	c.mu.Unlock()

	s.Start()
	return s, nil
}

// Stop shuts down a running member cleanly. A leader first transfers leadership, if it can reach a
// peer.
func (c *Cluster) Stop(name string) {
	c.mu.Lock()
	m := c.running[name]
	delete(c.running, name)
	c.mu.Unlock()
	m.server.Stop()
	_ = m.peerPort.Close()
}

// Cut blocks all traffic between the named member and the other running members, until Heal is
// called.
func (c *Cluster) Cut(name string) { c.eachLink(name, c.network.Cut) }

// Heal undoes Cut.
func (c *Cluster) Heal(name string) { c.eachLink(name, c.network.Heal) }

func (c *Cluster) eachLink(name string, change func(a, b string)) {
	for _, other := range c.names() {
		if other != name {
			change(name, other)
		}
	}
}

func (c *Cluster) names() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Sorted(maps.Keys(c.running))
}

// Close stops all members.
//
// Package net/http keeps dialing after a request has been canceled, and on a link that is cut the
// dial lasts until its timeout. Its server also pauses before it closes a connection on which a
// request was cut short. A test in virtual time should therefore sleep after Close, because its clock
// stops as soon as the test returns.
func (c *Cluster) Close() {
	for _, name := range c.names() {
		c.Stop(name)
	}
}
