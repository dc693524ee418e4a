package v3rpc

import (
	"context"
	"sync"
	"time"

	"google.golang.org/grpc"

	"insideetcd/ch08-client/v3rpc/rpctypes"
)

// received is the result of reading from a stream: either a request or an error.
type received[Req any] struct {
	request *Req
	err     error // io.EOF if the client has finished sending
}

// receive reads requests from stream in a new goroutine and delivers them on a channel, so that the
// handler can wait for other events at the same time. The goroutine exits after the first error, or
// when the handler returns.
func receive[Req any](stream grpc.ServerStream) <-chan received[Req] {
	requests := make(chan received[Req])
	go func() {
		for {
			in := received[Req]{request: new(Req)}
			in.err = stream.RecvMsg(in.request)

			select {
			case requests <- in:
			case <-stream.Context().Done():
				return
			}
			if in.err != nil {
				return
			}
		}
	}()
	return requests
}

// leaderlessTicks is how many election timeouts may pass without a leader before the server terminates
// the streams of clients that require a leader.
const leaderlessTicks = 3

// streamEnds terminates streams that would otherwise stay open. All streams are terminated when the
// server stops. Streams whose clients require a leader are also terminated when the member has lost its
// leader. To terminate a stream, streamEnds cancels the stream's context. The cause of the cancellation
// (see context.Cause) is the gRPC error to send to the client.
//
// A single goroutine monitors all the streams. It runs only while at least one stream is open.
type streamEnds struct {
	raft            RaftStatus
	stopping        <-chan struct{} // closed when the member stops
	draining        <-chan struct{} // closed when a graceful shutdown begins; may be nil
	electionTimeout time.Duration

	mu      sync.Mutex
	streams map[*guardedContext]struct{}
	allGone chan struct{} // closed to stop the monitorLeader goroutine; nil if none is running
}

// guardedContext is the context of a stream that streamEnds may terminate.
type guardedContext struct {
	context.Context
	end         context.CancelCauseFunc
	needsLeader bool
}

func newStreamEnds(raft RaftStatus, stopping, draining <-chan struct{}, electionTimeout time.Duration) *streamEnds {
	if electionTimeout == 0 {
		electionTimeout = time.Second
	}
	return &streamEnds{
		raft:            raft,
		stopping:        stopping,
		draining:        draining,
		electionTimeout: electionTimeout,
		streams:         map[*guardedContext]struct{}{},
	}
}

// join registers a new stream and returns its context. The caller must pass that context to e.leave
// when the stream is over.
func (e *streamEnds) join(ctx context.Context, needsLeader bool) *guardedContext {
	g := &guardedContext{needsLeader: needsLeader}
	g.Context, g.end = context.WithCancelCause(ctx)

	e.mu.Lock()
	defer e.mu.Unlock()
	e.streams[g] = struct{}{}
	if e.allGone == nil {
		e.allGone = make(chan struct{})
		go e.monitorLeader(e.allGone)
	}
	return g
}

func (e *streamEnds) leave(g *guardedContext) {
	g.end(nil)

	e.mu.Lock()
	defer e.mu.Unlock()
	delete(e.streams, g)
	if len(e.streams) == 0 && e.allGone != nil {
		close(e.allGone)
		e.allGone = nil
	}
}

// monitorLeader terminates streams when the leader is lost or the server stops. It returns once the
// server stops or allGone is closed. The join method restarts monitorLeader when the next stream opens.
func (e *streamEnds) monitorLeader(allGone chan struct{}) {
	ticker := time.NewTicker(e.electionTimeout)
	defer ticker.Stop()

	leaderless := 0
	for {
		select {
		case <-allGone:
			return
		case <-e.stopping:
			e.endAll(allGone)
			return
		case <-e.draining:
			e.endAll(allGone)
			return
		case <-ticker.C:
			leaderless++
			if e.raft.Leader() != 0 {
				leaderless = 0
			}
			if leaderless >= leaderlessTicks {
				e.endLeaderless()
			}
		}
	}
}

// endAll terminates all streams, and marks the monitorLeader goroutine as no longer running. A stream
// that opens later then starts a new goroutine, which terminates that stream too.
func (e *streamEnds) endAll(allGone chan struct{}) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for g := range e.streams {
		g.end(rpctypes.ErrGRPCStopped)
	}
	if e.allGone == allGone {
		e.allGone = nil
	}
}

func (e *streamEnds) endLeaderless() {
	e.mu.Lock()
	defer e.mu.Unlock()
	for g := range e.streams {
		if g.needsLeader {
			g.end(rpctypes.ErrGRPCNoLeader)
		}
	}
}
