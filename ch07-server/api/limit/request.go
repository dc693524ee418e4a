package limit

import (
	"context"
	"sync/atomic"
)

// A Request is an HTTP request, a gRPC call or a gRPC stream. Between the calls to Serve and End,
// it protects its connection: however quiet the connection is, the [Limiter] does not close it to
// make room for a new one. That is how a watch survives hours without an event.
//
// A Request is safe for concurrent use.
type Request struct {
	conn  *Conn // nil if the connection does not belong to a Limiter
	state atomic.Int32
}

// The states of a Request.
const (
	waitingForClient = iota
	serving
	ended
)

// NewRequest returns the Request for the call with the given context. The caller must call End.
func NewRequest(ctx context.Context) *Request {
	return &Request{conn: ConnOf(ctx)}
}

// Serve marks the request as fully received and in progress, which keeps its connection open. It does
// nothing if the request is already being served or has ended.
func (r *Request) Serve() {
	if r.conn != nil && r.state.CompareAndSwap(waitingForClient, serving) {
		r.conn.serving.Add(1)
		r.conn.wasServed.Store(true)
	}
}

// suspend allows the connection to be closed as inactive until Serve is called again. It reports
// whether the request was being served.
func (r *Request) suspend() bool {
	if !r.state.CompareAndSwap(serving, waitingForClient) {
		return false
	}
	r.release()
	return true
}

// End marks the request as finished, so that it no longer keeps its connection open.
func (r *Request) End() {
	if r.state.Swap(ended) == serving {
		r.release()
	}
}

// release undoes Serve. It also marks the connection as active, however small the request was.
func (r *Request) release() {
	r.conn.recordProgress()
	r.conn.serving.Add(-1)
}
