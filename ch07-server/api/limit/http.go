package limit

import (
	"context"
	"crypto/rand"
	"io"
	"net/http"
	"sync"

	"google.golang.org/grpc/metadata"
)

type requestKey struct{}

// Protect returns a handler that calls h and keeps the [Limiter] from closing the connection as
// inactive. The protection lasts from the moment the body has been read until h returns or calls
// [Unprotect], and is suspended while h is writing the response. A client therefore cannot hold on
// to a connection by leaving a request incomplete or a response unread.
func Protect(h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		request := NewRequest(r.Context())
		defer request.End()

		r = r.WithContext(context.WithValue(r.Context(), requestKey{}, request))
		if r.ContentLength == 0 {
			request.Serve()
		} else {
			r.Body = &body{ReadCloser: r.Body, request: request}
		}
		h.ServeHTTP(&response{ResponseWriter: w, request: request}, r)
	})
}

// body is a request body that calls [Request.Serve] once it has been read to the end.
type body struct {
	io.ReadCloser
	request *Request
}

func (b *body) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	if err == io.EOF {
		b.request.Serve()
	}
	return n, err
}

// response is a ResponseWriter that lets the [Limiter] close the connection during a write, because
// a write blocks for as long as the client does not read.
type response struct {
	http.ResponseWriter
	request *Request
}

func (r *response) Write(p []byte) (int, error) {
	if r.request.suspend() {
		defer r.request.Serve()
	}
	return r.ResponseWriter.Write(p)
}

// Unwrap lets an http.ResponseController reach the underlying ResponseWriter.
func (r *response) Unwrap() http.ResponseWriter {
	return r.ResponseWriter
}

// Unprotect undoes [Protect] for the HTTP request with the given context, so that its connection
// may be closed if it is inactive. A handler calls Unprotect before a wait whose length is up to
// the client, such as an anonymous long poll.
func Unprotect(ctx context.Context) {
	if request, ok := ctx.Value(requestKey{}).(*Request); ok {
		request.End()
	}
}

// forwarded maps random IDs to clients' connections (*Conn). The JSON gateway turns an HTTP request
// into a gRPC call on a connection inside the process. That call carries one of these IDs in its
// metadata, so that ConnOf can still find the client's connection.
var forwarded sync.Map

const forwardedIDKey = "insideetcd-request"

// Forward takes the context of an HTTP request, and returns the context for a gRPC call made on
// behalf of that request. From then on, it is up to the gRPC call to keep the client's connection from
// being closed as inactive (see [Request]).
func Forward(ctx context.Context) context.Context {
	Unprotect(ctx)
	id := rand.Text()
	forwarded.Store(id, ConnOf(ctx))
	context.AfterFunc(ctx, func() { forwarded.Delete(id) })
	return metadata.AppendToOutgoingContext(ctx, forwardedIDKey, id)
}

// forwardedConn returns the connection of the HTTP client behind a gRPC call that the JSON gateway
// made. It returns nil if ctx does not belong to such a call.
func forwardedConn(ctx context.Context) *Conn {
	ids := metadata.ValueFromIncomingContext(ctx, forwardedIDKey)
	if len(ids) == 0 {
		return nil
	}
	// Forward appended the last ID. Any others were sent by the client.
	value, _ := forwarded.Load(ids[len(ids)-1])
	conn, _ := value.(*Conn)
	return conn
}
