package transport

import (
	"context"
	"errors"
	"net"
	"net/http"
	"sync"
	"time"
)

// A timeoutConn applies a timeout to each read and write, but never extends a deadline that the caller has
// set. If it did, every read would push back an HTTP server's deadline for the whole request, and a client
// could hold the connection forever by sending one byte at a time.
type timeoutConn struct {
	net.Conn
	read, write limit
}

func newTimeoutConn(c net.Conn, read, write time.Duration) *timeoutConn {
	return &timeoutConn{Conn: c, read: limit{perCall: read}, write: limit{perCall: write}}
}

// limit holds the timeout and the deadline for one direction of a connection.
type limit struct {
	perCall time.Duration // the timeout for each call, or 0 for none

	mu           sync.Mutex
	userDeadline time.Time // the deadline set by the caller, or the zero time for none
}

// begin computes the deadline for a read or write that is about to start, and calls set to install it.
func (l *limit) begin(set func(time.Time) error) error {
	if l.perCall == 0 {
		return nil
	}

	l.mu.Lock()
	defer l.mu.Unlock()
	at := time.Now().Add(l.perCall)
	if !l.userDeadline.IsZero() && l.userDeadline.Before(at) {
		at = l.userDeadline
	}
	return set(at)
}

// setUserDeadline stores the caller's deadline. It also calls set right away, so that the deadline applies to
// any read or write that is already in progress.
func (l *limit) setUserDeadline(end time.Time, set func(time.Time) error) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.userDeadline = end
	return set(end)
}

// Read implements net.Conn.
func (c *timeoutConn) Read(b []byte) (int, error) {
	if err := c.read.begin(c.Conn.SetReadDeadline); err != nil {
		return 0, err
	}
	return c.Conn.Read(b)
}

// Write implements net.Conn.
func (c *timeoutConn) Write(b []byte) (int, error) {
	if err := c.write.begin(c.Conn.SetWriteDeadline); err != nil {
		return 0, err
	}
	return c.Conn.Write(b)
}

// SetDeadline implements net.Conn. The per-call timeouts continue to apply, even if t is zero.
func (c *timeoutConn) SetDeadline(t time.Time) error {
	return errors.Join(c.SetReadDeadline(t), c.SetWriteDeadline(t))
}

// SetReadDeadline implements net.Conn.
func (c *timeoutConn) SetReadDeadline(t time.Time) error {
	return c.read.setUserDeadline(t, c.Conn.SetReadDeadline)
}

// SetWriteDeadline implements net.Conn.
func (c *timeoutConn) SetWriteDeadline(t time.Time) error {
	return c.write.setUserDeadline(t, c.Conn.SetWriteDeadline)
}

// TimeoutListener wraps l so that a read or write on one of its connections fails if it takes longer than
// the corresponding timeout. A timeout of 0 means no limit.
func TimeoutListener(l net.Listener, readTimeout, writeTimeout time.Duration) net.Listener {
	return timeoutListener{l, readTimeout, writeTimeout}
}

type timeoutListener struct {
	net.Listener
	readTimeout, writeTimeout time.Duration
}

// Accept implements net.Listener.
func (l timeoutListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return newTimeoutConn(c, l.readTimeout, l.writeTimeout), nil
}

// A Dialer opens a connection. It has the signature of net.Dialer.DialContext, and lets tests substitute
// an in-memory network.
type Dialer func(ctx context.Context, network, addr string) (net.Conn, error)

// Client holds the settings for NewTransport. A timeout of 0 means no limit.
type Client struct {
	TLS         TLSInfo
	DialTimeout time.Duration // limits the time to open a connection
	Dial        Dialer        // if nil, a net.Dialer is used

	// ReadTimeout and WriteTimeout limit each individual read and write.
	ReadTimeout, WriteTimeout time.Duration

	// IdleTimeout is how long an unused connection is kept open.
	IdleTimeout time.Duration
}

const (
	handshakeTimeout = 10 * time.Second
	bufferBytes      = 64 << 10 // the size of the write buffer; raft messages can be large
)

// NewTransport returns a round tripper that supports all the URL schemes that ParsePeerURL accepts. Like
// etcd's peer protocol, it uses only HTTP/1.1.
func NewTransport(c Client) (*http.Transport, error) {
	tlsConfig, err := c.TLS.ClientConfig()
	if err != nil {
		return nil, err
	}

	dial, proxy := c.Dial, http.ProxyFromEnvironment
	if dial == nil {
		dial = (&net.Dialer{KeepAlive: 30 * time.Second}).DialContext
	} else {
		proxy = nil
	}

	t := &http.Transport{
		Proxy: proxy,
		DialContext: func(ctx context.Context, network, addr string) (net.Conn, error) {
			if c.DialTimeout > 0 {
				var cancel context.CancelFunc
				ctx, cancel = context.WithTimeout(ctx, c.DialTimeout)
				defer cancel()
			}
			conn, err := dial(ctx, network, addr)
			if err != nil || c.ReadTimeout == 0 && c.WriteTimeout == 0 {
				return conn, err
			}
			return newTimeoutConn(conn, c.ReadTimeout, c.WriteTimeout), nil
		},
		TLSClientConfig:     tlsConfig,
		TLSHandshakeTimeout: handshakeTimeout,
		MaxIdleConnsPerHost: 8,
		IdleConnTimeout:     c.IdleTimeout,
		WriteBufferSize:     bufferBytes,
		// The read buffer keeps its small default size. Large reads then bypass it, so the body of
		// a stream is not copied.
		DisableCompression: true,
	}
	serveSockets(t)
	return t, nil
}
