package clientv3

import (
	"cmp"
	"context"
	"math/rand/v2"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc/attributes"
	"google.golang.org/grpc/balancer"
	"google.golang.org/grpc/balancer/base"
	"google.golang.org/grpc/resolver"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch08-client/v3rpc/stub"
)

// endpoint is the parsed address of a member.
type endpoint struct {
	network string // "tcp" or "unix"
	address string // host:port, or a path
	secure  bool   // whether the URL's scheme calls for TLS
}

// parseEndpoint parses a URL or a host:port pair. It never fails. Anything that it does not recognize
// is treated as a TCP address, and the attempt to connect then reports what is wrong with it.
func parseEndpoint(s string) endpoint {
	for _, scheme := range []string{"unixs:", "unix:"} {
		if rest, ok := strings.CutPrefix(s, scheme); ok {
			return endpoint{network: "unix", address: strings.TrimPrefix(rest, "//"), secure: scheme == "unixs:"}
		}
	}
	if u, err := url.Parse(s); err == nil && strings.Contains(s, "://") {
		return endpoint{network: "tcp", address: u.Host, secure: u.Scheme == "https"}
	}
	return endpoint{network: "tcp", address: s}
}

// authority returns the HTTP/2 :authority header for calls to the endpoint. It includes the port,
// because proxies route by it. With TLS, the server's certificate must be valid for its host part.
func (e endpoint) authority() string {
	if e.network == "unix" {
		return "localhost" // a socket path is not a valid authority
	}
	return e.address
}

// forResolver returns the endpoint as a gRPC address of the form "network:address". gRPC later passes
// that string to attempts.dial.
func (e endpoint) forResolver() resolver.Address {
	return resolver.Address{Addr: e.network + ":" + e.address, ServerName: e.authority()}
}

// endpointList holds a client's endpoints, and acts as the gRPC resolver that supplies them to the
// client's connection. It is not registered globally.
type endpointList struct {
	// serverName is the name that every member's certificate must be valid for. If it is empty, each
	// certificate is checked against the host of its own endpoint.
	serverName string

	mu        sync.Mutex
	endpoints []string
	conn      resolver.ClientConn // nil until gRPC calls Build
	probes    chan<- *silence     // requests for Client.probeSilent

	// silences is indexed by endpoint. Entries are never removed, because gRPC compares the attributes
	// of addresses, and would take an endpoint with a new silence for a different one.
	silences map[string]*silence
}

const endpointScheme = "etcd-endpoints"

// target returns the name by which gRPC knows the cluster. It includes the first endpoint, to make
// error messages more useful.
func (l *endpointList) target() string {
	return endpointScheme + ":///" + url.PathEscape(parseEndpoint(l.get()[0]).address)
}

// Scheme implements resolver.Builder.
func (*endpointList) Scheme() string { return endpointScheme }

// Build implements resolver.Builder. gRPC calls it to attach the list to the client's connection.
func (l *endpointList) Build(
	_ resolver.Target, conn resolver.ClientConn, _ resolver.BuildOptions,
) (resolver.Resolver, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.conn = conn
	return nopResolver{}, l.publish()
}

func (l *endpointList) get() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return append([]string(nil), l.endpoints...)
}

func (l *endpointList) set(endpoints []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.endpoints = append([]string(nil), endpoints...)
	if l.conn != nil {
		_ = l.publish() // if this fails, gRPC keeps the previous addresses
	}
}

// publish sends the current endpoints to gRPC. The caller must hold l.mu.
func (l *endpointList) publish() error {
	state := resolver.State{}
	for _, s := range l.endpoints {
		a := parseEndpoint(s).forResolver()
		a.Attributes = endpointAttribute(s).WithValue(silenceKey{}, l.silenceOf(s))
		if l.serverName != "" { // the name in the address overrides the one in the TLS configuration
			a.ServerName = l.serverName
		}
		state.Addresses = append(state.Addresses, a)
	}
	return l.conn.UpdateState(state)
}

// silenceOf returns the silence detector for an endpoint, creating it if necessary. The caller must
// hold l.mu.
func (l *endpointList) silenceOf(endpoint string) *silence {
	if l.silences[endpoint] == nil {
		if l.silences == nil {
			l.silences = map[string]*silence{}
		}
		l.silences[endpoint] = &silence{probes: l.probes}
	}
	return l.silences[endpoint]
}

type nopResolver struct{}

func (nopResolver) ResolveNow(resolver.ResolveNowOptions) {}
func (nopResolver) Close()                                {}

// balancerName is the name under which the balancer is registered with gRPC.
const balancerName = "etcd_turns"

func init() { balancer.Register(base.NewBalancerBuilder(balancerName, pickerBuilder{}, base.Config{})) }

type pickerBuilder struct{}

// Build returns a new picker. gRPC calls it whenever the set of connected members changes.
func (pickerBuilder) Build(info base.PickerBuildInfo) balancer.Picker {
	if len(info.ReadySCs) == 0 {
		return base.NewErrPicker(balancer.ErrNoSubConnAvailable)
	}

	t := &picker{}
	for conn, of := range info.ReadySCs {
		t.members = append(t.members, connected{of.Address.Addr, conn, silenceIn(of.Address.Attributes)})
	}
	slices.SortFunc(t.members, func(a, b connected) int { return cmp.Compare(a.address, b.address) })

	// Start at a random member, so that clients that start together do not all use the same one.
	t.next.Store(rand.Uint32N(uint32(len(t.members))))
	return t
}

// picker chooses the member for each call, in round-robin order. It skips members that have gone
// silent (see silence). If all of them have, for example because the cluster has lost its quorum, it
// uses them all.
type picker struct {
	members []connected
	next    atomic.Uint32
}

type connected struct {
	address string
	conn    balancer.SubConn
	silence *silence
}

// Pick implements balancer.Picker. It sends a probe to the member that the probe is meant for, and any
// other call to the next member that is not silent. It asks for a probe of each member that it skips.
func (t *picker) Pick(call balancer.PickInfo) (balancer.PickResult, error) {
	only, isProbe := call.Ctx.Value(probeOf{}).(*silence)
	first := uint64(t.next.Add(1))
	now := time.Since(processStart)
	member := func(i int) connected { return t.members[(first+uint64(i))%uint64(len(t.members))] }

	chosen := member(0)
	for i := range t.members {
		m := member(i)
		if isProbe && m.silence == only || !isProbe && !m.silence.lasts(now) {
			chosen = m
			break
		}
		if !isProbe {
			m.silence.probe()
		}
	}

	chosen.silence.requestSent(now)
	return balancer.PickResult{SubConn: chosen.conn}, nil
}

// silence detects a member that accepts requests but never responds. That happens when its process is
// suspended, its host loses power, or it is cut off from the other members. Its connection stays open,
// so gRPC would keep sending it a share of the calls. gRPC's keep-alive pings do not help by themselves.
// They are sent only when a call has been waiting for 10 seconds, and a client with short timeouts
// never waits that long.
//
// For example, suppose that m2 is suspended, and the client makes one call per second with a timeout
// of 5 seconds:
//
//	0 s   A call goes to m2 and gets no response.
//	1 s   m2 has now been silent for silentAfter. Calls go to m1 and m3 instead, and the client sends
//	      m2 a long-running request, called a probe, in the background.
//	16 s  The probe has lasted long enough for gRPC's pings to fail, and gRPC closes the connection.
//	…     m2 resumes, the client reconnects, and m2 receives calls again.
//
// The zero value describes a responsive member.
type silence struct {
	// since is when the oldest unanswered request was sent, in nanoseconds after processStart. It is 0
	// if no request has been sent since data last arrived.
	since atomic.Int64

	probing atomic.Bool // whether a probe is in progress
	probes  chan<- *silence
}

// silentAfter is how long a member may leave a request unanswered before it is skipped. It is meant to
// be longer than a healthy member takes to respond, but shorter than a user is willing to wait.
const silentAfter = time.Second

// processStart is the origin for silence.since. It is backdated so that no real time is ever 0.
var processStart = time.Now().Add(-time.Second)

// requestSent starts the clock, unless an earlier request is still unanswered.
func (s *silence) requestSent(now time.Duration) {
	if s != nil && s.since.Load() == 0 {
		s.since.CompareAndSwap(0, int64(now))
	}
}

// answered records that data arrived on the connection.
func (s *silence) answered() {
	if s != nil && s.since.Load() != 0 {
		s.since.Store(0)
	}
}

// lasts reports whether the member has been silent for longer than silentAfter.
func (s *silence) lasts(now time.Duration) bool {
	if s == nil {
		return false
	}
	since := s.since.Load()
	return since != 0 && now-time.Duration(since) > silentAfter
}

// probe asks the client to probe the member, unless a probe is already in progress. It never blocks.
func (s *silence) probe() {
	if s.probes == nil || !s.probing.CompareAndSwap(false, true) {
		return
	}
	select {
	case s.probes <- s:
	default:
		s.probing.Store(false)
	}
}

// probeOf is the context key that marks a call as a probe. Its value is the target member's silence.
type probeOf struct{}

// probeSilent sends a linearizable read to each member that arrives on probes, until the client is
// closed. Any response ends the member's silence. If there is none, the call stays open long enough
// for gRPC's keep-alive pings to fail and close the connection.
func (c *Client) probeSilent(probes <-chan *silence) {
	timeout := max(c.cfg.DialKeepAliveTime, 10*time.Second) + c.cfg.DialKeepAliveTimeout + time.Second
	var running sync.WaitGroup
	defer running.Wait()

	for {
		select {
		case <-c.ctx.Done():
			return
		case s := <-probes:
			running.Go(func() {
				defer s.probing.Store(false)
				ctx, cancel := context.WithTimeout(context.WithValue(c.ctx, probeOf{}, s), timeout)
				defer cancel()
				_, _ = stub.NewKVClient(c.conn).Range(ctx, &pb.RangeRequest{Key: []byte("health")})
			})
		}
	}
}

// silenceKey is the address attribute that holds a member's silence. The picker and the member's
// connection both find it there.
type silenceKey struct{}

func silenceIn(a *attributes.Attributes) *silence {
	s, _ := a.Value(silenceKey{}).(*silence)
	return s
}
