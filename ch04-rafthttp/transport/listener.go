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

// tlsListener makes TLS handshakes in goroutines of their own, each with a time limit. Accept
// returns connections after a successful handshake; a failed one is logged. The listener
// below limits the number of concurrent handshakes.
type tlsListener struct {
	net.Listener
	lg        *slog.Logger
	config    *tls.Config
	timeout   time.Duration
	ready     chan net.Conn
	ctx       context.Context // ends with Close
	cancel    context.CancelFunc
	tasks     sync.WaitGroup
	mu        sync.Mutex
	acceptErr error // why there will be no more connections
	failed    chan struct{}
}

// TLSListener returns a listener of TLS connections whose handshakes are complete. A nil lg
// means slog.Default().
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
		Listener: l, lg: lg, config: config, timeout: timeout,
		ready: make(chan net.Conn), failed: make(chan struct{}),
	}
	t.ctx, t.cancel = context.WithCancel(context.Background())
	t.tasks.Go(t.run)
	return t
}

// acceptPause is the pause after Accept has failed because the system has no free files or memory.
const acceptPause = 100 * time.Millisecond

// run accepts connections until the listener below is closed.
func (t *tlsListener) run() {
	defer close(t.failed)
	for {
		c, err := t.Listener.Accept()
		if err != nil {
			if !errors.Is(err, net.ErrClosed) { // as when all files or buffers of the machine are in use
				select {
				case <-time.After(acceptPause):
				case <-t.ctx.Done():
				}
				continue
			}
			t.mu.Lock()
			t.acceptErr = err
			t.mu.Unlock()
			return
		}
		t.tasks.Go(func() { t.handshake(c) })
	}
}

func (t *tlsListener) handshake(c net.Conn) {
	ctx, cancel := context.WithTimeout(t.ctx, t.timeout)
	defer cancel()
	secured := tls.Server(&helloConn{Conn: c}, t.config)
	if err := secured.HandshakeContext(ctx); err != nil {
		if !errors.Is(err, net.ErrClosed) && !errors.Is(err, io.EOF) { // closed for a new connection, or by the client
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
		t.mu.Lock()
		defer t.mu.Unlock()
		return nil, t.acceptErr
	}
}

// Close also ends handshakes in progress.
func (t *tlsListener) Close() error {
	err := t.Listener.Close()
	t.cancel()
	t.tasks.Wait()
	return err
}

// helloConn keeps a part of the client's first message that crypto/tls discards.
type helloConn struct {
	net.Conn
	offered []string
}

// OfferedProtocols returns the protocols that a client of a TLSListener has offered (ALPN, RFC 7301).
func OfferedProtocols(c net.Conn) []string {
	if secured, ok := c.(*tls.Conn); ok {
		if below, ok := secured.NetConn().(*helloConn); ok {
			return below.offered
		}
	}
	return nil
}
