package embed

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/url"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc"

	"insideetcd/ch01-intro/hop"
	"insideetcd/ch01-intro/logbound"
	"insideetcd/ch01-intro/version"
	"insideetcd/ch04-rafthttp/transport"
	"insideetcd/ch05-wal-snap/wal"
	"insideetcd/ch07-server/api/etcdhttp"
	"insideetcd/ch07-server/api/limit"
	"insideetcd/ch07-server/api/peerhttp"
	"insideetcd/ch07-server/api/serve"
	"insideetcd/ch07-server/auth"
	"insideetcd/ch07-server/etcdserver"
	"insideetcd/ch08-client/v3rpc"
)

// drainTimeout is how long Close waits for calls in progress to finish.
const drainTimeout = 3 * time.Second

// Etcd is a running server. Create one with [StartEtcd], and stop it with [Etcd.Close].
type Etcd struct {
	Server  *etcdserver.EtcdServer // the member itself
	Peers   []net.Listener         // listeners for Config.ListenPeerUrls
	Clients []net.Listener         // listeners for Config.ListenClientUrls

	clientHTTPs, metrics []net.Listener // listeners for ListenClientHttpUrls and ListenMetricsUrls

	clientURLs []url.URL       // the URL for each listener in Clients
	mixed      map[string]bool // addresses that serve both TLS and plain text

	cfg          Config
	limiters     limiters
	front        *serve.Server
	monitor      *serve.Web
	peers        *serve.Peers
	self         *grpc.ClientConn // the JSON gateway's connection to this server, or nil if it is disabled
	selfListener net.Listener     // accepts the JSON gateway's connection
	errc         chan error
	readyc       chan struct{}   // closed when the server starts serving clients
	serving      context.Context // canceled by Close
	end          context.CancelFunc
	wg           sync.WaitGroup
	once         sync.Once

	trace *hop.File // nil unless TraceFile is set
}

// StartEtcd starts a server with a copy of cfg. It returns before the member has joined its cluster, so
// wait for [Etcd.ReadyNotify] before using the server. If StartEtcd returns an error, it leaves nothing
// open.
func StartEtcd(cfg *Config) (e *Etcd, err error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}

	e = &Etcd{cfg: *cfg, errc: make(chan error, 1), readyc: make(chan struct{})}
	e.cfg.Logger = slog.New(logbound.Handler(cfg.logger().Handler()))
	if cfg.BcryptCost < auth.MinBcryptCost || cfg.BcryptCost > auth.MaxBcryptCost {
		e.cfg.logger().Warn("--bcrypt-cost is out of range, so the default is used", "given", cfg.BcryptCost)
		e.cfg.BcryptCost = auth.DefaultBcryptCost
	}
	e.serving, e.end = context.WithCancel(context.Background())
	e.peers = serve.NewPeers(e.cfg.logger())
	defer func() {
		if err != nil {
			e.peers.Stop()
			e.closeListeners()
			e.closeSelf()
			e.closeTrace()
			e = nil
		}
	}()

	if e.limiters, err = newLimiters(&e.cfg); err != nil {
		return e, err
	}
	if err = e.listen(); err != nil {
		return e, err
	}
	if err = e.cfg.prepareTLS(); err != nil {
		return e, err
	}
	if err = e.dialSelf(); err != nil {
		return e, err
	}

	// Accept peer connections before the member exists, so that starting peers get a 503, not a timeout.
	for i, l := range e.Peers {
		if !secure(cfg.ListenPeerUrls[i]) {
			e.peers.Serve(l)
		} else if err = e.peers.ServeTLS(l, e.cfg.PeerTLSInfo); err != nil {
			return e, err
		}
	}

	if cfg.TraceFile != "" {
		if e.trace, err = hop.OpenFile(cfg.TraceFile, cfg.Name); err != nil {
			return e, fmt.Errorf("--trace-file: %w", err)
		}
	}
	if e.Server, err = e.openMember(); err != nil {
		return e, err
	}

	e.defragment()
	e.start()
	return e, nil
}

// listen opens a listener for every configured URL.
func (e *Etcd) listen() error {
	listen := e.cfg.Listen
	if listen == nil {
		listen = serve.Listen
	}

	opened := map[net.Listener]url.URL{}
	e.clientURLs, e.mixed = ports(e.cfg.ListenClientUrls)
	for _, kind := range []struct {
		urls    []url.URL
		limiter *limit.Limiter
		to      *[]net.Listener
	}{
		{e.cfg.ListenPeerUrls, e.limiters.peers, &e.Peers},
		{e.clientURLs, e.limiters.clients, &e.Clients},
		{e.cfg.ListenClientHttpUrls, e.limiters.clients, &e.clientHTTPs},
		{e.cfg.ListenMetricsUrls, e.limiters.metrics, &e.metrics},
	} {
		for _, u := range kind.urls {
			l, err := listen(u)
			if err != nil {
				return cmp.Or(findOverlap(listen, u, opened), err)
			}
			opened[l] = u
			*kind.to = append(*kind.to, kind.limiter.Listener(l))
		}
	}
	return nil
}

// findOverlap is called when the server has failed to listen on u. It returns an error if the cause is one
// of the server's own listeners, as with 0.0.0.0:2379 and 127.0.0.1:2379. Operating systems differ in which
// addresses overlap, so it closes the listeners on the same port one by one, and tries u again.
func findOverlap(listen func(url.URL) (net.Listener, error), u url.URL, opened map[net.Listener]url.URL) error {
	for own, ownURL := range opened {
		if ownURL.Port() != u.Port() {
			continue
		}
		_ = own.Close()
		if l, err := listen(u); err == nil {
			_ = l.Close()
			return fmt.Errorf("the listen URLs %s and %s overlap: remove one, or give it another port", &ownURL, &u)
		}
	}
	return nil
}

// openMember opens the data directory, creating it if necessary. It does not start the member.
func (e *Etcd) openMember() (*etcdserver.EtcdServer, error) {
	peers, err := ParseInitialCluster(e.cfg.initialCluster())
	if err != nil {
		return nil, err
	}

	sc := e.cfg.serverConfig(peers)
	sc.Hop = e.hook()
	hasLog, err := wal.Exist(sc.WALDir())
	if err == nil && !hasLog { // NewServer reports a log that cannot be read
		if err := e.cfg.checkNewMember(peers); err != nil {
			return nil, err
		}
	}

	ttl := time.Duration(min(e.cfg.AuthTokenTTL, maxAuthTokenTTL)) * time.Second
	if sc.TokenProvider, err = auth.NewTokenProvider(e.cfg.AuthToken, ttl); err != nil {
		return nil, fmt.Errorf("--auth-token: %w", err)
	}
	if e.cfg.NewServer != nil {
		return e.cfg.NewServer(sc)
	}
	return etcdserver.NewServer(sc)
}

// defragment defragments the database at startup, if that would free at least the configured amount of
// space.
func (e *Etcd) defragment() {
	threshold := int64(e.cfg.BootstrapDefragThresholdMegabytes) << 20
	if threshold == 0 {
		return
	}

	lg := e.cfg.logger()
	be := e.Server.Backend()
	free := be.Size() - be.SizeInUse()
	if free < threshold {
		lg.Info("Skipping defragmentation", "free-bytes", free, "threshold-bytes", threshold)
		return
	}
	if err := e.Server.Defrag(); err != nil {
		lg.Warn("defragmentation failed", "error", err)
	}
}

// start starts the member. The server begins serving peers immediately, and serves clients as soon as the
// member is ready.
func (e *Etcd) start() {
	lg := e.cfg.logger()
	lg.Info("starting etcd", "version", version.Compatible, "inside-etcd", version.Own,
		"name", e.cfg.Name, "data-dir", e.cfg.dataDir(),
		"listen-peer-urls", urlStrings(e.cfg.ListenPeerUrls), "listen-client-urls", urlStrings(e.cfg.ListenClientUrls))
	if len(e.cfg.AdvertiseClientUrls) == 0 {
		lg.Warn("this member advertises no client URL, so its peers cannot stop it from rejoining after it has lost " +
			"its data; in a cluster, set AdvertiseClientUrls even if nothing listens there")
	}

	rpc := v3rpc.Options{
		MaxConcurrentStreams: e.cfg.MaxConcurrentStreams,
		KeepAliveMinTime:     e.cfg.GRPCKeepAliveMinTime,
		KeepAliveInterval:    e.cfg.GRPCKeepAliveInterval,
		KeepAliveTimeout:     e.cfg.GRPCKeepAliveTimeout,
		Draining:             e.serving.Done(),
		ElectionTimeout:      e.Server.Cfg.ElectionTimeout(),

		AdditionalGRPCOptions: []grpc.ServerOption{grpc.Creds(serve.Credentials())},
		WatchProgressInterval: e.cfg.WatchProgressNotifyInterval,

		Logger:        lg,
		SlowCall:      e.cfg.WarningUnaryRequestDuration,
		HandlingTimes: e.cfg.Metrics == MetricsExtensive,
		Hop:           e.hook(),
	}
	e.front = serve.New(lg, v3rpc.NewServer(e.Server, rpc), e.protect(e.clientHTTP()))
	e.front.SetMaxStreams(cmp.Or(e.cfg.MaxConcurrentStreams, DefaultMaxConcurrentStreams))
	e.peers.Answer(e.protect(peerhttp.NewPeerHandler(lg, e.Server.ForPeers(), e.Server, e.Server.RaftHandler())))
	e.monitor = serve.NewWeb(lg, etcdhttp.NewProbesHandler(lg, e.Server))

	e.Server.Start()
	e.wg.Go(e.run)
}

// run starts serving clients once the member is ready. It then waits for a fatal error, and reports that
// error through [Etcd.Err]. The metrics URLs are served from the beginning, because their health probes
// must be able to report that the member is not ready yet.
func (e *Etcd) run() {
	if err := e.serveAll(e.metrics, e.cfg.ListenMetricsUrls, e.monitor.Serve, "ready to serve metrics"); err != nil {
		e.fail(err)
		return
	}

	select {
	case <-e.Server.ReadyNotify():
		if err := e.serveClients(); err != nil {
			e.fail(err)
			return
		}
		close(e.readyc)
	case <-e.Server.StoppingNotify():
		e.fail(memberStopped(e.Server))
		return
	case <-e.serving.Done():
		return
	}

	select {
	case err := <-e.front.Err():
		e.fail(err)
	case err := <-e.peers.Err():
		e.fail(err)
	case err := <-e.monitor.Err():
		e.fail(err)
	case <-e.Server.StoppingNotify():
		e.fail(memberStopped(e.Server))
	case <-e.serving.Done():
	}
}

func (e *Etcd) serveClients() error {
	if e.selfListener != nil {
		e.front.ServeGRPC(e.selfListener)
	}

	serveClient := e.front.ServeClients
	if len(e.clientHTTPs) > 0 {
		serveClient = e.front.ServeGRPC // HTTP has its own ports
	}
	err := e.serveAll(e.clientHTTPs, e.cfg.ListenClientHttpUrls, e.front.ServeWeb, "ready to serve HTTP")
	if err != nil {
		return err
	}
	return e.serveAll(e.Clients, e.clientURLs, serveClient, "ready to serve client requests")
}

// serveAll calls serve with each listener, adding TLS if the corresponding URL requires it. The ready
// argument is a message that is logged once for each listener.
func (e *Etcd) serveAll(listeners []net.Listener, urls []url.URL, serve func(net.Listener), ready string) error {
	lg := e.cfg.logger()
	for i, l := range listeners {
		isSecure := secure(urls[i])
		switch {
		case e.mixed[urls[i].Host]:
			if err := e.front.ServeMixed(l, e.cfg.ClientTLSInfo); err != nil {
				return err
			}
		case isSecure:
			secured, err := transport.TLSListener(lg, l, e.cfg.ClientTLSInfo)
			if err != nil {
				return err
			}
			serve(secured)
		default:
			serve(l)
		}
		lg.Info(ready, "address", l.Addr().String(), "tls", isSecure)
	}
	return nil
}

func memberStopped(s *etcdserver.EtcdServer) error {
	if err := s.Err(); err != nil {
		return fmt.Errorf("the member stopped by itself: %w", err)
	}
	return errors.New("the member was stopped")
}

func (e *Etcd) fail(err error) {
	select {
	case e.errc <- err:
	default:
	}
}

// Config returns the configuration the server was started with.
func (e *Etcd) Config() Config { return e.cfg }

// ReadyNotify returns a channel that is closed once the server is serving clients.
func (e *Etcd) ReadyNotify() <-chan struct{} { return e.readyc }

// Err returns a channel that delivers the error if the server fails. The caller should then call Close.
// Nothing is sent for a normal shutdown.
func (e *Etcd) Err() <-chan error { return e.errc }

// Close shuts the server down and waits until it has stopped. Calls in progress get up to three seconds
// to finish. It is safe to call Close more than once.
func (e *Etcd) Close() {
	e.once.Do(func() {
		e.end()
		e.wg.Wait()

		ctx, cancel := context.WithTimeout(context.Background(), drainTimeout)
		defer cancel()
		e.Server.Backend().StopDefrag() // StopClients would wait for a Defragment call, possibly for minutes
		e.front.StopClients(ctx)
		e.closeSelf()

		e.Server.Stop()
		e.front.Stop()
		e.monitor.Stop()
		e.peers.Stop()
		e.closeListeners() // the client listeners are still open if the member never became ready
		e.closeTrace()
	})
}

// hook returns a tracing hook that passes each step of a request to both the trace file and Config.Hop.
// It returns nil if neither is configured.
func (e *Etcd) hook() hop.Hook {
	if e.trace == nil {
		return e.cfg.Hop
	}
	return func(step hop.Step, of hop.IDs) {
		e.trace.Hook(step, of)
		e.cfg.Hop.At(step, of)
	}
}

func (e *Etcd) closeTrace() {
	if e.trace == nil {
		return
	}
	if err := e.trace.Close(); err != nil {
		e.cfg.logger().Warn("the trace file is incomplete", "file", e.cfg.TraceFile, "error", err)
	}
}

func (e *Etcd) closeListeners() {
	for _, l := range slices.Concat(e.Peers, e.Clients, e.clientHTTPs, e.metrics) {
		_ = l.Close() // may already be closed
	}
	if e.selfListener != nil {
		_ = e.selfListener.Close()
	}
}
