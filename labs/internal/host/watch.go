package main

import (
	"cmp"
	"context"
	"math"
	"slices"
	"sync"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch08-client/v3rpc/stub"
	"insideetcd/labs/own/node"
)

// A watchStream holds the watches of one gRPC stream. Each watch is a request to this member's node,
// and has a goroutine that forwards the node's responses.
type watchStream struct {
	*Server
	end context.CancelCauseFunc // closes the stream with an error

	mu      sync.Mutex             // guards the fields below, and serializes calls to stream.Send
	stream  stub.Watch_WatchServer // nil once the handler has returned
	watches map[int64]*watch
}

type watch struct {
	*pb.WatchCreateRequest
	id      int64
	cancel  context.CancelFunc
	through int64 // all events up to this revision have been sent; guarded by watchStream.mu
}

// Watch implements the Watch service.
func (a *api) Watch(stream stub.Watch_WatchServer) error {
	ctx, end := context.WithCancelCause(stream.Context())
	s := &watchStream{Server: a.Server, stream: stream, end: end, watches: map[int64]*watch{}}
	go s.receive(ctx, stream)
	<-ctx.Done()

	s.mu.Lock()
	defer s.mu.Unlock()
	s.stream = nil // gRPC does not allow sending after the handler has returned
	return context.Cause(ctx)
}

// receive handles the client's requests until the client stops sending.
func (s *watchStream) receive(ctx context.Context, stream stub.Watch_WatchServer) {
	var nextID int64
	for {
		m, err := stream.Recv()
		switch {
		case err != nil:
			return
		case m.GetCreateRequest() != nil:
			s.create(ctx, &watch{WatchCreateRequest: m.GetCreateRequest(), id: nextID})
			nextID++
		case m.GetCancelRequest() != nil:
			s.cancel(m.GetCancelRequest().WatchId)
		default:
			s.reportProgress()
		}
	}
}

// cancel ends a watch, if it exists, and notifies the client.
func (s *watchStream) cancel(id int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if w := s.watches[id]; w != nil {
		s.sendLocked(w, &pb.WatchResponse{Header: s.header(w.through), Canceled: true})
	}
}

// reportProgress sends the client a progress notification. Its revision is the highest one that every
// watch on the stream has reached.
func (s *watchStream) reportProgress() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.watches) == 0 || s.stream == nil {
		return
	}

	through := int64(math.MaxInt64)
	for _, w := range s.watches {
		through = min(through, w.through)
	}
	_ = s.stream.Send(&pb.WatchResponse{Header: s.header(through), WatchId: -1}) // a failure ends the stream
}

// create starts a watch. It waits for the node's first response before it returns, because a client
// expects its watches to be confirmed in the order in which it requested them.
func (s *watchStream) create(ctx context.Context, w *watch) {
	var t translator
	r := node.Request{
		Op:       "watch",
		Key:      cmp.Or(t.text(w.Key), "\x00"),
		End:      t.text(w.RangeEnd),
		Revision: w.StartRevision,
	}
	t.rejectIf(w.WatchId != 0 || w.StartRevision < 0, "watch IDs chosen by the client, and negative revisions")
	if t.err != nil {
		s.end(t.err)
		return
	}

	ctx, w.cancel = context.WithCancel(ctx)
	responses := s.submit(ctx, r, queueLength)
	select {
	case first := <-responses:
		w.through = first.Revision
		if w.StartRevision != 0 {
			w.through = min(first.Revision, w.StartRevision-1)
		}

		s.mu.Lock()
		s.watches[w.id] = w
		s.sendLocked(w, &pb.WatchResponse{Header: s.header(first.Revision), Created: true})
		s.mu.Unlock()
		go s.follow(ctx, w, first, responses)
	case <-ctx.Done():
	}
}

// follow relays the node's responses for w to the client until the watch is canceled. It starts with
// first, the response that the caller has already taken from the channel.
func (s *watchStream) follow(ctx context.Context, w *watch, first node.Response, responses <-chan node.Response) {
	s.relay(ctx, w, first)
	for {
		select {
		case r, ok := <-responses:
			if !ok {
				s.end(status.Error(codes.Unavailable, "the client is reading its events too slowly"))
				return
			}
			s.relay(ctx, w, r)
		case <-ctx.Done():
			return
		}
	}
}

// relay translates one of the node's responses to etcd's API. It sends the result to the client only if the
// result contains events or cancels the watch.
func (s *watchStream) relay(ctx context.Context, w *watch, r node.Response) {
	response := &pb.WatchResponse{Header: s.header(r.Revision), Canceled: r.Error != ""}
	if r.Error == node.Compacted {
		response.CompactRevision = r.Revision
	}
	for _, kv := range r.Events {
		response.Header.Revision = kv.Mod
		if e := s.event(ctx, w, kv); e != nil {
			response.Events = append(response.Events, e)
		}
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	if len(response.Events) > 0 || response.Canceled {
		s.sendLocked(w, response)
		w.through = max(w.through, response.Header.Revision)
	}
}

// event translates one event, and adds the key's previous value if the watch asks for it. It returns
// nil if the watch filters the event out.
func (s *watchStream) event(ctx context.Context, w *watch, kv node.KV) *mvccpb.Event {
	e := kv.Event()
	filter := pb.WatchCreateRequest_NOPUT
	if e.Type == mvccpb.Event_DELETE {
		filter = pb.WatchCreateRequest_NODELETE
	}
	if slices.Contains(w.Filters, filter) {
		return nil
	}

	if w.PrevKv && kv.Version != 1 {
		before, err := s.Ask(ctx, node.Request{Op: "range", Key: kv.Key, Revision: kv.Mod - 1, Serializable: true})
		if err != nil {
			s.cancel(w.id)
		} else if len(before.KVs) > 0 { // otherwise the previous value has been compacted
			e.PrevKv = keyValues(before.KVs)[0]
		}
	}
	return e
}

// sendLocked sends a response to the client, unless the watch has already ended. If the response is marked
// as Canceled, sendLocked then ends the watch. The caller must hold s.mu.
func (s *watchStream) sendLocked(w *watch, response *pb.WatchResponse) {
	if s.watches[w.id] == nil || s.stream == nil {
		return
	}

	response.WatchId = w.id
	_ = s.stream.Send(response) // a failure cancels the stream's context, which ends all watches
	if response.Canceled {
		w.cancel()
		delete(s.watches, w.id)
	}
}
