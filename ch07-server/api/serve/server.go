package serve

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"syscall"
	"time"

	"google.golang.org/grpc"

	"insideetcd/ch04-rafthttp/transport"
	"insideetcd/ch07-server/api/limit"
)

const (
	// headerTimeout is how long an HTTP client may take to send the header of a request. There is
	// no limit on the whole request, because watches and other streams are open-ended.
	headerTimeout = 5 * time.Second

	// headerBytes is the maximum size of a request header.
	headerBytes = 64 << 10

	// connectionWindowBytes is the flow control window of an HTTP/2 connection that net/http serves.
	// Unlike gRPC's own transport, net/http counts data against this window until a handler reads it. A
	// stream whose handler has stopped reading holds up to 1 MiB, so with the default window of 1 MiB,
	// one such stream would block every other call on the connection. The window allocates no memory.
	// net/http documents a maximum of 4 MiB, but accepts more.
	connectionWindowBytes = 1 << 30

	// httpDrainTimeout is how long HTTP requests in progress may take to finish when the server
	// stops.
	httpDrainTimeout = 500 * time.Millisecond
)

// A Server serves gRPC and HTTP to clients. Listeners may be added while it is running.
type Server struct {
	loops
	lg     *slog.Logger
	grpc   *grpc.Server
	client *http.Server
}

// New returns a Server that passes gRPC calls to g and all other requests to clientHTTP. The Server
// has no listeners yet. If lg is nil, slog.Default() is used.
func New(lg *slog.Logger, g *grpc.Server, clientHTTP http.Handler) *Server {
	if lg == nil {
		lg = slog.Default()
	}

	handler := route(g, limit.Protect(clientHTTP))
	s := &Server{loops: newLoops(), lg: lg, grpc: g, client: httpServer(lg, handler)}
	s.client.ConnContext = func(ctx context.Context, c net.Conn) context.Context {
		return context.WithValue(ctx, connKey{}, c)
	}

	s.client.HTTP2 = &http.HTTP2Config{MaxReceiveBufferPerConnection: connectionWindowBytes}
	s.client.Protocols = new(http.Protocols)
	s.client.Protocols.SetHTTP1(true)
	s.client.Protocols.SetHTTP2(true)
	s.client.Protocols.SetUnencryptedHTTP2(true) // the splitter hides TLS from net/http
	return s
}

// SetMaxStreams limits the number of concurrent requests on an HTTP/2 connection that net/http
// serves. The gRPC server has a separate limit. SetMaxStreams must be called before any listener is
// added.
func (s *Server) SetMaxStreams(n uint32) {
	s.client.HTTP2.MaxConcurrentStreams = int(min(n, math.MaxInt32))
}

type connKey struct{}

// route returns a handler that passes gRPC calls to g and all other requests to h. On a listener
// that serves only HTTP, everything goes to h. The handler also sets r.TLS, which net/http leaves nil
// if the *tls.Conn is wrapped in another type.
func route(g *grpc.Server, h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		c := r.Context().Value(connKey{}).(net.Conn)
		r.TLS = tlsOf(c)

		_, isSplit := c.(*sniffed)
		if isSplit && r.ProtoMajor == 2 && strings.HasPrefix(r.Header.Get("Content-Type"), "application/grpc") {
			g.ServeHTTP(w, r)
			return
		}
		h.ServeHTTP(w, r)
	})
}

func httpServer(lg *slog.Logger, h http.Handler) *http.Server {
	return &http.Server{
		Handler:           h,
		ReadHeaderTimeout: headerTimeout,
		MaxHeaderBytes:    headerBytes,
		ErrorLog:          slog.NewLogLogger(lg.Handler(), slog.LevelDebug),
	}
}

// ServeClients starts serving gRPC and HTTP on l in the background. l may be a
// [transport.TLSListener].
func (s *Server) ServeClients(l net.Listener) {
	split := newSplitter(l, onlyGRPC)
	s.serve(l, split.close,
		func() error { return s.grpc.Serve(split.matching) },
		func() error { return s.client.Serve(split.rest) },
		split.serve)
}

// ServeMixed is like ServeClients, but accepts both TLS and plaintext connections on l, so that
// clients can be migrated to TLS one at a time. It returns an error if the TLS settings are
// invalid.
func (s *Server) ServeMixed(l net.Listener, info transport.TLSInfo) error {
	split := newSplitter(l, overTLS)
	secured, err := transport.TLSListener(s.lg, split.matching, info)
	if err != nil {
		return err
	}
	s.serve(l, split.close, split.serve)
	s.ServeClients(secured)
	s.ServeClients(split.rest)
	return nil
}

// ServeWeb starts serving only HTTP on l in the background.
func (s *Server) ServeWeb(l net.Listener) {
	s.serve(l, nil, func() error { return s.client.Serve(l) })
}

// ServeGRPC starts serving only gRPC on l in the background.
func (s *Server) ServeGRPC(l net.Listener) {
	s.serve(l, nil, func() error { return s.grpc.Serve(l) })
}

// StopClients shuts down gracefully. It stops accepting connections, waits for the calls in
// progress until ctx is done, and then closes whatever is left. Watches and other streams have to
// be ended by the services that own them. HTTP requests get less time than gRPC calls, because HTTP
// requests are short, and one that the client never completes would otherwise hold up the shutdown.
func (s *Server) StopClients(ctx context.Context) {
	s.beginStop()

	// HTTP stops first, because GracefulStop cancels the calls that came through net/http.
	short, cancel := context.WithTimeout(ctx, httpDrainTimeout)
	defer cancel()
	_ = s.client.Shutdown(short) // if this times out, Close takes care of the rest
	_ = s.client.Close()

	graceful := make(chan struct{})
	go func() {
		defer close(graceful)
		s.grpc.GracefulStop()
	}()
	select {
	case <-graceful:
	case <-ctx.Done():
		s.grpc.Stop()
		<-graceful
	}
}

// Stop closes all remaining connections, and waits for the serving goroutines to exit.
func (s *Server) Stop() {
	s.beginStop()
	_ = s.client.Close() // comes first because gRPC waits for calls that may be blocked in net/http
	s.grpc.Stop()
	s.wait()
}

// windowsAddrInUse is WSAEADDRINUSE, which Windows returns instead of EADDRINUSE.
const windowsAddrInUse = syscall.Errno(10048)

// Listen opens a TCP listener for http://HOST:PORT, or a Unix socket for unix://PATH. It treats
// https and unixs the same way, and leaves it to the caller to add TLS. Listening is separate from
// serving so that a port that is already in use is detected before anything is written to disk.
func Listen(u url.URL) (net.Listener, error) {
	addr := u.Host
	if u.Scheme == "unix" || u.Scheme == "unixs" {
		addr += u.Path
	}
	l, err := transport.Listen(u.Scheme, addr)
	switch {
	case err == nil:
		return l, nil
	case errors.Is(err, syscall.EADDRINUSE), errors.Is(err, windowsAddrInUse):
		return nil, fmt.Errorf("cannot listen on %s: %w; stop the process that uses it or choose another URL",
			u.String(), err)
	}
	return nil, fmt.Errorf("cannot listen on %s: %w", u.String(), err)
}

// loops manages the goroutines that serve a server's listeners.
type loops struct {
	errc chan error // receives the first error from any listener
	wg   sync.WaitGroup

	mu        sync.Mutex
	stopping  bool
	listeners []net.Listener
	closers   []func()
}

func newLoops() loops { return loops{errc: make(chan error, 1)} }

// serve starts one goroutine for each of the given functions, which serve the connections from l.
// If stopAccepting is not nil, beginStop will call it.
func (s *loops) serve(l net.Listener, stopAccepting func(), run ...func() error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.stopping {
		_ = l.Close()
		return
	}

	s.listeners = append(s.listeners, l)
	if stopAccepting != nil {
		s.closers = append(s.closers, stopAccepting)
	}

	s.wg.Add(len(run))
	for _, loop := range run {
		go func() {
			defer s.wg.Done()
			s.ended(l, loop())
		}()
	}
}

// ended is called when a goroutine that was serving l returns. It sends any error on the Err
// channel, unless the server is being stopped.
func (s *loops) ended(l net.Listener, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.stopping || err == nil || errors.Is(err, http.ErrServerClosed) {
		return
	}
	select {
	case s.errc <- fmt.Errorf("serving %s: %w", l.Addr(), err):
	default: // an earlier error is already waiting
	}
}

// Err returns a channel that receives an error if a listener fails before Stop is called.
func (s *loops) Err() <-chan error { return s.errc }

// beginStop stops accepting connections.
func (s *loops) beginStop() {
	s.mu.Lock()
	s.stopping = true
	closers := s.closers
	s.mu.Unlock()

	for _, stopAccepting := range closers {
		stopAccepting()
	}
}

// wait closes the listeners, and waits for the goroutines that serve them to exit.
func (s *loops) wait() {
	s.mu.Lock()
	listeners := s.listeners
	s.mu.Unlock()

	for _, l := range listeners {
		_ = l.Close() // most have been closed already
	}
	s.wg.Wait()
}
