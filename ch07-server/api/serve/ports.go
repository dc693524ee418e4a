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

// Peers is the HTTP server for requests from other members. Listeners may be added while it is
// running.
//
// The server can be started before its member exists, and responds with status 503 until Answer is
// called. That matters when the members of a new cluster start together and query each other. A 503
// lets them continue immediately, whereas without any response they would all wait for a timeout.
type Peers struct {
	loops
	lg      *slog.Logger
	http    *http.Server
	handler atomic.Pointer[http.Handler]
}

// NewPeers returns a peer server that has no listeners yet. If lg is nil, slog.Default() is used.
func NewPeers(lg *slog.Logger) *Peers {
	p := &Peers{loops: newLoops(), lg: lg}
	p.http = rafthttp.Server(lg, p)
	return p
}

// Answer makes h handle all requests from now on.
func (p *Peers) Answer(h http.Handler) { p.handler.Store(&h) }

// ServeHTTP passes the request to the current handler. It protects the connection from being closed
// as inactive (see [limit.Request]) without waiting for the request body, because a peer may be
// sending a snapshot of several gigabytes.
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

// Serve starts serving peers on l in the background. Each read and write is subject to rafthttp's
// timeouts.
func (p *Peers) Serve(l net.Listener) { p.serveLimited(l, rafthttp.Listener(l)) }

// ServeTLS is like Serve, but uses TLS. It returns an error if the TLS settings are invalid.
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

// Stop closes all listeners and connections, and waits for the serving goroutines to exit.
func (p *Peers) Stop() {
	p.beginStop()
	_ = p.http.Close()
	p.wait()
}

// Web is a plain HTTP server for monitoring and health probes. It has ports of its own, so that
// its clients need no certificate and are still served while the member disconnects other clients.
type Web struct {
	loops
	http *http.Server
}

// NewWeb returns a server for h that has no listeners yet. If lg is nil, slog.Default() is used.
func NewWeb(lg *slog.Logger, h http.Handler) *Web {
	if lg == nil {
		lg = slog.Default()
	}
	return &Web{loops: newLoops(), http: httpServer(lg, limit.Protect(h))}
}

// Serve starts serving on l in the background.
func (w *Web) Serve(l net.Listener) {
	w.serve(l, nil, func() error { return w.http.Serve(l) })
}

// Stop closes all listeners and connections, and waits for the serving goroutines to exit.
func (w *Web) Stop() {
	w.beginStop()
	_ = w.http.Close()
	w.wait()
}
