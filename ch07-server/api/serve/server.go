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
	// headerTimeout limits the time in which an HTTP client sends the header of a request. There is no
	// limit for whole requests, because peers send streams.
	headerTimeout = 5 * time.Second
	headerBytes   = 64 << 10
	// httpDrainTimeout limits the time of running HTTP requests when the server stops.
	httpDrainTimeout = 500 * time.Millisecond
)

// Server serves clients until Stop. Listeners may be added while it runs.
type Server struct {
	loops
	lg     *slog.Logger
	grpc   *grpc.Server
	client *http.Server
}

// New returns a Server with g and clientHTTP, without a listener. nil logs to slog's default.
func New(lg *slog.Logger, g *grpc.Server, clientHTTP http.Handler) *Server {
	if lg == nil {
		lg = slog.Default()
	}
	handler := route(g, limit.Protect(clientHTTP))
	s := &Server{loops: newLoops(), lg: lg, grpc: g, client: httpServer(lg, handler)}
	s.client.ConnContext = func(ctx context.Context, c net.Conn) context.Context {
		return context.WithValue(ctx, connKey{}, c)
	}
	s.client.Protocols = new(http.Protocols)
	s.client.Protocols.SetHTTP1(true)
	s.client.Protocols.SetHTTP2(true)
	s.client.Protocols.SetUnencryptedHTTP2(true) // net/http does not see the TLS below the splitter
	return s
}

// SetMaxStreams sets the number of open requests on an HTTP/2 connection that net/http serves; the
// gRPC server has its own. It is called BEFORE there is a listener.
func (s *Server) SetMaxStreams(n uint32) {
	s.client.HTTP2 = &http.HTTP2Config{MaxConcurrentStreams: int(min(n, math.MaxInt32))}
}

type connKey struct{}

// route passes gRPC calls that come from the splitter to g, and all other requests to h. It adds the
// TLS state, which net/http does only for a *tls.Conn.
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

// ServeClients serves gRPC and HTTP on l, which may be a transport.TLSListener. It returns at once.
func (s *Server) ServeClients(l net.Listener) {
	split := newSplitter(l, onlyGRPC)
	s.serve(l, split.close,
		func() error { return s.grpc.Serve(split.matching) },
		func() error { return s.client.Serve(split.rest) },
		split.serve)
}

// ServeMixed serves clients with TLS and clients without on l, so that clients can change to TLS one
// by one. It returns at once. An error means wrong TLS settings.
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

// ServeWeb serves only HTTP on l. It returns at once.
func (s *Server) ServeWeb(l net.Listener) {
	s.serve(l, nil, func() error { return s.client.Serve(l) })
}

// ServeGRPC serves only gRPC on l. It returns at once.
func (s *Server) ServeGRPC(l net.Listener) {
	s.serve(l, nil, func() error { return s.grpc.Serve(l) })
}

// StopClients stops serving clients: it accepts no new connections, waits for running calls until ctx
// ends, and then closes the rest. Watches and other streams have to be ended by their server. HTTP has
// less time: its requests are short, and a connection with an incomplete request would never end.
func (s *Server) StopClients(ctx context.Context) {
	s.beginStop()
	// HTTP stops first, because GracefulStop cancels the calls that came through net/http.
	short, cancel := context.WithTimeout(ctx, httpDrainTimeout)
	defer cancel()
	_ = s.client.Shutdown(short) // after the timeout, Close ends the rest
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

// Stop closes the remaining connections and waits for the goroutines of s.
func (s *Server) Stop() {
	s.beginStop()
	_ = s.client.Close() // first: gRPC waits for its calls, which may be blocked in a write of net/http
	s.grpc.Stop()
	s.wait()
}

// Listen opens the listener for a URL: http://HOST:PORT is a TCP port, unix://PATH a socket. https and
// unixs are the same; the caller adds TLS. Listen is separate so that a port in use is found before
// anything is written to disk.
func Listen(u url.URL) (net.Listener, error) {
	addr := u.Host
	if u.Scheme == "unix" || u.Scheme == "unixs" {
		addr += u.Path
	}
	l, err := transport.Listen(u.Scheme, addr)
	switch {
	case err == nil:
		return l, nil
	case errors.Is(err, syscall.EADDRINUSE):
		return nil, fmt.Errorf("cannot listen on %s: %w; stop the process that uses it or choose another URL", u.String(), err)
	}
	return nil, fmt.Errorf("cannot listen on %s: %w", u.String(), err)
}

// loops are the goroutines that serve listeners.
type loops struct {
	errc chan error // the first failure of a listener
	wg   sync.WaitGroup

	mu        sync.Mutex
	stopping  bool
	listeners []net.Listener
	closers   []func()
}

func newLoops() loops { return loops{errc: make(chan error, 1)} }

// serve runs each function of run in its own goroutine, with connections of l. beginStop calls
// stopAccepting, if it is not nil.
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

// ended reports a loop that ended without being stopped.
func (s *loops) ended(l net.Listener, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.stopping || err == nil || errors.Is(err, http.ErrServerClosed) {
		return
	}
	select {
	case s.errc <- fmt.Errorf("serving %s: %w", l.Addr(), err):
	default: // the first failure already ends the server
	}
}

// Err delivers the first failure of a listener before Stop.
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

// wait closes the listeners and waits for the goroutines.
func (s *loops) wait() {
	s.mu.Lock()
	listeners := s.listeners
	s.mu.Unlock()
	for _, l := range listeners {
		_ = l.Close() // most are closed already
	}
	s.wg.Wait()
}
