package serve

import (
	"log/slog"
	"net"
	"net/http"
	"sync/atomic"

	"insideetcd/ch04-rafthttp/rafthttp"
	"insideetcd/ch04-rafthttp/transport"
	"insideetcd/ch07-server/api/limit"
)

// Peers serves the other members until Stop. Listeners may be added while it runs.
//
// It can run before the member does: until Answer it returns status 503 to every request. The members
// of a new cluster start at the same time and request each other's identity. With a 503 they continue
// at once; without any response all of them would wait.
type Peers struct {
	loops
	lg      *slog.Logger
	http    *http.Server
	handler atomic.Pointer[http.Handler]
}

// NewPeers returns a server without a listener. nil logs to slog's default.
func NewPeers(lg *slog.Logger) *Peers {
	p := &Peers{loops: newLoops(), lg: lg}
	p.http = rafthttp.Server(lg, p)
	return p
}

// Answer makes h handle the requests from now on.
func (p *Peers) Answer(h http.Handler) { p.handler.Store(&h) }

// ServeHTTP calls the handler. Unlike a client's request, a peer's protects its connection before the
// body has arrived, because the body may be a snapshot of several gigabytes.
func (p *Peers) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	request := limit.NewRequest(r.Context())
	request.Serve()
	defer request.End()

	if h := p.handler.Load(); h != nil {
		(*h).ServeHTTP(w, r)
		return
	}
	http.Error(w, "this member is still starting", http.StatusServiceUnavailable)
}

// Serve serves HTTP to peers on l, with the peers' time limits for each read and write.
// It returns at once.
func (p *Peers) Serve(l net.Listener) { p.serveLimited(l, rafthttp.Listener(l)) }

// ServeTLS does the same over TLS. An error means wrong TLS settings.
func (p *Peers) ServeTLS(l net.Listener, info transport.TLSInfo) error {
	secured, err := transport.TLSListener(p.lg, rafthttp.Listener(l), info)
	if err == nil {
		p.serveLimited(secured, secured)
	}
	return err
}

func (p *Peers) serveLimited(l, limited net.Listener) {
	p.serve(l, nil, func() error { return p.http.Serve(limited) })
}

// Stop closes all connections and waits for the goroutines of p.
func (p *Peers) Stop() {
	p.beginStop()
	_ = p.http.Close()
	p.wait()
}

// Web serves only HTTP, for monitoring and probes, until Stop. It has separate ports, so that these
// need no certificate and continue while clients are disconnected.
type Web struct {
	loops
	http *http.Server
}

// NewWeb returns a server for h, without a listener. nil logs to slog's default.
func NewWeb(lg *slog.Logger, h http.Handler) *Web {
	if lg == nil {
		lg = slog.Default()
	}
	return &Web{loops: newLoops(), http: httpServer(lg, limit.Protect(h))}
}

// Serve serves on l. It returns at once.
func (w *Web) Serve(l net.Listener) {
	w.serve(l, nil, func() error { return w.http.Serve(l) })
}

// Stop closes all connections and waits for the goroutines of w.
func (w *Web) Stop() {
	w.beginStop()
	_ = w.http.Close()
	w.wait()
}
