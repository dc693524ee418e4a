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
	// minProgress is the number of bytes that count as progress. If a single byte did, a client could
	// keep a connection forever by sending one now and then.
	minProgress = 1 << 10

	// maxWrite is the most that is passed to the operating system in one call. A write reports its
	// progress only when it returns, so a large response would make a slow reader look idle.
	maxWrite = 64 << 10
)

// A Conn is a connection that counts toward the cap of a Limiter.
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

// connAddr is an address that leads back to its connection. Neither gRPC nor net/http gives a handler
// the connection of a request, but both give it the local address.
type connAddr struct {
	net.Addr
	conn *Conn
}

// LocalAddr returns the local address, in a form from which ConnOf can find c.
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

// Read reads from the connection and records the progress.
func (c *Conn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.count(n)
	return n, err
}

// Write writes to the connection and records the progress.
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

// inactiveFor returns the time since the last progress. It is zero while a request is being served,
// because then the client is waiting for the server.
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

// Refuse closes the connection, and logs and counts the reason. It does nothing if c is nil.
func (c *Conn) Refuse(reason Refusal) {
	if c == nil {
		return
	}
	refusals.WithLabelValues(string(reason)).Inc()
	c.limiter.lg.Warn(logMessages[reason], "remote-addr", c.RemoteAddr().String())
	_ = c.Close()
}

// IsCrowded reports whether c's Limiter has reached three quarters of its cap. It returns false if c
// is nil.
func (c *Conn) IsCrowded() bool {
	if c == nil {
		return false
	}
	c.limiter.mu.Lock()
	defer c.limiter.mu.Unlock()
	return 4*c.limiter.conns.Len() > 3*c.limiter.maxConns
}
