package serve

import (
	"errors"
	"net"
	"sync"
	"time"
)

const (
	// A client has sniffTimeout to show its protocol, in at most sniffBytes.
	sniffTimeout = 5 * time.Second
	sniffBytes   = 128

	// maxAcceptPause is the longest pause after a failed accept: the process may be out of
	// file descriptors for a while.
	maxAcceptPause = time.Second
)

// splitter distributes the connections of one listener to two queues: those of clients with a
// protocol, and all others.
//
// Invariants
//
//  1. Nothing is lost: the bytes that were read to decide are read again from the accepted connection.
//  2. A connection belongs to one owner: the splitter while it is pending, then the queue,
//     then the caller of Accept. close closes those of the splitter and the queues.
//  3. A silent connection does not delay others, and close does not wait for it.
type splitter struct {
	l              net.Listener
	protocol       protocol
	matching, rest *queue

	mu      sync.Mutex
	closed  bool
	pending map[net.Conn]struct{} // not decided yet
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

// serve accepts until the listener is closed, and returns its error; nil after close.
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

// admit starts to read from a new connection.
func (s *splitter) admit(c net.Conn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		_ = c.Close()
		return
	}
	s.pending[c] = struct{}{}
	s.wg.Add(1)
	go func() {
		defer s.wg.Done()
		s.dispatch(c)
	}()
}

// dispatch reads the protocol of a connection and puts it into a queue.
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

// sniff reads until the protocol is decided.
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

// close ends serve. Connections that were accepted from its queues stay open.
func (s *splitter) close() {
	s.mu.Lock()
	s.closed = true
	for c := range s.pending {
		_ = c.Close() // makes its sniff return
	}
	s.mu.Unlock()
	_ = s.l.Close()
	_ = s.matching.Close()
	_ = s.rest.Close()
}

// sniffed is a connection whose first bytes were read already.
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

// queue is a net.Listener of connections from the splitter.
type queue struct {
	addr  net.Addr
	conns chan net.Conn
	done  chan struct{}
	once  sync.Once
}

func newQueue(addr net.Addr) *queue {
	return &queue{addr: addr, conns: make(chan net.Conn), done: make(chan struct{})}
}

// put passes c to Accept, or closes it after Close.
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
