package storm

import (
	"context"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch08-client/v3rpc/stub"
)

// watchAllKeys watches all keys on every member until stop is called. These watches see every change,
// including the writes whose clients never got a response.
func (s *storm) watchAllKeys(ctx context.Context) (stop func()) {
	h := s.history
	var all []func(context.Context)
	for _, m := range s.members {
		all = append(all, func(ctx context.Context) {
			// Resume where this member's last watch stopped, but skip revisions that may be compacted.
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

// watch briefly watches one key or all of the clients' keys. The watch starts at the current revision, a
// past revision or a future revision, and the client occasionally requests a progress notification.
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

// runWatch runs a watch until it fails or is canceled, and then adds it to the history. It calls
// onResponse for each response, and requests a progress notification whenever onResponse returns true.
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
