package limit

import (
	"container/list"
	"log/slog"
	"net"
	"runtime"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

const (
	// A connection that has been inactive for this long may be closed to make room for a new one.
	// silentTimeout applies until the connection's first request is served, and idleTimeout afterward.
	silentTimeout = 250 * time.Millisecond
	idleTimeout   = 2 * time.Second

	// retryInterval is how often a waiting Accept looks for a connection that it may close.
	retryInterval = 50 * time.Millisecond
)

// A Limiter caps the total number of open connections on its listeners. Clients, peers and
// monitoring each have their own Limiter, so that they never compete for connections. A Limiter is
// safe for concurrent use.
type Limiter struct {
	// SilentTimeout is how long a new connection may be inactive before it can be closed to make room.
	// It is 250 ms unless it is changed, which has to happen before the first call to Listener.
	SilentTimeout time.Duration

	lg       *slog.Logger
	maxConns int
	freed    chan struct{} // wakes a waiting Accept when a connection is closed
	bcrypt   chan struct{} // limits the number of concurrent hashes in RunBcrypt

	mu    sync.Mutex
	conns list.List // the open connections, as *Conn, oldest first
}

// NewLimiter returns a Limiter that allows up to maxConns connections. A value below 1 is treated
// as 1.
func NewLimiter(lg *slog.Logger, maxConns int) *Limiter {
	halfOfCPUs := max(1, runtime.GOMAXPROCS(0)/2)
	return &Limiter{
		SilentTimeout: silentTimeout,
		lg:            lg,
		maxConns:      max(1, maxConns),
		freed:         make(chan struct{}, 1),
		bcrypt:        make(chan struct{}, halfOfCPUs),
	}
}

// Listener wraps inner so that the connections it accepts count toward l's limit.
func (l *Limiter) Listener(inner net.Listener) net.Listener {
	return &listener{Listener: inner, limiter: l, closed: make(chan struct{})}
}

type listener struct {
	net.Listener
	limiter *Limiter
	once    sync.Once
	closed  chan struct{}
}

// Accept waits for the next connection, and then waits until the limiter has room for it.
// Meanwhile, further connections wait in the operating system's queue.
func (l *listener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}

	for {
		if added := l.limiter.add(c); added != nil {
			return added, nil
		}
		if victim := l.limiter.victim(); victim != nil {
			victim.Refuse(RefusedConnection)
			continue
		}

		select {
		case <-l.limiter.freed:
		case <-time.After(retryInterval):
		case <-l.closed:
			_ = c.Close()
			return nil, net.ErrClosed
		}
	}
}

// Close closes the listener, and interrupts an Accept that is waiting for room.
func (l *listener) Close() error {
	l.once.Do(func() { close(l.closed) })
	return l.Listener.Close()
}

// add registers c as an open connection and returns it wrapped in a Conn. It returns nil if the
// connection limit has been reached.
func (l *Limiter) add(c net.Conn) *Conn {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.conns.Len() >= l.maxConns {
		return nil
	}
	added := &Conn{Conn: c, limiter: l, acceptedAt: time.Now(), bcrypt: make(chan struct{}, 1)}
	added.element = l.conns.PushBack(added)
	return added
}

func (l *Limiter) remove(c *Conn) {
	l.mu.Lock()
	l.conns.Remove(c.element)
	l.mu.Unlock()

	select {
	case l.freed <- struct{}{}:
	default:
	}
}

// victim returns a connection that may be closed to make room, or nil if there is none. It chooses
// the oldest connection of one of two kinds:
//
//   - A silent connection has never had a request served. It is stuck in a handshake or in the
//     middle of its first request.
//   - An idle connection has had a request served, but now its client neither sends nor reads.
//
// Idle connections are closed first, because a client that seems silent may just be far away. But
// if most connections have never had a request served, someone is flooding the port, and the silent
// connections are closed first.
func (l *Limiter) victim() *Conn {
	l.mu.Lock()
	defer l.mu.Unlock()

	var silent, idle *Conn
	newConns := 0
	for e := l.conns.Front(); e != nil; e = e.Next() {
		c := e.Value.(*Conn)
		if c.wasServed.Load() {
			if idle == nil && c.inactiveFor() >= idleTimeout {
				idle = c
			}
			continue
		}
		newConns++
		if silent == nil && c.inactiveFor() >= l.SilentTimeout && !hasPending(c.Conn) {
			silent = c
		}
	}

	flooded := newConns > l.maxConns/2
	if silent != nil && (flooded || idle == nil) {
		return silent
	}
	return idle
}

// A Refusal is a reason for closing a client's connection. It is the label of the metric
// insideetcd_network_refused_clients_total.
type Refusal string

// These are the reasons for closing a connection.
const (
	RefusedConnection Refusal = "connection"
	RefusedSnapshot   Refusal = "snapshot"
)

var logMessages = map[Refusal]string{
	RefusedConnection: "closed an inactive connection to make room for a new one; see 'Limits for clients' in final/REFERENCE.md",
	RefusedSnapshot:   "closed a connection whose client does not read its snapshot",
}

var refusals = promauto.NewCounterVec(prometheus.CounterOpts{
	Name: "insideetcd_network_refused_clients_total",
	Help: "Connections that were closed to keep the server available to other clients, by reason.",
}, []string{"reason"})

func init() {
	// Export every reason from the start, so that an alert sees the first increase.
	for reason := range logMessages {
		refusals.WithLabelValues(string(reason))
	}
}
