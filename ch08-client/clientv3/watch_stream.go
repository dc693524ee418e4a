package clientv3

import (
	"context"
	"strings"
	"sync"
	"sync/atomic"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/hop"
	"insideetcd/ch08-client/v3rpc/rpctypes"
)

// watchStream runs the watches that share one gRPC stream. It drives a watchCore, using three kinds of
// goroutine:
//
//	run          owns the core, and handles the messages in the inbox one at a time
//	connections  keeps a gRPC stream open, and puts the server's responses into the inbox
//	deliver      moves responses from one watch's queue to its caller's channel
//
// Sending and delivering have their own goroutines and queues, so neither a slow server nor a slow
// caller can block the run goroutine.
type watchStream struct {
	owner   *watcher
	key     string
	watches int // number of watches whose channel is open; guarded by owner.mu

	// stale is set when the server refuses a watch because the stream's token is out of date. A stream keeps the
	// token it was opened with, so further watches need another stream. The running watches stay, because one
	// that has been idle since before a compaction could not be created again.
	stale atomic.Bool

	ctx    context.Context // carries the values of the first watch's context, but outlives that watch
	cancel context.CancelFunc
	inbox  *queue[streamInput]

	// These fields belong to the run goroutine.
	core      *watchCore
	callers   map[*watchState]*watchCaller
	sendQueue *queue[*pb.WatchRequest] // nil while there is no connection
	pending   []*pb.WatchRequest       // cancel and progress requests that have not been sent yet
}

// streamInput is a message to the stream's run goroutine. Exactly one field is set.
type streamInput struct {
	add       *watchCaller
	leave     *watchCaller
	progress  bool
	connected *queue[*pb.WatchRequest]
	response  *pb.WatchResponse
	failed    error
}

// watchCaller represents one call to Watch.
type watchCaller struct {
	state   *watchState
	ctx     context.Context
	out     chan WatchResponse
	reports *queue[report]

	// ready is closed once the watch has been created or is over. Calling announce closes it.
	ready    chan struct{}
	announce func()
}

func newWatchStream(w *watcher, key string, ctx context.Context) *watchStream {
	s := &watchStream{
		owner:   w,
		key:     key,
		inbox:   newQueue[streamInput](),
		core:    newWatchCore(),
		callers: map[*watchState]*watchCaller{},
	}
	s.ctx, s.cancel = context.WithCancel(context.WithoutCancel(ctx))
	return s
}

func newWatchCaller(ctx context.Context, op Op) *watchCaller {
	ready := make(chan struct{})
	return &watchCaller{
		state:    newWatchState(op),
		ctx:      ctx,
		out:      make(chan WatchResponse),
		reports:  newQueue[report](),
		ready:    ready,
		announce: sync.OnceFunc(func() { close(ready) }),
	}
}

func (c *watchCaller) end() {
	close(c.out)
	c.announce()
}

// run handles the messages in the stream's inbox until the stream's context is canceled.
func (s *watchStream) run() {
	var connecting sync.WaitGroup
	defer connecting.Wait()
	defer s.cancel()
	connecting.Go(func() { s.connections().run(s.ctx) })

	for in, ok := s.inbox.pop(s.ctx); ok; in, ok = s.inbox.pop(s.ctx) {
		s.take(in)
		s.send()
	}
}

func (s *watchStream) connections() *connections[pb.WatchRequest, pb.WatchResponse] {
	accepted := false // whether the server has created a watch on the current gRPC stream
	return &connections[pb.WatchRequest, pb.WatchResponse]{
		client: s.owner.client,
		open: func(ctx context.Context) (stream[pb.WatchRequest, pb.WatchResponse], error) {
			accepted = false
			return s.owner.remote.Watch(ctx)
		},
		connected: func(sendQueue *queue[*pb.WatchRequest]) { s.inbox.push(streamInput{connected: sendQueue}) },
		received: func(response *pb.WatchResponse) error {
			// If no watch is running on the gRPC stream, it can simply be reopened with a new token.
			if err := createError(response); !accepted && s.owner.client.tokenRefused(err) {
				return err
			}

			accepted = accepted || response.Created && !response.Canceled
			s.inbox.push(streamInput{response: response})
			return nil
		},
		failed: func(err error) { s.inbox.push(streamInput{failed: err}) },
	}
}

func (s *watchStream) take(in streamInput) {
	switch {
	case in.add != nil && in.add.ctx.Err() != nil:
		// The caller has already canceled, so there is no need to ask the server.
	case in.add != nil:
		s.callers[in.add.state] = in.add
		s.core.add(in.add.state)
	case in.leave != nil:
		delete(s.callers, in.leave.state)
		s.pending = append(s.pending, s.core.cancel(in.leave.state)...)
	case in.progress:
		s.pending = append(s.pending, &pb.WatchRequest{
			RequestUnion: &pb.WatchRequest_ProgressRequest{ProgressRequest: &pb.WatchProgressRequest{}}})
	case in.connected != nil:
		s.sendQueue = in.connected
		s.stale.Store(false) // the new gRPC stream has the current token
	case in.response != nil:
		reports, send := s.core.receive(in.response)
		s.pending = append(s.pending, send...)
		if len(reports) > 0 && s.owner.client.tokenRefused(createError(in.response)) {
			reports[0].moves = s.owner.retire(s)
		}
		s.report(reports)
	case in.failed != nil:
		if endsWatches(in.failed) {
			s.endAll(in.failed)
		}
		s.sendQueue = nil
		s.core.broken()
	}
}

// send sends the create requests for new watches, followed by any pending cancel and progress requests.
// If no gRPC stream is open, the requests are kept for the next stream. That is safe because cancel
// requests, which are valid only on one stream, are never produced while no stream is open.
func (s *watchStream) send() {
	if s.sendQueue == nil {
		return
	}

	// Create the watches first, so that a pending progress request covers them too.
	s.sendQueue.push(s.core.requests()...)
	s.sendQueue.push(s.pending...)
	s.pending = nil
}

// report queues each response for the caller of its watch. It never blocks, however slowly that caller
// reads.
func (s *watchStream) report(reports []report) {
	for _, r := range reports {
		if c := s.callers[r.to]; c != nil {
			c.reports.push(r)
		}
		if r.last {
			delete(s.callers, r.to)
		}
	}
}

// endAll closes every watch on the stream, and reports err to the callers.
func (s *watchStream) endAll(err error) {
	s.pending = nil
	for state := range s.callers { // map order is fine, because each caller has its own queue
		s.core.cancel(state)
		s.report([]report{{to: state, last: true, response: WatchResponse{
			Header:   &pb.ResponseHeader{},
			Events:   []*Event{},
			Canceled: true,
			closeErr: toErr(s.ctx, err),
		}}})
	}
}

// endsWatches reports whether a stream error should be passed on to the callers, instead of resuming
// their watches on a new stream. Such errors include ErrNoLeader, which the server sends only to callers
// that asked for that error by using WithRequireLeader.
func endsWatches(err error) bool { return isHaltErr(context.Background(), err) || isNoLeader(err) }

// createError returns the error with which the server rejected a watch, or nil if r is not a rejection
// with a gRPC status. The server sends the status as text, in the cancel reason.
func createError(r *pb.WatchResponse) error {
	if !r.Created || !r.Canceled {
		return nil
	}
	_, message, ok := strings.Cut(r.CancelReason, " desc = ")
	if !ok {
		return nil
	}
	return rpctypes.Error(status.Error(codes.Unknown, message))
}

// deliver sends a watch's queued responses to its caller. It returns after the last response, or when
// the caller's context is done or the stream is shut down. It reports whether the watch has to move to
// another stream.
func (s *watchStream) deliver(c *watchCaller) (moves bool) {
	ctx, cancel := context.WithCancel(c.ctx)
	defer cancel()
	stop := context.AfterFunc(s.ctx, cancel)
	defer stop()

	for {
		r, ok := c.reports.pop(ctx)
		if !ok {
			s.inbox.push(streamInput{leave: c})
			return false
		}
		if r.moves {
			return true
		}
		c.announce()

		if len(r.response.Events) > 0 {
			ids := hop.IDs{Call: hop.CallOf(ctx), Revision: r.response.Header.Revision}
			s.owner.client.cfg.Hop.At(hop.Delivered, ids)
		}

		// The confirmation that the watch was created is passed on only if the caller asked for it.
		if !r.response.Created || c.state.op.createdNotify {
			select {
			case c.out <- r.response:
			case <-ctx.Done():
				s.inbox.push(streamInput{leave: c})
				return false
			}
		}

		if r.last {
			return false
		}
	}
}
