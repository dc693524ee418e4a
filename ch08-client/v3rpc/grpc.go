package v3rpc

import (
	"log/slog"
	"math"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/health"
	healthpb "google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/keepalive"

	"insideetcd/ch01-intro/hop"
	"insideetcd/ch06-storage/mvcc"
	"insideetcd/ch08-client/v3rpc/codec"
	"insideetcd/ch08-client/v3rpc/stub"
)

const (
	// grpcOverheadBytes is the additional size of a message: headers, field tags, and requests
	// slightly above the limit, which then get the correct error.
	grpcOverheadBytes = 512 * 1024

	maxSendBytes = math.MaxInt32

	// maxHeaderBytes limits the header of a call, with its metadata. With gRPC's own limit of 16 MiB a
	// client could make the server decode gigabytes.
	maxHeaderBytes = 64 << 10

	// maxStreams is the default limit of open calls on a connection, watches included. Clients know it
	// and delay further calls.
	maxStreams = 16 << 10

	// The windows of HTTP/2's flow control are fixed. Otherwise gRPC measures the connection to choose
	// them: with a ping and a window update for nearly every call of a client that is alone.
	streamWindowBytes     = 1 << 20
	connectionWindowBytes = 16 << 20

	// greetingTimeout limits the time for the beginning of an HTTP/2 connection.
	handshakeTimeout = 10 * time.Second

	// streamWorkers is the number of goroutines that wait for calls. With a new goroutine for each
	// call, growing its stack would need a sixth of the call's CPU time. More workers than running
	// calls are slower, because their stacks leave the cache. Additional calls get new goroutines.
	streamWorkers = 128
)

// Options are the settings of the gRPC server that an operator may change.
type Options struct {
	MaxConcurrentStreams  uint32        // per client connection; 0 or math.MaxUint32: 16,384
	KeepAliveMinTime      time.Duration // a client that pings more often is disconnected; 0: 5 s
	KeepAliveInterval     time.Duration // after which the server pings an idle client; 0: never
	KeepAliveTimeout      time.Duration // how long it waits for the response; 0: gRPC's 20 s
	AdditionalGRPCOptions []grpc.ServerOption

	// WatchProgressInterval is the time after which a watcher without events gets a progress report,
	// if it requested them; 0: 10 min.
	WatchProgressInterval time.Duration

	Hop           hop.Hook      // called at each step of a traced call; may be nil
	Logger        *slog.Logger  // nil: slog's default
	SlowCall      time.Duration // a unary call that takes longer is logged; 0: none is
	HandlingTimes bool          // measure the time of calls in a histogram for each method

	// Draining ends all streams when it is closed, because a graceful stop waits for them. They end at
	// the latest when the member stops.
	Draining <-chan struct{}
	// The streams of clients that require a leader end after three times ElectionTimeout without one;
	// 0: 1 s.
	ElectionTimeout time.Duration
}

// MaxStreams returns MaxConcurrentStreams, or its default.
func (o Options) MaxStreams() uint32 {
	if o.MaxConcurrentStreams == 0 || o.MaxConcurrentStreams == math.MaxUint32 {
		return maxStreams
	}
	return o.MaxConcurrentStreams
}

func (o Options) logger() *slog.Logger {
	if o.Logger == nil {
		return slog.Default()
	}
	return o.Logger
}

// NewServer returns a gRPC server with all services of the v3 API for s. Missing methods answer
// Unimplemented.
func NewServer(s EtcdServer, o Options) *grpc.Server {
	server := grpc.NewServer(serverOptions(s, o)...)
	g := newInterceptor(s, s, newStreamEnds(s, s.StoppingNotify(), o.Draining, o.ElectionTimeout))
	g.traced = o.Hop != nil
	g.maxTxnOps = s.MaxTxnOps()
	g.timing = callTimer{lg: o.logger(), slow: o.SlowCall, measures: o.HandlingTimes}

	kv := newKVServer(s)
	kv.hop = o.Hop
	server.RegisterService(g.guard(kvDesc), kv)
	server.RegisterService(g.guard(stub.Cluster_ServiceDesc), newClusterServer(s))
	server.RegisterService(g.guard(stub.Maintenance_ServiceDesc), newMaintenanceServer(s))
	if store, isWatchable := s.KV().(mvcc.WatchableKV); isWatchable {
		watches := newWatchServer(newHeader(s), store, s, s.MaxRequestBytes(), o.WatchProgressInterval)
		watches.hop = o.Hop
		server.RegisterService(g.guard(watchDesc), watches)
		r := recipes{
			client:     newInProcessClient(kv, s, store, s, s.StoppingNotify()),
			hdr:        newHeader(s),
			authorizer: s,
			ends:       g.ends,
		}
		server.RegisterService(g.guard(stub.Lock_ServiceDesc), &lockServer{recipes: r})
		server.RegisterService(g.guard(stub.Election_ServiceDesc), &electionServer{recipes: r})
	} else {
		server.RegisterService(g.guard(stub.Watch_ServiceDesc), stub.UnimplementedWatchServer{})
		server.RegisterService(g.guard(stub.Lock_ServiceDesc), stub.UnimplementedLockServer{})
		server.RegisterService(g.guard(stub.Election_ServiceDesc), stub.UnimplementedElectionServer{})
	}
	leases := newLeaseServer(newHeader(s), s)
	leases.hop = o.Hop
	server.RegisterService(g.guard(stub.Lease_ServiceDesc), leases)
	server.RegisterService(g.guard(stub.Auth_ServiceDesc), newAuthServer(newHeader(s), s))

	// The health service returns SERVING for the whole server (the empty name).
	server.RegisterService(g.guard(healthpb.Health_ServiceDesc), health.NewServer())
	return server
}

func serverOptions(s EtcdServer, o Options) []grpc.ServerOption {
	if o.KeepAliveMinTime == 0 {
		o.KeepAliveMinTime = 5 * time.Second
	}
	opts := []grpc.ServerOption{
		grpc.ForceServerCodecV2(codec.Codec{Sent: sentBytes, Received: receivedBytes}),
		grpc.MaxRecvMsgSize(s.MaxRequestBytes() + grpcOverheadBytes),
		grpc.MaxSendMsgSize(maxSendBytes),
		grpc.NumStreamWorkers(streamWorkers),
		grpc.WaitForHandlers(true), // Stop returns AFTER the last handler has finished with the stores
		grpc.MaxConcurrentStreams(o.MaxStreams()),
		grpc.MaxHeaderListSize(maxHeaderBytes),
		grpc.StaticStreamWindowSize(streamWindowBytes),
		grpc.StaticConnWindowSize(connectionWindowBytes),
		grpc.ConnectionTimeout(handshakeTimeout),
		grpc.KeepaliveEnforcementPolicy(keepalive.EnforcementPolicy{MinTime: o.KeepAliveMinTime}),
	}
	if o.KeepAliveInterval > 0 {
		params := keepalive.ServerParameters{Time: o.KeepAliveInterval, Timeout: o.KeepAliveTimeout}
		opts = append(opts, grpc.KeepaliveParams(params))
	}
	return append(opts, o.AdditionalGRPCOptions...)
}
