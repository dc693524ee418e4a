package v3rpc

import (
	"context"
	"sync"
	"time"

	"google.golang.org/grpc"

	"insideetcd/ch08-client/v3rpc/rpctypes"
)

// received is a request from the client of a stream, or the error that ended it.
type received[Req any] struct {
	request *Req
	err     error // io.EOF: the client sends no more requests
}

// receive reads requests in a goroutine, so that the handler can also wait for other events. It ends
// after the first error, or with the handler. If prepare is not nil, it is called for each request
// before the next one is read.
func receive[Req any](stream grpc.ServerStream, prepare func(*Req)) <-chan received[Req] {
	requests := make(chan received[Req])
	go func() {
		for {
			in := received[Req]{request: new(Req)}
			in.err = stream.RecvMsg(in.request)
			if in.err == nil && prepare != nil {
				prepare(in.request)
			}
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

// leaderlessTicks is the number of election timeouts without a leader after which the streams of
// clients that require one end.
const leaderlessTicks = 3

// streamEnds ends streams that would not end by themselves: all of them when the server stops, and
// those of clients that require a leader when there is none. It cancels the context of the stream; the
// cause is the status for the client.
//
// While there are streams, one goroutine observes all of them.
type streamEnds struct {
	raft            RaftStatus
	stopping        <-chan struct{} // the member stops
	draining        <-chan struct{} // clients have to disconnect while the member still runs; may be nil
	electionTimeout time.Duration

	mu      sync.Mutex
	streams map[*guardedContext]struct{}
	allGone chan struct{} // closed when the last stream has ended; nil while there is none
}

// guardedContext is the context of one stream.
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
		raft: raft, stopping: stopping, draining: draining, electionTimeout: electionTimeout,
		streams: map[*guardedContext]struct{}{},
	}
}

// join returns the context of a new stream. The caller calls leave when it has ended.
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

// monitorLeader runs until the last stream has ended, or the server stops. The next stream starts it again.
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

// endAll ends all streams, and lets the next one start monitorLeader again.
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
