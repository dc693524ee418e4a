package limit

import (
	"container/list"
	"context"
	"net"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc/peer"
)

const (
	// minProgress is the number of bytes that a connection must transfer to count as active. If one
	// byte were enough, a client could keep a connection forever by sending a byte now and then.
	minProgress = 1 << 10

	// maxWrite is the maximum number of bytes passed to the operating system in one call. Progress is
	// recorded only when a write returns, so one large write would make a slow client look idle.
	maxWrite = 64 << 10
)

// A Conn is a connection that counts toward the connection limit of a [Limiter]. It keeps track of
// when it last made progress, which means transferring minProgress bytes or having a request served.
type Conn struct {
	net.Conn
	limiter    *Limiter
	element    *list.Element // its position in limiter.conns
	acceptedAt time.Time
	bcrypt     chan struct{} // the connection's own semaphore in RunBcrypt

	serving    atomic.Int32 // the number of requests that are being served
	wasServed  atomic.Bool  // whether a request has ever been served
	progressAt atomic.Int64 // the time of the last progress, as a Duration since acceptedAt
	bytes      atomic.Int64 // the number of bytes read and written since the last progress

	closeOnce sync.Once
	closeErr  error
}

// connAddr is a local address that also points to its connection. Neither gRPC nor net/http passes
// a request's connection to the handler, but both pass the local address.
type connAddr struct {
	net.Addr
	conn *Conn
}

// LocalAddr returns the local address, wrapped so that [ConnOf] can recover c from it.
func (c *Conn) LocalAddr() net.Addr {
	return connAddr{Addr: c.Conn.LocalAddr(), conn: c}
}

// ConnOf returns the client's connection, given the context of a gRPC call or an HTTP request. It
// returns nil if the connection does not belong to a Limiter.
func ConnOf(ctx context.Context) *Conn {
	var local any
	if p, ok := peer.FromContext(ctx); ok {
		local = p.LocalAddr
	} else {
		local = ctx.Value(http.LocalAddrContextKey)
	}
	if addr, ok := local.(connAddr); ok {
		return addr.conn
	}
	return forwardedConn(ctx)
}

// Read reads from the connection and counts the bytes read as activity.
func (c *Conn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.count(n)
	return n, err
}

// Write writes to the connection and counts the bytes written as activity.
func (c *Conn) Write(b []byte) (int, error) {
	written := 0
	for chunk := range slices.Chunk(b, maxWrite) {
		n, err := c.Conn.Write(chunk)
		written += n
		if err != nil {
			return written, err
		}
		c.count(n)
	}
	return written, nil
}

func (c *Conn) count(bytes int) {
	if c.bytes.Add(int64(bytes)) >= minProgress {
		c.recordProgress()
	}
}

func (c *Conn) recordProgress() {
	c.bytes.Store(0)
	c.progressAt.Store(int64(time.Since(c.acceptedAt)))
}

// inactiveFor returns how long c has been inactive. It returns zero while a request is being served,
// because the client is then waiting for the server.
func (c *Conn) inactiveFor() time.Duration {
	if c.serving.Load() > 0 {
		return 0
	}
	return time.Since(c.acceptedAt) - time.Duration(c.progressAt.Load())
}

// Close closes the connection, which makes room for another one.
func (c *Conn) Close() error {
	c.closeOnce.Do(func() {
		c.closeErr = c.Conn.Close()
		c.limiter.remove(c)
	})
	return c.closeErr
}

// Refuse closes the connection, logs the reason, and counts the refusal in a metric. It does nothing
// if c is nil.
func (c *Conn) Refuse(reason Refusal) {
	if c == nil {
		return
	}
	refusals.WithLabelValues(string(reason)).Inc()
	c.limiter.lg.Warn(logMessages[reason], "remote-addr", c.RemoteAddr().String())
	_ = c.Close()
}

// IsCrowded reports whether c's Limiter has more than three quarters of its maximum number of
// connections open. It returns false if c is nil.
func (c *Conn) IsCrowded() bool {
	if c == nil {
		return false
	}
	c.limiter.mu.Lock()
	defer c.limiter.mu.Unlock()
	return 4*c.limiter.conns.Len() > 3*c.limiter.maxConns
}
