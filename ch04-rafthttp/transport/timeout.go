package transport

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"sync"
	"time"
)

// timeoutConn limits the time of each read and each write. A deadline that its user sets also
// counts, if it is earlier: otherwise a server's limit for a whole request would have no effect,
// and a client could send one byte at a time forever.
type timeoutConn struct {
	net.Conn
	read, write limit
}

func newTimeoutConn(c net.Conn, read, write time.Duration) *timeoutConn {
	return &timeoutConn{Conn: c, read: limit{perCall: read}, write: limit{perCall: write}}
}

// limit is the time limit of reads or of writes.
type limit struct {
	perCall time.Duration // 0 = no limit

	mu           sync.Mutex
	userDeadline time.Time // set by the user; zero = none
}

// begin sets the deadline of a call that begins now.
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

// setUserDeadline sets the user's deadline, also for a call in progress.
func (l *limit) setUserDeadline(end time.Time, set func(time.Time) error) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.userDeadline = end
	return set(end)
}

// Read is Conn.Read with the limits.
func (c *timeoutConn) Read(b []byte) (int, error) {
	if err := c.read.begin(c.Conn.SetReadDeadline); err != nil {
		return 0, err
	}
	return c.Conn.Read(b)
}

// Write is Conn.Write with the limits.
func (c *timeoutConn) Write(b []byte) (int, error) {
	if err := c.write.begin(c.Conn.SetWriteDeadline); err != nil {
		return 0, err
	}
	return c.Conn.Write(b)
}

// SetDeadline sets a deadline for all calls; zero removes it. The limit of each call stays.
func (c *timeoutConn) SetDeadline(t time.Time) error {
	return errors.Join(c.SetReadDeadline(t), c.SetWriteDeadline(t))
}

// SetReadDeadline is SetDeadline for reads.
func (c *timeoutConn) SetReadDeadline(t time.Time) error {
	return c.read.setUserDeadline(t, c.Conn.SetReadDeadline)
}

// SetWriteDeadline is SetDeadline for writes.
func (c *timeoutConn) SetWriteDeadline(t time.Time) error {
	return c.write.setUserDeadline(t, c.Conn.SetWriteDeadline)
}

// TimeoutListener returns a listener on whose connections a read or write fails when it takes
// longer. 0 means no limit.
func TimeoutListener(l net.Listener, readTimeout, writeTimeout time.Duration) net.Listener {
	return timeoutListener{l, readTimeout, writeTimeout}
}

type timeoutListener struct {
	net.Listener
	readTimeout, writeTimeout time.Duration
}

// Accept waits for the next connection.
func (l timeoutListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return newTimeoutConn(c, l.readTimeout, l.writeTimeout), nil
}

// Dialer makes connections: net.Dialer.DialContext, or one of memnet.
type Dialer func(ctx context.Context, network, addr string) (net.Conn, error)

// Client says how a round tripper connects.
type Client struct {
	TLS         TLSInfo
	DialTimeout time.Duration // for one connection; 0 = no limit
	Dial        Dialer        // nil means TCP

	// Of each read and each write; 0 = no limit.
	ReadTimeout, WriteTimeout time.Duration
	// IdleTimeout closes a connection that was not used for this time; 0 = never.
	IdleTimeout time.Duration
}

const (
	handshakeTimeout = 10 * time.Second
	bufferBytes      = 64 << 10 // for writes: raft's messages are large
)

// NewTransport returns a round tripper for the URLs of ParsePeerURL. It speaks HTTP/1.1 only, as
// members do.
func NewTransport(c Client) (*http.Transport, error) {
	var tlsConfig *tls.Config
	if !c.TLS.Empty() || c.TLS.InsecureSkipVerify {
		var err error
		tlsConfig, err = c.TLS.ClientConfig()
		if err != nil {
			return nil, err
		}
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
		// Reads use net/http's small buffer: a larger read does not use the buffer, so the body of
		// a stream is not copied.
		DisableCompression: true,
	}
	serveSockets(t)
	return t, nil
}
