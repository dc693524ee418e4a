package memnet

import (
	"bytes"
	"cmp"
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"time"
)

// errReset is returned by operations on a connection that has been reset.
var errReset = errors.New("memnet: connection reset by peer")

// An Addr is the address of a listener or, at the dialing end of a connection, the name of the host.
type Addr string

// Network returns "mem".
func (Addr) Network() string { return "mem" }

// String returns the address.
func (a Addr) String() string { return string(a) }

// conn is one end of a connection.
type conn struct {
	in, out       *buffer
	local, remote Addr
	forget        func() // tells the network that this end is closed
}

var _ net.Conn = (*conn)(nil)

// Read blocks until data arrives from the other end or an error occurs.
func (c *conn) Read(p []byte) (int, error) {
	n, err := c.in.read(p)
	return n, c.explain("read", err)
}

// Write blocks until all of p has been buffered, or an error occurs.
func (c *conn) Write(p []byte) (int, error) {
	n, err := c.out.write(p)
	return n, c.explain("write", err)
}

// Close closes the connection. The other end can still read the bytes that have already been written.
func (c *conn) Close() error {
	c.out.closeWrite()
	c.in.closeRead()
	c.forget()
	return nil
}

// explain wraps err in a *net.OpError, as package net does, so that callers can use Timeout and
// errors.Is. It returns io.EOF unchanged.
func (c *conn) explain(op string, err error) error {
	if err == nil || !errors.Is(err, net.ErrClosed) && !errors.Is(err, errReset) && !isTimeout(err) {
		return err
	}
	return &net.OpError{Op: op, Net: "mem", Source: c.local, Addr: c.remote, Err: err}
}

func isTimeout(err error) bool {
	e, ok := errors.AsType[net.Error](err)
	return ok && e.Timeout()
}

// LocalAddr returns the address of this end.
func (c *conn) LocalAddr() net.Addr { return c.local }

// RemoteAddr returns the address of the other end.
func (c *conn) RemoteAddr() net.Addr { return c.remote }

// SetDeadline implements [net.Conn].
func (c *conn) SetDeadline(t time.Time) error {
	return errors.Join(c.SetReadDeadline(t), c.SetWriteDeadline(t))
}

// SetReadDeadline implements [net.Conn].
func (c *conn) SetReadDeadline(t time.Time) error {
	c.in.change(func() { c.in.readDeadline = t })
	return nil
}

// SetWriteDeadline implements [net.Conn].
func (c *conn) SetWriteDeadline(t time.Time) error {
	c.out.change(func() { c.out.writeDeadline = t })
	return nil
}

// A buffer holds the bytes traveling in one direction of a connection.
//
// Invariants:
//  1. The buffer holds at most limit bytes.
//  2. Bytes written before closeWrite are read before io.EOF is returned.
//  3. Every update that could unblock a call closes b.changed, which wakes all blocked calls.
type buffer struct {
	mu      sync.Mutex
	changed chan struct{} // closed and replaced whenever the fields below change

	data     bytes.Buffer
	limit    int
	writeErr error // if not nil, returned by all further writes
	readErr  error // if not nil, returned by reads once there are no bytes left

	delay    time.Duration // time until written bytes become readable
	inFlight int           // number of bytes at the end that are not readable yet

	stuck         bool // whether the link is cut, which blocks reads
	readDeadline  time.Time
	writeDeadline time.Time
}

func newBuffer(size int) *buffer {
	return &buffer{limit: size, changed: make(chan struct{})}
}

// change calls f while holding the lock, and then wakes all blocked calls.
func (b *buffer) change(f func()) {
	b.mu.Lock()
	defer b.mu.Unlock()
	f()
	b.wake()
}

func (b *buffer) wake() {
	close(b.changed)
	b.changed = make(chan struct{})
}

// closeWrite ends the stream. The reader gets the remaining bytes, followed by io.EOF.
func (b *buffer) closeWrite() {
	b.change(func() {
		b.writeErr = cmp.Or(b.writeErr, net.ErrClosed)
		b.readErr = cmp.Or(b.readErr, io.EOF)
	})
}

// closeRead closes the reading end. The remaining bytes are discarded, and further writes fail, although
// the writer does not find out while the link is cut.
func (b *buffer) closeRead() {
	b.change(func() {
		b.readErr = net.ErrClosed
		b.data.Reset()
	})
}

// reset makes all reads and writes fail immediately, like a TCP reset.
func (b *buffer) reset() {
	b.change(func() {
		if b.readErr != net.ErrClosed {
			b.readErr = errReset
		}
		if b.writeErr != net.ErrClosed {
			b.writeErr = errReset
		}
		b.data.Reset()
	})
}

// read blocks until it can return some bytes or an error.
func (b *buffer) read(p []byte) (n int, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for {
		switch {
		case b.readErr == net.ErrClosed || b.readErr == errReset:
			return 0, b.readErr
		case expired(b.readDeadline):
			return 0, os.ErrDeadlineExceeded
		case len(p) == 0:
			return 0, nil
		case b.stuck:
			// Wait for the link to be healed.
		case b.data.Len() > b.inFlight:
			n = b.take(p)
			b.wake()
			return n, nil
		case b.data.Len() == 0 && b.readErr != nil:
			return 0, b.readErr
		}
		b.wait(b.readDeadline)
	}
}

// write blocks until all of p is in the buffer, or an error occurs.
func (b *buffer) write(p []byte) (n int, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for {
		switch {
		case b.writeErr != nil:
			return n, b.writeErr
		case b.readErr == net.ErrClosed && !b.stuck:
			return n, errReset
		case expired(b.writeDeadline):
			return n, os.ErrDeadlineExceeded
		case n == len(p):
			return n, nil
		case b.data.Len() < b.limit:
			n += b.put(p[n:])
			continue
		}
		b.wait(b.writeDeadline)
	}
}

func (b *buffer) take(p []byte) int {
	return copy(p, b.data.Next(min(len(p), b.data.Len()-b.inFlight)))
}

func (b *buffer) put(p []byte) int {
	n := min(len(p), b.limit-b.data.Len())
	b.data.Write(p[:n])

	if b.delay > 0 {
		b.inFlight += n
		time.AfterFunc(b.delay, func() { b.change(func() { b.inFlight -= n }) })
	} else {
		b.wake()
	}
	return n
}

// wait releases the lock until something changes or the deadline passes.
func (b *buffer) wait(deadline time.Time) {
	changed := b.changed
	b.mu.Unlock()
	defer b.mu.Lock()
	if deadline.IsZero() {
		<-changed
		return
	}
	timer := time.NewTimer(time.Until(deadline))
	defer timer.Stop()
	select {
	case <-changed:
	case <-timer.C:
	}
}

func expired(deadline time.Time) bool {
	return !deadline.IsZero() && !time.Now().Before(deadline)
}
