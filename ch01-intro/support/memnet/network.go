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
	// be set before the first dial.
	RoundTrip time.Duration

	bufferBytes int

	mu        sync.Mutex
	changed   chan struct{} // closed and replaced when a link is healed
	listeners map[string]*listener
	links     map[*link]bool // the open connections
	cut       map[pair]bool
}

// A link is an open connection between two hosts, with one buffer for each direction.
type link struct {
	ends pair
	a, b *buffer
}

// A pair is an unordered pair of hosts, stored so that a ≤ b.
type pair struct{ a, b string }

func newPair(a, b string) pair { return pair{min(a, b), max(a, b)} }

// New returns a network whose connections have buffers of DefaultBufferBytes.
func New() *Network { return NewSize(DefaultBufferBytes) }

// NewSize is like [New], but uses the given buffer size. The minimum is one byte.
func NewSize(bufferBytes int) *Network {
	return &Network{
		bufferBytes: max(bufferBytes, 1),
		changed:     make(chan struct{}),
		listeners:   map[string]*listener{},
		links:       map[*link]bool{},
		cut:         map[pair]bool{},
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
	h.n.listeners[addr] = l
	return l, nil
}

// DialContext connects to the listener at addr. The network argument is ignored. If the link between
// the hosts is cut, DialContext blocks until the link is healed or ctx is done, as TCP does when its
// packets are lost.
func (h Host) DialContext(ctx context.Context, network, addr string) (net.Conn, error) {
	dialError := func(err error) error { return &net.OpError{Op: "dial", Net: "mem", Addr: Addr(addr), Err: err} }
	if h.n.RoundTrip > 0 {
		select {
		case <-time.After(h.n.RoundTrip):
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

// connect makes one attempt to connect to addr. If the link is cut, connect returns a channel instead
// of a connection. The channel is closed the next time any link is healed.
func (h Host) connect(addr string) (c net.Conn, healed <-chan struct{}, err error) {
	n := h.n
	n.mu.Lock()
	defer n.mu.Unlock()

	l := n.listeners[addr]
	switch {
	case l == nil:
		return nil, nil, ErrRefused
	case n.cut[newPair(h.name, l.h.name)]:
		return nil, n.changed, nil
	}

	k := &link{
		ends: newPair(h.name, l.h.name),
		a:    newBuffer(n.bufferBytes, n.RoundTrip/2),
		b:    newBuffer(n.bufferBytes, n.RoundTrip/2),
	}
	forget := func() {
		n.mu.Lock()
		defer n.mu.Unlock()
		delete(n.links, k)
	}
	here := &conn{in: k.a, out: k.b, local: Addr(h.name), remote: l.addr, forget: forget}
	there := &conn{in: k.b, out: k.a, local: l.addr, remote: Addr(h.name), forget: forget}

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
func (n *Network) Cut(a, b string) { n.setCut(newPair(a, b), true) }

// Heal undoes [Network.Cut], and delivers the bytes that were held back.
func (n *Network) Heal(a, b string) { n.setCut(newPair(a, b), false) }

func (n *Network) setCut(p pair, cut bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.cut[p] = cut
	for k := range n.links {
		if k.ends == p {
			k.a.change(func() { k.a.stuck = cut })
			k.b.change(func() { k.b.stuck = cut })
		}
	}
	if !cut {
		close(n.changed)
		n.changed = make(chan struct{})
	}
}

// Reset resets all connections between two hosts. Both sides get an error immediately.
func (n *Network) Reset(a, b string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for k := range n.links {
		if k.ends == newPair(a, b) {
			k.a.reset()
			k.b.reset()
			delete(n.links, k)
		}
	}
}

// Open returns the number of open connections. A connection is open until either end closes it.
func (n *Network) Open() int {
	n.mu.Lock()
	defer n.mu.Unlock()
	return len(n.links)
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
