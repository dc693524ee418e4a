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
	secure  bool   // the URL asks for TLS
}

// parseEndpoint accepts a URL or host:port. It returns any other text as an address; connecting will
// then fail with the reason.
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

// authority is the :authority of calls to the endpoint. It has the port, because proxies route by
// it. The endpoint's certificate has to contain its host.
func (e endpoint) authority() string {
	if e.network == "unix" {
		return "localhost" // a path is not valid there
	}
	return e.address
}

// forResolver returns the endpoint as an address for gRPC, which passes it to dial. The network is in
// front of the address.
func (e endpoint) forResolver() resolver.Address {
	return resolver.Address{Addr: e.network + ":" + e.address, ServerName: e.authority()}
}

// endpointList is the resolver of one client: it gives the endpoints to gRPC. It is not registered
// globally.
type endpointList struct {
	serverName string // all certificates have to contain it; if empty, each contains the host of its endpoint

	mu        sync.Mutex
	endpoints []string
	conn      resolver.ClientConn // nil until gRPC calls Build
	probes    chan<- *silence     // requests for Client.probeSilent

	// silences is indexed by endpoint. Entries are never removed, because gRPC compares the attributes
	// of addresses, and would take an endpoint with a new silence for a different one.
	silences map[string]*silence
}

const endpointScheme = "etcd-endpoints"

// target contains the first endpoint, so that it appears in errors.
func (l *endpointList) target() string {
	return endpointScheme + ":///" + url.PathEscape(parseEndpoint(l.get()[0]).address)
}

// Scheme implements resolver.Builder.
func (*endpointList) Scheme() string { return endpointScheme }

// Build implements resolver.Builder. gRPC calls it once for each ClientConn; a client has one.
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
		_ = l.publish() // after an error gRPC keeps the previous addresses
	}
}

// publish requires l.mu.
func (l *endpointList) publish() error {
	state := resolver.State{}
	for _, s := range l.endpoints {
		a := parseEndpoint(s).forResolver()
		a.Attributes = endpointAttribute(s).WithValue(silenceKey{}, l.silenceOf(s))
		if l.serverName != "" { // gRPC prefers the address's name to the one in the credentials
			a.ServerName = l.serverName
		}
		state.Addresses = append(state.Addresses, a)
	}
	return l.conn.UpdateState(state)
}

// silenceOf requires l.mu.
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

// balancerName is the name of the balancer in gRPC's configuration.
const balancerName = "etcd_turns"

func init() { balancer.Register(base.NewBalancerBuilder(balancerName, pickerBuilder{}, base.Config{})) }

type pickerBuilder struct{}

// Build is called after each change of the connected members.
func (pickerBuilder) Build(info base.PickerBuildInfo) balancer.Picker {
	if len(info.ReadySCs) == 0 {
		return base.NewErrPicker(balancer.ErrNoSubConnAvailable)
	}
	t := &picker{}
	for conn, of := range info.ReadySCs {
		t.members = append(t.members, connected{of.Address.Addr, conn, silenceIn(of.Address.Attributes)})
	}
	slices.SortFunc(t.members, func(a, b connected) int { return cmp.Compare(a.address, b.address) }) // the map has no order
	t.next.Store(rand.Uint32N(uint32(len(t.members))))                                                // clients that start together use different members
	return t
}

// picker chooses the member for each call.
//
//  1. The members are used in turn.
//  2. A silent one (see silence) is skipped while there are others.
//  3. If all are silent, as without a majority, all are used.
type picker struct {
	members []connected
	next    atomic.Uint32
}

type connected struct {
	address string
	conn    balancer.SubConn
	silence *silence
}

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

// silence detects a member that accepts requests and does not answer: its process was stopped
// (SIGSTOP), its host lost power, or it is cut off from the others. Its connection is still open, so
// gRPC would go on sending it every third call. gRPC itself sends pings only when a connection was
// idle for 10 s during a call; a client with one short call after the other never reaches that.
//
// An example, with m2 stopped and a call each second with a timeout of 5 s:
//
//	0 s   a call goes to m2; there is no response
//	1 s   m2 has been silent for silentAfter: this call and the next go to m1 and m3,
//	      and the client sends m2 a probe in the background
//	16 s  gRPC has sent pings during the probe, without a response, and closes the connection
//	…     m2 runs again, is connected again, and receives calls
//
// The zero value is a member that answers.
type silence struct {
	since   atomic.Int64 // time after processStart of the first request without a response; 0: there is none
	probing atomic.Bool  // a probe is running
	probes  chan<- *silence
}

// silentAfter is longer than a healthy member needs for any response, and shorter than a user would
// wait.
const silentAfter = time.Second

var processStart = time.Now().Add(-time.Second) // so that the time after it is never 0

// requestSent records a request.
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

func (s *silence) lasts(now time.Duration) bool {
	if s == nil {
		return false
	}
	since := s.since.Load()
	return since != 0 && now-time.Duration(since) > silentAfter
}

// probe lets the client send a probe, unless one is running.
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

// probeOf is the context key of a call that has to go to one member.
type probeOf struct{}

// probeSilent sends each silent member a linearizable read. Any response ends the silence. Without one,
// the call lasts long enough for gRPC's pings to close the connection.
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

// silenceKey is the attribute of an address with its silence, for the balancer and for the connection.
type silenceKey struct{}

func silenceIn(a *attributes.Attributes) *silence {
	s, _ := a.Value(silenceKey{}).(*silence)
	return s
}
