package memnet

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"
)

const (
	// DefaultBufferBytes is the size of a connection's buffer in each direction.
	DefaultBufferBytes = 64 << 10

	// backlog is the maximum number of connections that can wait for Accept.
	backlog = 128
)

// ErrRefused is returned by a dial if there is no listener at the address, or if the listener's
// backlog is full.
var ErrRefused = errors.New("memnet: connection refused")

// A Network connects hosts. Its methods are safe for concurrent use.
type Network struct {
	// RoundTrip is how long a dial takes. Written bytes take half as long to arrive. RoundTrip must
	// be set before the first dial. [Network.SetDelay] adds to it for one pair of hosts.
	RoundTrip time.Duration

	bufferBytes int

	mu        sync.Mutex
	changed   chan struct{} // closed and replaced when a route changes
	listeners map[string]*listener
	hosts     map[string]string // for each address, the last host that has listened on it
	links     map[*link]bool    // the connections that are open at one end at least
	routes    map[direction]route
}

// A link is a connection between two hosts, with one buffer for each direction.
type link struct {
	dialed     direction // from the host that dialed to the one that listens
	out, in    *buffer   // for that direction, and for the opposite one
	closedEnds int
}

// connects reports whether the link is between the two given hosts.
func (k *link) connects(a, b string) bool {
	return k.dialed == direction{a, b} || k.dialed == direction{b, a}
}

// A direction identifies the traffic from one host to another.
type direction struct{ from, to string }

// A route describes what happens to the traffic in one direction.
type route struct {
	cut   bool
	delay time.Duration // in addition to half of Network.RoundTrip
}

// New returns a network whose connections have buffers of DefaultBufferBytes.
func New() *Network { return NewSize(DefaultBufferBytes) }

// NewSize is like [New], but uses the given buffer size. The minimum is one byte.
func NewSize(bufferBytes int) *Network {
	return &Network{
		bufferBytes: max(bufferBytes, 1),
		changed:     make(chan struct{}),
		listeners:   map[string]*listener{},
		hosts:       map[string]string{},
		links:       map[*link]bool{},
		routes:      map[direction]route{},
	}
}

// A Host is a machine on a [Network].
type Host struct {
	n    *Network
	name string
}

// Host returns the host with the given name. Hosts do not have to be registered in advance.
func (n *Network) Host(name string) Host { return Host{n, name} }

// Listen returns a listener for connections to addr.
func (h Host) Listen(addr string) (net.Listener, error) {
	h.n.mu.Lock()
	defer h.n.mu.Unlock()
	if h.n.listeners[addr] != nil {
		return nil, fmt.Errorf("memnet: listen %s: address already in use", addr)
	}
	l := &listener{h: h, addr: Addr(addr), incoming: make(chan *conn, backlog), closed: make(chan struct{})}
	h.n.listeners[addr], h.n.hosts[addr] = l, h.name
	return l, nil
}

// DialContext connects to the listener at addr. The network argument is ignored. If the link between
// the hosts is cut, DialContext blocks until the link is healed or ctx is done, as TCP does when its
// packets are lost.
func (h Host) DialContext(ctx context.Context, network, addr string) (net.Conn, error) {
	dialError := func(err error) error { return &net.OpError{Op: "dial", Net: "mem", Addr: Addr(addr), Err: err} }
	if roundTrip := h.roundTrip(addr); roundTrip > 0 {
		select {
		case <-time.After(roundTrip):
		case <-ctx.Done():
			return nil, dialError(ctx.Err())
		}
	}

	for {
		c, healed, err := h.connect(addr)
		if err != nil {
			return nil, dialError(err)
		}
		if healed == nil {
			return c, nil
		}

		select {
		case <-healed:
		case <-ctx.Done():
			return nil, dialError(ctx.Err())
		}
	}
}

// roundTrip returns how long a dial from h to addr takes.
func (h Host) roundTrip(addr string) time.Duration {
	h.n.mu.Lock()
	defer h.n.mu.Unlock()
	return h.n.RoundTrip + 2*h.n.routes[direction{h.name, h.n.hosts[addr]}].delay
}

// connect makes one attempt to connect to addr. If the link is cut, connect returns a channel instead
// of a connection. The channel is closed the next time any route changes.
func (h Host) connect(addr string) (c net.Conn, healed <-chan struct{}, err error) {
	n := h.n
	n.mu.Lock()
	defer n.mu.Unlock()

	l := n.listeners[addr]
	switch {
	case n.routes[direction{h.name, n.hosts[addr]}].cut: // not even a refusal can get through
		return nil, n.changed, nil
	case l == nil:
		return nil, nil, ErrRefused
	}

	out, in := newBuffer(n.bufferBytes), newBuffer(n.bufferBytes)
	k := &link{dialed: direction{h.name, l.h.name}, out: out, in: in}
	n.applyRoutes(k)
	forget := func() {
		n.mu.Lock()
		defer n.mu.Unlock()
		k.closedEnds++
		if k.closedEnds == 2 {
			delete(n.links, k)
		}
	}
	here := &conn{in: in, out: out, local: Addr(h.name), remote: l.addr, forget: sync.OnceFunc(forget)}
	there := &conn{in: out, out: in, local: l.addr, remote: Addr(h.name), forget: sync.OnceFunc(forget)}

	select {
	case l.incoming <- there:
	default:
		return nil, nil, ErrRefused
	}
	n.links[k] = true
	return here, nil, nil
}

// Cut stops all traffic between two hosts, in both directions. Neither side gets an error, and the
// bytes are held until [Network.Heal] is called.
func (n *Network) Cut(a, b string) {
	n.SetCut(a, b, true)
	n.SetCut(b, a, true)
}

// Heal undoes [Network.Cut], and delivers the bytes that were held back.
func (n *Network) Heal(a, b string) {
	n.SetCut(a, b, false)
	n.SetCut(b, a, false)
}

// SetCut is like [Network.Cut] or [Network.Heal], but affects only the traffic from one host to another.
func (n *Network) SetCut(from, to string, cut bool) {
	n.changeRoute(direction{from, to}, func(r *route) { r.cut = cut })
}

// SetDelay sets the extra time that bytes take between two hosts, in each direction. It also affects
// the connections that are already open.
func (n *Network) SetDelay(a, b string, delay time.Duration) {
	for _, d := range []direction{{a, b}, {b, a}} {
		n.changeRoute(d, func(r *route) { r.delay = delay })
	}
}

// changeRoute calls change to modify a route, applies the result to the open connections, and wakes the
// dials that are waiting.
func (n *Network) changeRoute(d direction, change func(*route)) {
	n.mu.Lock()
	defer n.mu.Unlock()
	r := n.routes[d]
	change(&r)
	n.routes[d] = r

	for k := range n.links {
		if k.connects(d.from, d.to) {
			n.applyRoutes(k)
		}
	}
	close(n.changed)
	n.changed = make(chan struct{})
}

// applyRoutes makes each buffer of a link behave as the route in its direction says. The caller must hold n.mu.
func (n *Network) applyRoutes(k *link) {
	apply := func(b *buffer, r route) {
		b.change(func() { b.stuck, b.delay = r.cut, n.RoundTrip/2+r.delay })
	}
	apply(k.out, n.routes[k.dialed])
	apply(k.in, n.routes[direction{k.dialed.to, k.dialed.from}])
}

// Reset resets all connections between two hosts. Both sides get an error immediately.
func (n *Network) Reset(a, b string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for k := range n.links {
		if k.connects(a, b) {
			k.out.reset()
			k.in.reset()
			delete(n.links, k)
		}
	}
}

// Open returns the number of open connections. A connection is open until either end closes it.
func (n *Network) Open() (count int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for k := range n.links {
		if k.closedEnds == 0 {
			count++
		}
	}
	return count
}

type listener struct {
	h        Host
	addr     Addr
	incoming chan *conn
	closed   chan struct{} // closed under Network.mu
}

// Accept waits for the next connection.
func (l *listener) Accept() (net.Conn, error) {
	select {
	case <-l.closed: // check this first, so that no connection is accepted after Close
		return nil, l.closedError()
	default:
	}
	select {
	case c := <-l.incoming:
		return c, nil
	case <-l.closed:
		return nil, l.closedError()
	}
}

func (l *listener) closedError() error {
	return &net.OpError{Op: "accept", Net: "mem", Addr: l.addr, Err: net.ErrClosed}
}

// Close frees the address, and closes the connections that were not accepted.
func (l *listener) Close() error {
	l.h.n.mu.Lock()
	if l.h.n.listeners[string(l.addr)] != l {
		l.h.n.mu.Unlock()
		return l.closedError()
	}
	delete(l.h.n.listeners, string(l.addr))
	close(l.closed)
	l.h.n.mu.Unlock()

	// No more connections can arrive now, so it is enough to drain the channel once.
	for {
		select {
		case c := <-l.incoming:
			_ = c.Close()
		default:
			return nil
		}
	}
}

// Addr returns the address of the listener.
func (l *listener) Addr() net.Addr { return l.addr }
