package v3rpc

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"

	"google.golang.org/grpc/stats"
)

// streamLimitLog is a [stats.Handler] that logs a warning, once per connection, when a client reaches
// the limit on concurrent calls. HTTP/2 announces the limit to clients, and a client at the limit holds
// back new calls without reporting an error. If it has leaked watches, it simply seems to hang.
type streamLimitLog struct {
	lg    *slog.Logger
	limit uint32
}

// connCalls counts the calls that are running on one connection.
type connCalls struct {
	running atomic.Int64
	warn    func() // logs the warning the first time that it is called
}

type connCallsKey struct{}

// TagConn attaches a counter to a new connection. The contexts of the connection's calls inherit it.
func (s streamLimitLog) TagConn(ctx context.Context, conn *stats.ConnTagInfo) context.Context {
	warn := sync.OnceFunc(func() {
		s.lg.Warn("a client has reached --max-concurrent-streams, so its further calls have to wait",
			"remote-addr", conn.RemoteAddr.String(), "limit", s.limit)
	})
	return context.WithValue(ctx, connCallsKey{}, &connCalls{warn: warn})
}

// HandleRPC counts the calls as they begin and end.
func (s streamLimitLog) HandleRPC(ctx context.Context, event stats.RPCStats) {
	calls, _ := ctx.Value(connCallsKey{}).(*connCalls)
	switch event.(type) {
	case *stats.Begin:
		if calls.running.Add(1) >= int64(s.limit) {
			calls.warn()
		}
	case *stats.End:
		calls.running.Add(-1)
	}
}

// The remaining methods of stats.Handler have nothing to do.

func (streamLimitLog) TagRPC(ctx context.Context, _ *stats.RPCTagInfo) context.Context { return ctx }
func (streamLimitLog) HandleConn(context.Context, stats.ConnStats)                     {}
