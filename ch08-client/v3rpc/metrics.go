package v3rpc

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"

	"insideetcd/ch08-client/v3rpc/rpctypes"
)

// These metrics have the same names as etcd's, so that existing dashboards work. The grpc_server_*
// metrics have a series for each method (and status code). All series are created up front, because
// Prometheus would miss the first call when computing the rate of a series that starts at 1.
var (
	sentBytes = promauto.NewCounter(prometheus.CounterOpts{
		Namespace: "etcd", Subsystem: "network", Name: "client_grpc_sent_bytes_total",
		Help: "Size of all gRPC responses that this member has sent, in bytes.",
	})
	receivedBytes = promauto.NewCounter(prometheus.CounterOpts{
		Namespace: "etcd", Subsystem: "network", Name: "client_grpc_received_bytes_total",
		Help: "Size of all gRPC requests that this member has received, in bytes.",
	})
	clientRequests = promauto.NewCounterVec(prometheus.CounterOpts{
		Namespace: "etcd", Subsystem: "server", Name: "client_requests_total",
		Help: "gRPC calls, by the API version that the client reports.",
	}, []string{"type", "client_api_version"})

	streamFailures = promauto.NewCounterVec(prometheus.CounterOpts{
		Namespace: "etcd", Subsystem: "network", Name: "server_stream_failures_total",
		Help: "Watch and keep-alive streams that broke while sending or receiving.",
	}, []string{"Type", "API"})
	watchFailures     = newStreamFailures("watch")
	keepAliveFailures = newStreamFailures("lease-keepalive")

	methodLabels = []string{"grpc_type", "grpc_service", "grpc_method"}

	rpcsStarted = prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "grpc_server_started_total",
		Help: "gRPC calls that have begun, by method.",
	}, methodLabels)
	rpcsHandled = prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "grpc_server_handled_total",
		Help: "gRPC calls that have finished, by method and status code.",
	}, append(methodLabels[:3:3], "grpc_code"))
	messagesReceived = prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "grpc_server_msg_received_total",
		Help: "Request messages that clients have sent, by gRPC method.",
	}, methodLabels)
	messagesSent = prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "grpc_server_msg_sent_total",
		Help: "Response messages that this member has sent, by gRPC method.",
	}, methodLabels)

	// handlingSeconds has about 600 series, which only a server with Options.HandlingTimes creates.
	handlingSeconds = prometheus.NewHistogramVec(prometheus.HistogramOpts{
		Name:    "grpc_server_handling_seconds",
		Help:    "Time from the start of a gRPC call until its handler returns, by method.",
		Buckets: prometheus.DefBuckets,
	}, methodLabels)
)

// registerGRPCMetrics adds the grpc_server_* metrics to the default registry. They are not registered at import
// time like the others, because a program that embeds the server may use the same names for its own gRPC server.
// As in etcd, the program's metrics then win, and ours are left out.
func registerGRPCMetrics(o Options) {
	metrics := []prometheus.Collector{rpcsStarted, rpcsHandled, messagesReceived, messagesSent}
	if o.HandlingTimes {
		metrics = append(metrics, handlingSeconds)
	}

	for _, m := range metrics {
		err := prometheus.Register(m)
		if taken, ok := errors.AsType[prometheus.AlreadyRegisteredError](err); ok && taken.ExistingCollector == m {
			continue // another member in this process has registered it
		}
		if err != nil {
			o.logger().Warn("a gRPC metric is not exported, because the program already uses its name", "error", err)
		}
	}
}

// failureCounters counts the broken streams of one API.
type failureCounters struct{ receive, send prometheus.Counter }

// countFailure increments failures for a stream that broke with err, unless the client has gone away or
// the server is stopping. countFailure checks the error's code as well as ctx, because ctx may not be
// canceled until a moment after gRPC has returned the error.
func countFailure(ctx context.Context, failures prometheus.Counter, err error) {
	if code := codeOf(err); ctx.Err() == nil && code != codes.Canceled && code != codes.DeadlineExceeded {
		failures.Inc()
	}
}

func newStreamFailures(api string) failureCounters {
	return failureCounters{
		receive: streamFailures.WithLabelValues("receive", api),
		send:    streamFailures.WithLabelValues("send", api),
	}
}

// maxCode is the highest gRPC status code. The codes are numbered consecutively from 0.
const maxCode = codes.Unauthenticated

// methodCounters caches the counters of one method, so that a call does not have to look them up.
type methodCounters struct {
	started, received, sent prometheus.Counter
	handled                 [maxCode + 1]prometheus.Counter
}

// newMethodCounters creates the counters for a method. The kind is "unary", "server_stream",
// "client_stream" or "bidi_stream".
func newMethodCounters(kind, service, method string) *methodCounters {
	m := &methodCounters{
		started:  rpcsStarted.WithLabelValues(kind, service, method),
		received: messagesReceived.WithLabelValues(kind, service, method),
		sent:     messagesSent.WithLabelValues(kind, service, method),
	}
	for c := range m.handled {
		m.handled[c] = rpcsHandled.WithLabelValues(kind, service, method, codes.Code(c).String())
	}
	return m
}

// finished counts a completed call. A code that gRPC does not define is counted as Unknown.
func (m *methodCounters) finished(code codes.Code) {
	if code > maxCode {
		code = codes.Unknown
	}
	m.handled[code].Inc()
}

// requestCounters counts calls by the API version that the client reports. A client can report any
// string, so at most maxClientVersions distinct versions are tracked, and the rest count as "unknown".
type requestCounters struct {
	kind    string
	unknown prometheus.Counter

	mu        sync.RWMutex
	byVersion map[string]prometheus.Counter
}

const maxClientVersions = 64

func newRequestCounters(kind string) *requestCounters {
	return &requestCounters{
		kind:      kind,
		unknown:   clientRequests.WithLabelValues(kind, "unknown"),
		byVersion: map[string]prometheus.Counter{},
	}
}

func (c *requestCounters) count(ctx context.Context) {
	version := metadata.ValueFromIncomingContext(ctx, rpctypes.MetadataClientAPIVersionKey)
	if len(version) == 0 || version[0] == "" {
		c.unknown.Inc()
		return
	}

	c.mu.RLock()
	counter := c.byVersion[version[0]]
	c.mu.RUnlock()
	if counter == nil {
		counter = c.add(version[0])
	}
	counter.Inc()
}

func (c *requestCounters) add(version string) prometheus.Counter {
	c.mu.Lock()
	defer c.mu.Unlock()

	if counter, ok := c.byVersion[version]; ok {
		return counter
	}
	if len(c.byVersion) >= maxClientVersions {
		return c.unknown
	}

	counter, err := clientRequests.GetMetricWithLabelValues(c.kind, version)
	if err != nil { // the version is not valid UTF-8
		return c.unknown
	}
	c.byVersion[version] = counter
	return counter
}

// DefaultSlowCall is the usual value of [Options.SlowCall].
const DefaultSlowCall = 300 * time.Millisecond

// blockingServices lists the services whose calls may wait indefinitely for other clients. Such calls
// are never logged as slow.
var blockingServices = map[string]bool{"v3lockpb.Lock": true, "v3electionpb.Election": true}

// callTimer measures how long calls take, including the interceptor's checks.
type callTimer struct {
	lg       *slog.Logger
	slow     time.Duration // unary calls that take longer are logged; 0 disables the logging
	measures bool          // whether to record durations in handlingSeconds
}

// wrap modifies desc so that each of its methods is timed, and returns desc.
func (s callTimer) wrap(desc *grpc.ServiceDesc) *grpc.ServiceDesc {
	if blockingServices[desc.ServiceName] {
		s.slow = 0
	}
	for i, m := range desc.Methods {
		desc.Methods[i].Handler = s.unary(m, s.observer("unary", desc.ServiceName, m.MethodName))
	}
	for i, m := range desc.Streams {
		desc.Streams[i].Handler = s.stream(m, s.observer(streamKind(m), desc.ServiceName, m.StreamName))
	}
	return desc
}

// observer returns the histogram for a method, or nil if durations are not being recorded.
func (s callTimer) observer(kind, service, method string) prometheus.Observer {
	if !s.measures {
		return nil
	}
	return handlingSeconds.WithLabelValues(kind, service, method)
}

func (s callTimer) unary(m grpc.MethodDesc, seconds prometheus.Observer) grpc.MethodHandler {
	if seconds == nil && s.slow == 0 {
		return m.Handler
	}
	return func(srv any, ctx context.Context, dec func(any) error, next grpc.UnaryServerInterceptor) (any, error) {
		start := time.Now()
		resp, err := m.Handler(srv, ctx, dec, next)
		took := time.Since(start)

		if seconds != nil {
			seconds.Observe(took.Seconds())
		}
		if s.slow > 0 && took > s.slow {
			s.logSlow(ctx, m.MethodName, took, err)
		}
		return resp, err
	}
}

func (s callTimer) stream(m grpc.StreamDesc, seconds prometheus.Observer) grpc.StreamHandler {
	if seconds == nil {
		return m.Handler
	}
	return func(srv any, stream grpc.ServerStream) error {
		start := time.Now()
		defer func() { seconds.Observe(time.Since(start).Seconds()) }()
		return m.Handler(srv, stream)
	}
}

// logSlow logs a slow call and the client's address. It omits the request, which may contain secrets.
func (s callTimer) logSlow(ctx context.Context, method string, took time.Duration, err error) {
	from := ""
	if p, ok := peer.FromContext(ctx); ok {
		from = p.Addr.String()
	}
	s.lg.Warn("a request took too long", "method", method, "took", took, "expected-duration", s.slow,
		"remote-addr", from, "code", codeOf(err).String())
}
