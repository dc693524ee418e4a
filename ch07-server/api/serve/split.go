package serve

import (
	"errors"
	"net"
	"sync"
	"time"
)

const (
	// A client must reveal its protocol within sniffTimeout, and within its first sniffBytes bytes.
	sniffTimeout = 5 * time.Second
	sniffBytes   = 128

	// maxAcceptPause is the longest pause before retrying after Accept has failed, which happens
	// when the process has run out of file descriptors.
	maxAcceptPause = time.Second
)

// A splitter divides the connections from one listener between two queues. Connections that speak a
// given protocol go to the matching queue, and all others go to the rest queue.
//
// Invariants:
//  1. No data is lost. The bytes that were read to make the decision are returned again by the
//     accepted connection.
//  2. A connection has one owner at a time: first the splitter, then a queue, and finally the
//     caller of Accept. Closing the splitter closes the connections that it and its queues own.
//  3. A connection that sends nothing delays neither the other connections nor the close method.
type splitter struct {
	l              net.Listener
	protocol       protocol
	matching, rest *queue

	mu      sync.Mutex
	closed  bool
	pending map[net.Conn]struct{} // connections whose protocol is not known yet
	wg      sync.WaitGroup
}

func newSplitter(l net.Listener, p protocol) *splitter {
	return &splitter{
		l:        l,
		protocol: p,
		matching: newQueue(l.Addr()),
		rest:     newQueue(l.Addr()),
		pending:  map[net.Conn]struct{}{},
	}
}

// serve accepts connections until the listener is closed. It returns nil if the listener was closed
// by the splitter's close method, and the listener's error otherwise.
func (s *splitter) serve() error {
	defer s.wg.Wait()
	pause := time.Duration(0)
	for {
		c, err := s.l.Accept()
		switch {
		case err == nil:
			pause = 0
			s.admit(c)
		case s.isClosed():
			return nil
		case errors.Is(err, net.ErrClosed):
			return err
		default:
			pause = min(max(2*pause, 5*time.Millisecond), maxAcceptPause)
			time.Sleep(pause)
		}
	}
}

// admit starts a goroutine that dispatches a new connection.
func (s *splitter) admit(c net.Conn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		_ = c.Close()
		return
	}

	s.pending[c] = struct{}{}
	s.wg.Go(func() { s.dispatch(c) })
}

// dispatch determines the protocol of a connection, and puts it in the corresponding queue.
func (s *splitter) dispatch(c net.Conn) {
	head, speaks, err := sniff(c, s.protocol)
	s.mu.Lock()
	delete(s.pending, c)
	s.mu.Unlock()
	if err != nil {
		_ = c.Close()
		return
	}

	to := s.rest
	if speaks {
		to = s.matching
	}
	to.put(&sniffed{Conn: c, head: head})
}

// sniff reads from c until p can tell whether c speaks the protocol. It returns the bytes that it
// has read.
func sniff(c net.Conn, p protocol) (head []byte, speaks bool, err error) {
	if err := c.SetReadDeadline(time.Now().Add(sniffTimeout)); err != nil {
		return nil, false, err
	}

	buf := make([]byte, sniffBytes)
	n := 0
	for {
		m, err := c.Read(buf[n:])
		n += m
		if speaks, decided := p(c, buf[:n]); decided || n == len(buf) {
			return buf[:n], speaks, c.SetReadDeadline(time.Time{})
		}
		if err != nil {
			return nil, false, err
		}
	}
}

func (s *splitter) isClosed() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.closed
}

// close stops the splitter and makes its serve method return. Connections that have already been
// accepted from the queues stay open.
func (s *splitter) close() {
	s.mu.Lock()
	s.closed = true
	for c := range s.pending {
		_ = c.Close() // interrupts sniff
	}
	s.mu.Unlock()

	_ = s.l.Close()
	_ = s.matching.Close()
	_ = s.rest.Close()
}

// sniffed is a connection whose first bytes, head, have already been read to determine its protocol.
// Its Read method returns those bytes again before any others.
type sniffed struct {
	net.Conn
	head []byte
}

func (c *sniffed) Read(b []byte) (int, error) {
	if len(c.head) > 0 {
		n := copy(b, c.head)
		c.head = c.head[n:]
		return n, nil
	}
	return c.Conn.Read(b)
}

// A queue is a [net.Listener] that gets its connections from a splitter.
type queue struct {
	addr  net.Addr
	conns chan net.Conn
	done  chan struct{}
	once  sync.Once
}

func newQueue(addr net.Addr) *queue {
	return &queue{addr: addr, conns: make(chan net.Conn), done: make(chan struct{})}
}

// put hands c to a caller of Accept. If the queue is closed first, put closes c instead.
func (q *queue) put(c net.Conn) {
	select {
	case q.conns <- c:
	case <-q.done:
		_ = c.Close()
	}
}

// Accept implements net.Listener.
func (q *queue) Accept() (net.Conn, error) {
	select {
	case c := <-q.conns:
		return c, nil
	case <-q.done:
		return nil, net.ErrClosed
	}
}

// Close implements net.Listener.
func (q *queue) Close() error {
	q.once.Do(func() { close(q.done) })
	return nil
}

// Addr implements net.Listener.
func (q *queue) Addr() net.Addr { return q.addr }
