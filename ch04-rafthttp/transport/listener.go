package transport

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"log/slog"
	"net"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

var rejected = promauto.NewCounter(prometheus.CounterOpts{
	Namespace: "insideetcd", Subsystem: "network", Name: "rejected_handshakes_total",
	Help: "Failed TLS handshakes with clients and peers, for example because of an invalid certificate.",
})

// A tlsListener runs each TLS handshake in its own goroutine, with a timeout. Accept returns only the
// connections whose handshake succeeded, and failures are logged. It is up to the underlying listener to
// limit the number of concurrent handshakes.
type tlsListener struct {
	net.Listener
	lg        *slog.Logger
	config    *tls.Config
	timeout   time.Duration
	ready     chan net.Conn   // delivers connections to Accept after their handshake
	ctx       context.Context // canceled by Close
	cancel    context.CancelFunc
	tasks     sync.WaitGroup
	acceptErr error         // the error that ended run; set before failed is closed
	failed    chan struct{} // closed when run has returned
}

// TLSListener wraps l in a listener that returns TLS connections whose handshake is already complete. If
// lg is nil, slog.Default is used.
func TLSListener(lg *slog.Logger, l net.Listener, info TLSInfo) (net.Listener, error) {
	config, err := info.ServerConfig()
	if err != nil {
		return nil, err
	}
	return newTLSListener(lg, l, config, handshakeTimeout), nil
}

func newTLSListener(lg *slog.Logger, l net.Listener, config *tls.Config, timeout time.Duration) *tlsListener {
	if lg == nil {
		lg = slog.Default()
	}
	t := &tlsListener{
		Listener: l,
		lg:       lg,
		config:   config,
		timeout:  timeout,
		ready:    make(chan net.Conn),
		failed:   make(chan struct{}),
	}
	t.ctx, t.cancel = context.WithCancel(context.Background())
	t.tasks.Go(t.run)
	return t
}

// acceptPause is how long to wait before trying again after Accept has failed.
const acceptPause = 100 * time.Millisecond

// run accepts connections until either this listener or the underlying one is closed.
func (t *tlsListener) run() {
	defer close(t.failed)
	for {
		c, err := t.Listener.Accept()
		if err == nil {
			t.tasks.Go(func() { t.handshake(c) })
			continue
		}
		if errors.Is(err, net.ErrClosed) {
			t.acceptErr = err
			return
		}

		// The system may have run out of file descriptors or buffers, which is temporary.
		select {
		case <-time.After(acceptPause):
		case <-t.ctx.Done():
			t.acceptErr = net.ErrClosed
			return
		}
	}
}

// handshake performs the TLS handshake on c and, if it succeeds, passes the connection to Accept.
func (t *tlsListener) handshake(c net.Conn) {
	ctx, cancel := context.WithTimeout(t.ctx, t.timeout)
	defer cancel()

	secured := tls.Server(&helloConn{Conn: c}, t.config)
	if err := secured.HandshakeContext(ctx); err != nil {
		// Do not count the failure as a rejection if the client hung up, or if this side closed the
		// connection to make room for a new one.
		if !errors.Is(err, net.ErrClosed) && !errors.Is(err, io.EOF) {
			rejected.Inc()
			t.lg.Warn("rejected connection", "remote-addr", c.RemoteAddr().String(), "error", err)
		}
		_ = c.Close()
		return
	}

	select {
	case t.ready <- secured:
	case <-t.ctx.Done():
		_ = c.Close()
	}
}

// Accept waits for a connection whose handshake is complete.
func (t *tlsListener) Accept() (net.Conn, error) {
	select {
	case c := <-t.ready:
		return c, nil
	case <-t.failed:
		return nil, t.acceptErr
	}
}

// Close closes the underlying listener, and aborts any handshakes in progress.
func (t *tlsListener) Close() error {
	err := t.Listener.Close()
	t.cancel()
	t.tasks.Wait()
	return err
}

// A helloConn is a connection that remembers the application protocols offered in the TLS ClientHello
// message, because crypto/tls does not keep that list.
type helloConn struct {
	net.Conn
	offered []string
}

// OfferedProtocols returns the application protocols that the client offered during the handshake (ALPN,
// RFC 7301). It returns nil if c did not come from a TLSListener.
func OfferedProtocols(c net.Conn) []string {
	if secured, ok := c.(*tls.Conn); ok {
		if below, ok := secured.NetConn().(*helloConn); ok {
			return below.offered
		}
	}
	return nil
}
