package simcluster

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/url"
	"os"
	"runtime/pprof"
	"strings"
	"sync/atomic"
	"testing/synctest"
	"time"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch04-rafthttp/rafthttp"
	"insideetcd/ch05-wal-snap/sim/simdisk"
	"insideetcd/ch07-server/etcdserver"
	"insideetcd/final/embed"
	"insideetcd/final/test/storm"
)

// stopLimit is the longest that a clean shutdown may take, even on a slow disk.
const stopLimit = time.Minute

// A member is a machine, on which one server after another runs.
type member struct {
	storm.Address
	cluster *Cluster

	// These fields are used by one fault at a time.
	clusterState string        // the value of --initial-cluster-state
	dir          string        // the data directory, which every crash replaces with a copy
	walDisk      *simdisk.Disk // holds the write-ahead log
	synced       *syncedLog    // what is durable on walDisk
	powerOn      func()        // reconnects the machine after a power cut, or is nil

	// These fields are guarded by cluster.mu.
	process             *process // nil while the member is down on purpose
	slowDisk, slowApply delay
	isUndialable        bool
}

// A process is one run of a server, from its start until it stops or crashes.
type process struct {
	*member
	isJoining bool // whether it was started with --initial-cluster-state=existing

	fs   fileSystem
	stop context.CancelFunc // asks the server to shut down
	done chan struct{}      // closed when it has done so

	alive context.Context // canceled by a crash
	crash context.CancelFunc

	server          *etcdserver.EtcdServer // set once, with cluster.mu held
	transport       *rafthttp.Transport    // set once, before the server starts
	recovered       uint64                 // the index of the last entry that was in its database at the start
	hasApplied      bool                   // whether it has begun to apply entries
	compactRevision int64                  // as of the last entry that it applied

	// These fields are guarded by cluster.mu.
	listeners []net.Listener
	exit      error // why the server stopped on its own

	// hasUnsyncedName is true while a power cut could undo the renaming of a segment.
	hasUnsyncedName atomic.Bool
}

// Start implements [storm.Cluster].
func (c *Cluster) Start(name string) error {
	m := c.member(name)
	if m.powerOn != nil {
		m.powerOn()
		m.powerOn = nil
	}

	p := &process{member: m, done: make(chan struct{}), isJoining: m.clusterState == "existing"}
	p.fs = fileSystem{p, m.walDisk, m.synced}
	p.alive, p.crash = context.WithCancel(context.Background())
	ctx, stop := context.WithCancel(p.alive)
	p.stop = stop
	cfg, err := p.config()
	if err != nil {
		return err
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	m.process = p
	go pprof.Do(ctx, pprof.Labels("member", name), func(ctx context.Context) { p.run(ctx, cfg) })
	return nil
}

// Join implements [storm.Cluster].
func (c *Cluster) Join(name string, _ ids.ID) error {
	c.member(name).clusterState = "existing"
	return c.Start(name)
}

// config returns the server's configuration, which connects it to the simulated network and disk.
func (p *process) config() (*embed.Config, error) {
	c := p.cluster
	var peers []string
	for _, m := range c.members {
		peers = append(peers, m.Name+"="+m.PeerURL)
	}

	cfg := embed.NewConfig()
	cfg.Logger = slog.New(untilDone{c.log.With("member", p.Name).Handler(), p.alive})
	cfg.Hop = p.hop
	cfg.Listen = p.listen
	cfg.NewServer = p.newServer
	return cfg, cfg.FlagSet().Parse(append([]string{
		"--name", p.Name, "--data-dir", p.dir, "--wal-dir", walDir,
		"--listen-client-urls", p.ClientURL, "--advertise-client-urls", p.ClientURL,
		"--listen-peer-urls", p.PeerURL, "--initial-advertise-peer-urls", p.PeerURL,
		"--initial-cluster", strings.Join(peers, ","), "--initial-cluster-state", p.clusterState,
		"--enable-grpc-gateway=false",
	}, c.conditions.Flags...))
}

func (p *process) newServer(cfg etcdserver.ServerConfig) (*etcdserver.EtcdServer, error) {
	cfg.PeerDial = p.dial
	cfg.LogFS = p.fs
	cfg.WrapTransport = p.wrapTransport

	// No run is long enough to reach etcd's own values for these.
	cfg.LeaseCheckpointInterval = time.Second
	cfg.PurgeInterval = 300 * time.Millisecond
	cfg.KeepLogAfterSnapshot = time.Second
	cfg.MaxSizePerMsg = p.cluster.conditions.MessageBytes
	cfg.WALSegmentBytes = 64 << 10
	cfg.OutboxBytes = p.cluster.conditions.OutboxBytes

	queues := p.cluster.conditions.Queues
	cfg.MaxInflightMsgs, cfg.PeerQueueMessages = queues.MaxInflightMsgs, queues.PeerQueueMessages
	cfg.MaxWaitingBytes, cfg.MaxBacklog = queues.MaxWaitingBytes, queues.MaxBacklog
	cfg.SnapshotBytes, cfg.CatchUpBytes = queues.SnapshotBytes, queues.CatchUpBytes

	server, err := etcdserver.NewServer(cfg)
	if err != nil {
		return nil, err
	}
	p.recovered = server.Backend().ConsistentIndex()

	p.cluster.mu.Lock()
	defer p.cluster.mu.Unlock()
	p.server = server
	return server, nil
}

// untilDone is a log handler that falls silent when its server has crashed.
type untilDone struct {
	slog.Handler
	alive context.Context
}

func (h untilDone) Enabled(ctx context.Context, level slog.Level) bool {
	return h.alive.Err() == nil && h.Handler.Enabled(ctx, level)
}

func (p *process) listen(u url.URL) (net.Listener, error) {
	p.cluster.mu.Lock()
	defer p.cluster.mu.Unlock()
	l, err := p.cluster.network.Host(p.Name).Listen(u.Host)
	if err == nil {
		p.listeners = append(p.listeners, l)
	}
	return l, err
}

func (p *process) dial(ctx context.Context, network, addr string) (net.Conn, error) {
	if p.cluster.dropsDials(addr) {
		<-ctx.Done()
		return nil, ctx.Err()
	}

	conn, err := p.cluster.network.Host(p.Name).DialContext(ctx, network, addr)
	if err == nil && p.alive.Err() != nil {
		conn.Close()
		return nil, net.ErrClosed
	}
	return conn, err
}

// run runs the server until it fails or ctx is done.
func (p *process) run(ctx context.Context, cfg *embed.Config) {
	defer close(p.done)
	e, err := embed.StartEtcd(cfg)
	if err == nil {
		select {
		case err = <-e.Err():
		case <-ctx.Done():
		}
		e.Close()
	}

	if err != nil {
		cfg.Logger.Error("the server has exited", "error", err)
		p.cluster.mu.Lock()
		defer p.cluster.mu.Unlock()
		p.exit = fmt.Errorf("the member exited unexpectedly: %w", err)
	}
}

// Err implements [storm.Cluster].
func (c *Cluster) Err(name string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if p := c.member(name).process; p != nil && p.exit != nil {
		return p.exit
	}
	return c.broken
}

// detach returns the member's process, or nil if there is none, and marks the member as down on purpose.
func (m *member) detach() *process {
	m.cluster.mu.Lock()
	defer m.cluster.mu.Unlock()
	p := m.process
	m.process = nil
	return p
}

// Stop implements [storm.Cluster].
func (c *Cluster) Stop(name string) {
	p := c.member(name).detach()
	if p == nil {
		return
	}

	p.stop()
	select {
	case <-p.done:
	case <-time.After(stopLimit):
		c.violate(fmt.Errorf("%s has not shut down after %v", name, stopLimit))
	}
	p.disconnect()
	c.Reset(name)
	p.walDisk.Restart()
}

// Kill implements [storm.Cluster].
func (c *Cluster) Kill(name string) {
	m := c.member(name)
	if p := m.detach(); p != nil {
		p.disconnect()
		c.Reset(name)
		m.walDisk.Restart()
	}
}

// PowerCut implements [storm.Simulation]. Any subset of the log's unsynced sectors may survive.
func (c *Cluster) PowerCut(name string) {
	m := c.member(name)
	p := m.detach()
	if p == nil {
		return
	}

	heal := c.cut(c.routesOf(name)...)
	p.disconnect()
	m.walDisk.PowerCut(simdisk.WholeSectors)
	m.powerOn = func() {
		c.Reset(name)
		heal()
	}
}

// disconnect takes a server's listeners and its disk away from it, at a moment when all goroutines are blocked.
// The server keeps its real files, and the member continues with a copy of them.
func (p *process) disconnect() {
	c := p.cluster
	c.crashing.Lock()
	defer c.crashing.Unlock()
	synctest.Wait()

	old := p.dir
	p.dir = c.newDir()
	if err := copyFiles(p.dir, old); err != nil {
		c.violate(err)
	}
	go func() {
		<-p.done
		os.RemoveAll(old)
	}()

	p.crash()
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, l := range p.listeners {
		l.Close()
	}
}

// newDir returns a new, empty data directory.
func (c *Cluster) newDir() string {
	dir, err := os.MkdirTemp(c.dir, "")
	if err != nil {
		c.violate(err)
	}
	return dir
}

// Erase implements [storm.Cluster].
func (c *Cluster) Erase(name string) error {
	m := c.member(name)
	m.dir = c.newDir()
	m.walDisk = simdisk.New(c.conditions.Storm.Seed)
	m.synced = newSyncedLog()

	c.mu.Lock()
	defer c.mu.Unlock()
	c.syncedLogs = append(c.syncedLogs, m.synced)
	return nil
}
