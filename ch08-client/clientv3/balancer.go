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
// is treated as a TCP address, so a malformed endpoint is reported when the client tries to connect.
func parseEndpoint(s string) endpoint {
	for _, scheme := range []string{"unixs:", "unix:"} {
		if rest, ok := strings.CutPrefix(s, scheme); ok {
			return endpoint{network: "unix", address: strings.TrimPrefix(rest, "//"), secure: scheme == "unixs:"}
		}
	}

	u, err := url.Parse(s)
	if err != nil { // etcd 3.4 accepts brackets around any host, but Go now allows them only around IPv6
		u, err = url.Parse(strings.NewReplacer("[", "", "]", "").Replace(s))
	}
	if err == nil && strings.Contains(s, "://") {
		return endpoint{network: "tcp", address: u.Host, secure: u.Scheme == "https"}
	}
	return endpoint{network: "tcp", address: s}
}

// authority returns the HTTP/2 :authority header for calls to the endpoint. The header includes the
// port, because proxies use the port for routing. With TLS, the server's certificate must be valid for
// the host named in the authority.
func (e endpoint) authority() string {
	if e.network == "unix" {
		return "localhost" // a socket path is not a valid authority
	}
	return e.address
}

// forResolver returns the endpoint as a gRPC address, which is "host:port" or "unix:PATH". gRPC later
// passes that string to attempts.dial, or to a dialer from Config.DialOptions.
func (e endpoint) forResolver() resolver.Address {
	a := resolver.Address{Addr: e.address, ServerName: e.authority()}
	if e.network == "unix" {
		a.Addr = "unix:" + e.address
	}
	return a
}

// endpointList holds a client's endpoints, and acts as the gRPC resolver that supplies them to the
// client's connection. The resolver is passed as a dial option instead of being registered globally
// with gRPC.
type endpointList struct {
	// serverName is the name that every member's certificate must be valid for. If it is empty, each
	// certificate is checked against the host of its own endpoint.
	serverName string

	mu        sync.Mutex
	endpoints []string
	conn      resolver.ClientConn // nil until gRPC calls Build
	probes    chan<- *silence     // asks Client.probeSilent to check on an unresponsive member

	// silences holds, for each endpoint, the detector that notices when its member stops responding.
	// Entries are never removed, because the detector is an attribute of the gRPC address. gRPC compares
	// attributes, so it would mistake an endpoint with a new detector for a different endpoint.
	silences map[string]*silence
}

const endpointScheme = "etcd-endpoints"

// target returns the name by which gRPC knows the cluster. The name includes the first endpoint, to
// make error messages more useful.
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
	return slices.Clone(l.endpoints)
}

func (l *endpointList) set(endpoints []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.endpoints = slices.Clone(endpoints)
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

// silenceOf returns the detector that notices when an endpoint stops responding (see [silence]),
// creating the detector if necessary. The caller must hold l.mu.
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
		endpoint, _ := of.Address.Attributes.Value(endpointKey{}).(string)
		t.members = append(t.members, connected{endpoint, conn, silenceIn(of.Address.Attributes)})
	}
	slices.SortFunc(t.members, func(a, b connected) int { return cmp.Compare(a.endpoint, b.endpoint) })

	// Start at a random member, so that clients that start together do not all use the same one.
	t.next.Store(rand.Uint32N(uint32(len(t.members))))
	return t
}

// picker chooses the member for each call, in round-robin order. It skips members that have stopped
// responding (see [silence]). If no member is responding, for example because the cluster has lost its
// quorum, the picker uses all of them.
type picker struct {
	members []connected
	next    atomic.Uint32
}

type connected struct {
	endpoint string
	conn     balancer.SubConn
	silence  *silence
}

// Pick implements balancer.Picker. An ordinary call goes to the next member that is still responding.
// For each unresponsive member that it skips, Pick requests a probe, which is a background call that
// checks on that member (see [silence]). A probe always goes to the member that it is checking.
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
	if asked, ok := call.Ctx.Value(askedKey{}).(*string); ok {
		*asked = chosen.endpoint
	}
	return balancer.PickResult{SubConn: chosen.conn}, nil
}

// silence detects a member that accepts requests but never responds. That happens when the member's
// process is suspended, its host loses power, or it is cut off from the other members. The connection
// stays open, so gRPC would keep sending the member a share of the calls. gRPC's keep-alive pings do not
// help by themselves. They are sent only when a call has been waiting for 10 seconds, and a client with
// short timeouts never waits that long.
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
	// if no request has been sent since data last arrived from the member.
	since atomic.Int64

	probing atomic.Bool // whether a probe is in progress
	probes  chan<- *silence
}

// silentAfter is how long a member may leave a request unanswered before the client skips that member.
// The time is meant to be longer than a healthy member takes to respond, but shorter than a user is
// willing to wait.
const silentAfter = time.Second

// processStart is the instant from which silence.since is measured. It is set one second in the past so
// that a measured time is never 0, which silence.since uses to mean "no unanswered request".
var processStart = time.Now().Add(-time.Second)

// requestSent records the time at which a request was sent to the member. It does nothing if an earlier
// request is still unanswered.
func (s *silence) requestSent(now time.Duration) {
	if s != nil && s.since.Load() == 0 {
		s.since.CompareAndSwap(0, int64(now))
	}
}

// answered records that data has arrived from the member, which shows that the member is responding.
func (s *silence) answered() {
	if s != nil && s.since.Load() != 0 {
		s.since.Store(0)
	}
}

// lasts reports whether the member has left a request unanswered for longer than silentAfter.
func (s *silence) lasts(now time.Duration) bool {
	if s == nil {
		return false
	}
	since := s.since.Load()
	return since != 0 && now-time.Duration(since) > silentAfter
}

// probe asks the client to check on the member with a background call (see Client.probeSilent), unless
// such a call is already in progress. It never blocks.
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

// probeOf is the context key that marks a call as a probe, that is, a check on an unresponsive member.
// The value stored under the key is that member's *silence.
type probeOf struct{}

// probeSilent checks on members that have stopped responding, until the client is closed. It sends a
// linearizable read to each member whose detector arrives on probes. Any response marks the member as
// responsive again. If there is no response, the call stays open long enough for gRPC's keep-alive
// pings to fail and close the connection.
func (c *Client) probeSilent(probes <-chan *silence) {
	timeout := max(c.cfg.DialKeepAliveTime, 10*time.Second) + c.cfg.DialKeepAliveTimeout + time.Second
	var running sync.WaitGroup
	defer running.Wait()

	for {
		select {
		case <-c.lifetime.Done():
			return
		case s := <-probes:
			running.Go(func() {
				defer s.probing.Store(false)
				ctx, cancel := context.WithTimeout(context.WithValue(c.lifetime, probeOf{}, s), timeout)
				defer cancel()
				_, _ = stub.NewKVClient(c.conn).Range(ctx, &pb.RangeRequest{Key: []byte("health")})
			})
		}
	}
}

// silenceKey is the key of the gRPC address attribute that holds a member's [silence] detector. The
// attribute lets the picker and the member's connection share the same detector.
type silenceKey struct{}

func silenceIn(a *attributes.Attributes) *silence {
	s, _ := a.Value(silenceKey{}).(*silence)
	return s
}
