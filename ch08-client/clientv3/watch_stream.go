package clientv3

import (
	"context"
	"strings"
	"sync"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/hop"
	"insideetcd/ch08-client/v3rpc/rpctypes"
)

// watchStream runs the goroutines around a watchCore:
//
//	run          owns the core; handles the inputs one after the other
//	connections  opens one stream after the other, and passes the responses to the inbox
//	deliver      one for each watch: moves the reports from its queue to the caller's channel
//
// run is never blocked: sending and delivering have their own goroutines and queues.
type watchStream struct {
	owner   *watcher
	key     string
	watches int // under owner.mu: watches whose channel is open

	ctx    context.Context // has the metadata of the first watch, but does not end with it
	cancel context.CancelFunc
	inbox  *queue[streamInput]

	// Only for run:
	core      *watchCore
	callers   map[*watchState]*watchCaller
	sendQueue *queue[*pb.WatchRequest] // nil while there is no connection
	pending   []*pb.WatchRequest       // requests that wait for a connection
}

// streamInput is one event in the life of a stream; exactly one field is set.
type streamInput struct {
	add       *watchCaller
	leave     *watchCaller
	resume    *watchCaller
	progress  bool
	connected *queue[*pb.WatchRequest]
	response  *pb.WatchResponse
	failed    error
}

// watchCaller is one call of Watch.
type watchCaller struct {
	state   *watchState
	ctx     context.Context
	out     chan WatchResponse
	reports *queue[report]
	backlog backlog       // counts reports, and the one that deliver holds
	ready   chan struct{} // closed when the watch exists or has ended
}

func newWatchStream(w *watcher, key string, ctx context.Context) *watchStream {
	streamCtx := w.client.ctx
	if md, ok := metadata.FromOutgoingContext(ctx); ok {
		streamCtx = metadata.NewOutgoingContext(streamCtx, md.Copy())
	}
	s := &watchStream{
		owner:   w,
		key:     key,
		inbox:   newQueue[streamInput](),
		core:    newWatchCore(),
		callers: map[*watchState]*watchCaller{},
	}
	s.ctx, s.cancel = context.WithCancel(streamCtx)
	return s
}

func newWatchCaller(ctx context.Context, op Op, backlogBytes int64) *watchCaller {
	return &watchCaller{
		state:   newWatchState(op),
		ctx:     ctx,
		out:     make(chan WatchResponse),
		reports: newQueue[report](),
		backlog: backlog{limit: backlogBytes},
		ready:   make(chan struct{}),
	}
}

// watch adds the watch of a caller that has joined, and waits until it is created.
func (s *watchStream) watch(c *watchCaller) WatchChan {
	s.inbox.push(streamInput{add: c})
	select {
	case <-c.ready:
	case <-c.ctx.Done():
	case <-s.ctx.Done():
	}
	return c.out
}

// run returns when the stream's context ends.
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
	return &connections[pb.WatchRequest, pb.WatchResponse]{
		client: s.owner.client,
		open: func(ctx context.Context) (stream[pb.WatchRequest, pb.WatchResponse], error) {
			return s.owner.remote.Watch(ctx)
		},
		connected: func(sendQueue *queue[*pb.WatchRequest]) { s.inbox.push(streamInput{connected: sendQueue}) },
		received: func(response *pb.WatchResponse) error {
			if err := createError(response); s.owner.client.token.refused(err) {
				return err // the new token needs a new stream; this one was opened with the old token
			}
			s.inbox.push(streamInput{response: response})
			return nil
		},
		failed: func(err error) { s.inbox.push(streamInput{failed: err}) },
	}
}

func (s *watchStream) take(in streamInput) {
	switch {
	case in.add != nil && in.add.ctx.Err() != nil: // its leave may have been handled before
	case in.add != nil:
		s.callers[in.add.state] = in.add
		s.core.add(in.add.state)
	case in.leave != nil:
		delete(s.callers, in.leave.state)
		s.pending = append(s.pending, s.core.cancel(in.leave.state)...)
	case in.resume != nil:
		s.core.resume(in.resume.state)
	case in.progress:
		s.pending = append(s.pending, &pb.WatchRequest{
			RequestUnion: &pb.WatchRequest_ProgressRequest{ProgressRequest: &pb.WatchProgressRequest{}}})
	case in.connected != nil:
		s.sendQueue = in.connected
	case in.response != nil:
		reports, send := s.core.receive(in.response)
		s.pending = append(s.pending, send...)
		s.report(reports)
	case in.failed != nil:
		if endsWatches(in.failed) {
			s.endAll(in.failed)
		}
		s.sendQueue = nil
		s.core.broken()
	}
}

// send sends the new watches and the pending requests. Without a connection they wait; cancels are
// only created while there is one.
func (s *watchStream) send() {
	if s.sendQueue == nil {
		return
	}
	s.sendQueue.push(s.core.requests()...) // BEFORE the rest, so that a request for progress includes them
	s.sendQueue.push(s.pending...)
	s.pending = nil
}

func (s *watchStream) report(reports []report) {
	for _, r := range reports {
		if c := s.callers[r.to]; c != nil {
			pause := c.backlog.add(&r)
			c.reports.push(r)
			if pause {
				s.pending = append(s.pending, s.core.pause(c.state)...)
			}
		}
		if r.last {
			delete(s.callers, r.to)
		}
	}
}

// endAll ends all watches with an error.
func (s *watchStream) endAll(err error) {
	s.pending = nil
	for state := range s.callers { // the order does not matter: each has its own queue
		s.core.cancel(state)
		s.report([]report{{to: state, last: true, response: WatchResponse{
			Header:   &pb.ResponseHeader{},
			Events:   []*Event{},
			Canceled: true,
			closeErr: toErr(s.ctx, err),
		}}})
	}
}

// endsWatches reports whether err ends the watches. Without a leader a watch moves to another member,
// unless its caller used WithRequireLeader; the server returns ErrNoLeader only then.
func endsWatches(err error) bool { return isHaltErr(context.Background(), err) || isNoLeader(err) }

// createError returns why the server did not create a watch; nil if it did. The server sends it as the
// text of a gRPC status.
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

// deliver sends the reports to the caller. It ends when the caller's context ends, after the last
// report, or when the stream is closed.
func (s *watchStream) deliver(c *watchCaller) {
	defer s.owner.leave(s)
	defer close(c.out)
	announce := sync.OnceFunc(func() { close(c.ready) })
	defer announce()
	ctx, cancel := context.WithCancel(c.ctx)
	defer cancel()
	stop := context.AfterFunc(s.ctx, cancel)
	defer stop()

	for {
		r, ok := c.reports.pop(ctx)
		if !ok {
			s.inbox.push(streamInput{leave: c})
			return
		}
		announce()
		size := r.bytes() // BEFORE the caller receives it and may change it
		if len(r.response.Events) > 0 {
			ids := hop.IDs{Call: hop.CallOf(ctx), Revision: r.response.Header.Revision}
			s.owner.client.cfg.Hop.At(hop.Delivered, ids)
		}
		if !r.response.Created || r.response.Canceled || c.state.op.createdNotify {
			select {
			case c.out <- r.response:
			case <-ctx.Done():
				s.inbox.push(streamInput{leave: c})
				return
			}
		}
		if c.backlog.taken(size) {
			s.inbox.push(streamInput{resume: c})
		}
		if r.last {
			return
		}
	}
}
