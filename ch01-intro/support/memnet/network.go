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
	backlog            = 128 // connections that wait for Accept; more are refused
)

// ErrRefused is the error of a dial without a listener, or if too many connections wait for Accept.
var ErrRefused = errors.New("memnet: connection refused")

// Network connects hosts. All methods may be called from any goroutine.
type Network struct {
	// RoundTrip is how long a dial takes; bytes take half of it. It is set BEFORE the first dial.
	RoundTrip time.Duration

	bufferBytes int

	mu        sync.Mutex
	changed   chan struct{} // closed and replaced when a link is healed
	listeners map[string]*listener
	links     map[*link]bool // the open connections
	cut       map[pair]bool
}

// link is a connection with the hosts at its ends.
type link struct {
	ends pair
	a, b *buffer
}

// pair is two hosts; a ≤ b.
type pair struct{ a, b string }

func newPair(a, b string) pair { return pair{min(a, b), max(a, b)} }

// New returns a network whose connections have buffers of DefaultBufferBytes.
func New() *Network { return NewSize(DefaultBufferBytes) }

// NewSize is New with another buffer size, of at least one byte.
func NewSize(bufferBytes int) *Network {
	return &Network{
		bufferBytes: max(bufferBytes, 1), changed: make(chan struct{}),
		listeners: map[string]*listener{}, links: map[*link]bool{}, cut: map[pair]bool{},
	}
}

// Host is a computer in a network. It need not be created.
type Host struct {
	n    *Network
	name string
}

// Host returns the host with this name.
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

// DialContext connects to the listener of addr; network is ignored. If the link is cut, it waits
// until the link is healed or ctx ends, as TCP does when packets are lost.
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

// connect makes the connection. If the link is cut, it returns a channel that is closed when a link
// is healed.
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

// Cut stops all bytes between two hosts, in both directions, without an error.
func (n *Network) Cut(a, b string) { n.setCut(newPair(a, b), true) }

// Heal ends Cut; bytes that were held back arrive now.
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

// Reset resets all connections between two hosts; both sides get an error at once.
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

// Open returns how many connections are open. A connection counts until one end closes it.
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
	case <-l.closed: // checked first, so that no connection is accepted after Close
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
	for {
		select { // there are no new connections any more
		case c := <-l.incoming:
			_ = c.Close()
		default:
			return nil
		}
	}
}

// Addr returns the address of the listener.
func (l *listener) Addr() net.Addr { return l.addr }
