package storm

import (
	"context"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch08-client/v3rpc/stub"
)

// follow watches all keys at each member, until stop is called. That is how the storm learns the order of all changes,
// also of those whose client got no response.
func (s *storm) follow(ctx context.Context) (stop func()) {
	var all []func(context.Context)
	for _, m := range s.members {
		all = append(all, func(ctx context.Context) {
			r := &pb.WatchCreateRequest{Key: []byte{0}, RangeEnd: []byte{0}}
			s.history.with(func() { // it goes on where it was, unless that may be compacted
				s.history.followed[m.Name] = max(s.history.followed[m.Name], s.history.compacted, 1)
				r.StartRevision = s.history.followed[m.Name] + 1
			})
			s.record(ctx, m, r, func(response *pb.WatchResponse) bool { s.history.hear(m.Name, response.Events); return false })
		})
	}
	return repeat(ctx, all)
}

// watch watches one key or all for a moment: from now, from the past or from the future.
func (c *client) watch(ctx context.Context) {
	_, head := c.history.revisions()
	r := &pb.WatchCreateRequest{Key: c.key(), PrevKv: c.IntN(2) == 0, StartRevision: []int64{0, c.pastRevision(), c.pastRevision(), head + 1 + c.Int64N(300)}[c.IntN(4)]}
	if c.IntN(2) == 0 {
		r.Key, r.RangeEnd = []byte("key/"), []byte("key0")
	}
	ctx, cancel := context.WithTimeout(ctx, c.upTo(800*time.Millisecond))
	defer cancel()
	c.record(ctx, c.home, r, func(response *pb.WatchResponse) bool { return response.Created || c.IntN(50) == 0 })
}

// record keeps the responses of a watch until it ends. heard is called with each, and says whether to request progress.
func (s *storm) record(ctx context.Context, m *member, request *pb.WatchCreateRequest, heard func(*pb.WatchResponse) bool) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer sleep(ctx, 30*time.Millisecond)
	stream, err := stub.NewWatchClient(m.conn).Watch(ctx)
	if err != nil || stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: request}}) != nil {
		return
	}
	w := &watch{member: m.Name, request: request}
	defer s.history.with(func() { s.history.watches = append(s.history.watches, w) })
	for {
		response, err := stream.Recv()
		if err != nil {
			return
		}
		if w.responses = append(w.responses, response); response.Canceled {
			return
		}
		if heard(response) {
			_ = stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_ProgressRequest{ProgressRequest: &pb.WatchProgressRequest{}}}) // Recv has the reason
		}
	}
}
