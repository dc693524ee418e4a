package serve

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch08-client/v3rpc/stub"
	"insideetcd/final/node"
)

// watchStream has the watches of one gRPC stream. Each is a request to this member's node, and a goroutine.
type watchStream struct {
	*Server
	stream stub.Watch_WatchServer
	end    context.CancelCauseFunc

	mu      sync.Mutex // also for sending
	watches map[int64]*watch
}

type watch struct {
	*pb.WatchCreateRequest
	id      int64
	cancel  context.CancelFunc
	through int64 // all events up to this revision were sent
}

func (a *api) Watch(stream stub.Watch_WatchServer) error {
	ctx, end := context.WithCancelCause(stream.Context())
	s := &watchStream{Server: a.Server, stream: stream, end: end, watches: map[int64]*watch{}}
	go func() {
		var id int64
		for m, err := stream.Recv(); err == nil; m, err = stream.Recv() {
			if create := m.GetCreateRequest(); create != nil {
				s.create(ctx, &watch{WatchCreateRequest: create, id: id})
				id++
			} else {
				s.control(m.GetCancelRequest())
			}
		}
	}()
	<-ctx.Done()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.stream = nil // nothing may be sent after the return
	return context.Cause(ctx)
}

// control cancels a watch, or with nil tells how far all have come.
func (s *watchStream) control(cancel *pb.WatchCancelRequest) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if w := s.watches[cancel.GetWatchId()]; cancel != nil && w != nil {
		s.sendLocked(w, &pb.WatchResponse{Header: s.header(w.through), Canceled: true})
	} else if cancel == nil && len(s.watches) > 0 && s.stream != nil {
		through := int64(1 << 62)
		for _, w := range s.watches {
			through = min(through, w.through)
		}
		_ = s.stream.Send(&pb.WatchResponse{Header: s.header(through), WatchId: -1}) // the stream's context ends
	}
}

// create returns after the node's first response: a client matches the confirmations by their order.
func (s *watchStream) create(ctx context.Context, w *watch) {
	var t translation
	r := node.Request{Op: "watch", Key: cmp.Or(t.text(w.Key), "\x00"), End: t.text(w.RangeEnd), Revision: w.StartRevision}
	if t.refuse(w.WatchId != 0 || w.StartRevision < 0, "watch IDs of the client, and negative revisions"); t.err != nil {
		s.end(t.err)
		return
	}
	ctx, w.cancel = context.WithCancel(ctx)
	responses := s.open(ctx, r, queued)
	select {
	case first := <-responses:
		w.through = min(first.Revision, cmp.Or(w.StartRevision, first.Revision+1)-1)
		s.mu.Lock()
		s.watches[w.id] = w
		s.sendLocked(w, &pb.WatchResponse{Header: s.header(first.Revision), Created: true})
		s.mu.Unlock()
		go s.follow(ctx, w, first, responses)
	case <-ctx.Done():
	}
}

func (s *watchStream) follow(ctx context.Context, w *watch, r node.Response, responses <-chan node.Response) {
	for open := true; open; {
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
		if len(response.Events) > 0 || response.Canceled {
			s.sendLocked(w, response)
			w.through = max(w.through, response.Header.Revision)
		}
		s.mu.Unlock()
		select {
		case r, open = <-responses:
		case <-ctx.Done():
			return
		}
	}
	s.end(status.Error(codes.Unavailable, "the client reads its events too slowly"))
}

// event returns nil if the watch filters it out.
func (s *watchStream) event(ctx context.Context, w *watch, kv node.KV) *mvccpb.Event {
	e, filter := kv.Event(), pb.WatchCreateRequest_NOPUT
	if e.Type == mvccpb.Event_DELETE {
		filter = pb.WatchCreateRequest_NODELETE
	}
	if slices.Contains(w.Filters, filter) {
		return nil
	}
	if w.PrevKv && kv.Version != 1 {
		before, err := s.Ask(ctx, node.Request{Op: "range", Key: kv.Key, Revision: kv.Mod - 1, Serializable: true})
		if len(before.KVs) > 0 { // else it is compacted
			e.PrevKv = keyValues(before.KVs)[0]
		} else if err != nil {
			s.control(&pb.WatchCancelRequest{WatchId: w.id})
		}
	}
	return e
}

func (s *watchStream) sendLocked(w *watch, response *pb.WatchResponse) {
	if s.watches[w.id] == nil || s.stream == nil {
		return
	}
	response.WatchId = w.id
	if _ = s.stream.Send(response); response.Canceled { // after an error the stream's context ends
		w.cancel()
		delete(s.watches, w.id)
	}
}
