package storm

import (
	"context"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch08-client/v3rpc/stub"
)

// follow watches all keys at each member, until stop is called. That is how the storm learns the order of all changes,
// also of those whose client got no response.
func (s *storm) watchAllKeys(ctx context.Context) (stop func()) {
	h := s.history
	var all []func(context.Context)
	for _, m := range s.members {
		all = append(all, func(ctx context.Context) {
			r := &pb.WatchCreateRequest{Key: []byte{0}, RangeEnd: []byte{0}}
			h.locked(func() {
				h.watched[m.Name] = max(h.watched[m.Name], h.compacted, 1)
				r.StartRevision = h.watched[m.Name] + 1
			})
			s.runWatch(ctx, m, r, func(response *pb.WatchResponse) bool {
				h.addEvents(m.Name, response.Events)
				return false
			})
		})
	}
	return repeat(ctx, all)
}

// watch watches one key or all for a moment: from now, from the past or from the future.
func (c *client) watch(ctx context.Context) {
	r := &pb.WatchCreateRequest{Key: c.key(), PrevKv: c.oneIn(2)}
	if c.oneIn(2) {
		r.Key, r.RangeEnd = keysBegin, keysEnd
	}
	switch c.IntN(4) {
	case 0: // leave the start revision at 0, which means now
	case 1:
		_, head := c.history.revisions()
		r.StartRevision = head + 1 + c.Int64N(300)
	default:
		r.StartRevision = c.pastRevision()
	}

	ctx, cancel := context.WithTimeout(ctx, c.upTo(800*time.Millisecond))
	defer cancel()
	c.runWatch(ctx, c.home, r, func(response *pb.WatchResponse) bool { return response.Created || c.oneIn(50) })
}

// record keeps the responses of a watch until it ends. heard is called with each, and says whether to request progress.
func (s *storm) runWatch(ctx context.Context, m *member, request *pb.WatchCreateRequest,
	onResponse func(*pb.WatchResponse) (wantProgress bool),
) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer sleep(ctx, retryDelay)

	stream, err := stub.NewWatchClient(m.conn).Watch(ctx)
	if err != nil {
		return
	}
	create := &pb.WatchRequest_CreateRequest{CreateRequest: request}
	if err := stream.Send(&pb.WatchRequest{RequestUnion: create}); err != nil {
		return
	}

	w := &watch{member: m.Name, request: request}
	defer s.history.locked(func() { s.history.watches = append(s.history.watches, w) })
	for {
		response, err := stream.Recv()
		if err != nil {
			return
		}
		w.responses = append(w.responses, response)
		if response.Canceled {
			return
		}
		if onResponse(response) {
			progress := &pb.WatchRequest_ProgressRequest{ProgressRequest: &pb.WatchProgressRequest{}}
			_ = stream.Send(&pb.WatchRequest{RequestUnion: progress}) // if this fails, so does the next Recv
		}
	}
}
