package storm

import (
	"context"
	"fmt"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/v3rpc/stub"
)

// startWatches starts the watches that last for a whole round. They run until stop is called. The slow
// client takes its pauses until stalling is done.
func (s *storm) startWatches(ctx, stalling context.Context, seed uint64) (stop func()) {
	var all []func(context.Context)
	for _, m := range s.members {
		all = append(all, func(ctx context.Context) { s.watchAllKeys(ctx, m) })
	}
	for i := range s.Watchers {
		c := s.numberedClient(seed, i)
		all = append(all, func(ctx context.Context) {
			if i%3 == 2 { // some watchers on the stream come and go
				var cancel context.CancelFunc
				ctx, cancel = context.WithTimeout(ctx, c.upTo(3*time.Second))
				defer cancel()
			}
			c.runWatch(ctx, s.roaming, watcherName(i), c.watchRequest())
		})
	}
	if s.Stall > 0 {
		c := s.numberedClient(seed, s.Watchers+int(seed%5)) // its member changes from round to round
		all = append(all, func(ctx context.Context) { c.watchSlowly(ctx, stalling) })
	}
	return repeat(ctx, all)
}

// slowWatchers is the number of watchers on the slow client's stream. Each gets every event, so that the connection's
// buffers fill up sooner.
const slowWatchers = 6

func watcherName(i int) string     { return fmt.Sprint("watcher ", i) }
func slowWatcherName(i int) string { return fmt.Sprint("slow watcher ", i) }

// watcherNames returns the names of the watchers that last for a whole round, other than the watches of all keys.
func (s *storm) watcherNames() (names []string) {
	for i := range s.Watchers {
		names = append(names, watcherName(i))
	}
	if s.Stall > 0 {
		for i := range slowWatchers {
			names = append(names, slowWatcherName(i))
		}
	}
	return names
}

// openWatchStream opens a stream that bypasses the client library.
func (s *storm) openWatchStream(ctx context.Context, m *member) (stub.Watch_WatchClient, error) {
	if s.Auth {
		_, _ = m.Get(ctx, "calm", clientv3.WithSerializable()) // this renews the token if the member has forgotten it
	}
	return stub.NewWatchClient(m.ActiveConnection()).Watch(ctx)
}

// create asks the member to create the watcher. If that fails, so does the stream's next Recv.
func (w *watch) create(stream stub.Watch_WatchClient) {
	_ = stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: w.request}})
}

// watchAllKeys watches all keys at one member, until the watch fails or ctx is done. These watches see every
// change, including the writes whose clients never got a response. They bypass the client library, which would
// hide an event that the server sends twice.
func (s *storm) watchAllKeys(ctx context.Context, m *member) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer sleep(ctx, retryDelay)
	stream, err := s.openWatchStream(ctx, m)
	if err != nil {
		return
	}

	// Resume where this member's last watch stopped, but skip revisions that may be compacted.
	h := s.history
	w := &watch{member: m.Name, request: &pb.WatchCreateRequest{Key: []byte{0}, RangeEnd: []byte{0}}}
	h.locked(func() {
		h.watched[m.Name] = max(h.watched[m.Name], h.compacted, 1)
		w.request.StartRevision = h.watched[m.Name] + 1
	})
	defer h.addWatch(w)

	w.create(stream)
	for {
		response, err := stream.Recv()
		if err != nil {
			return
		}
		w.responses = append(w.responses, watchResponse{response, h.now()})
		h.addEvents(m.Name, response.Events)
		if response.Canceled {
			return
		}
	}
}

// watchSlowly runs several watchers on one stream, until the stream fails or ctx is done. Until stalling is done,
// it keeps stopping to read, so that the member has to hold events back. It bypasses the client library, which
// would continue to read.
func (c *client) watchSlowly(ctx, stalling context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer sleep(ctx, retryDelay)
	stream, err := c.openWatchStream(ctx, c.home)
	if err != nil {
		return
	}

	watches := map[int64]*watch{}
	add := func(id, start int64) {
		r := &pb.WatchCreateRequest{Key: []byte{0}, RangeEnd: []byte{0}, PrevKv: c.oneIn(2)}
		r.WatchId, r.StartRevision = id, start
		w := &watch{member: slowWatcherName(int(id - 1)), request: r}
		watches[id] = w
		c.history.addWatch(w)
		w.create(stream)
	}
	for i := range int64(slowWatchers) {
		add(i+1, c.pastRevision())
	}

	for readUntil := time.Now(); ; {
		if !time.Now().Before(readUntil) {
			sleep(stalling, c.upTo(c.Stall))
			readUntil = time.Now().Add(c.upTo(time.Second))
		}

		response, err := stream.Recv()
		if err != nil || response.Canceled && response.CompactRevision == 0 { // the member may reject any token
			return
		}
		c.history.addResponse(watches[response.WatchId], response)
		if response.Canceled {
			add(response.WatchId, 0)
		}
	}
}

// watch runs a brief watch, which starts at the current revision, a past revision or a future revision.
func (c *client) watch(ctx context.Context) {
	r := c.watchRequest()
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
	if c.oneIn(4) {
		c.runWatch(ctx, c.roaming, anyMember, r)
	} else {
		c.runWatch(ctx, c.home.Client, c.home.Name, r)
	}
}

// watchRequest returns a request to watch one of the clients' keys, or all of them.
func (c *client) watchRequest() *pb.WatchCreateRequest {
	r := &pb.WatchCreateRequest{Key: []byte(c.key()), PrevKv: c.oneIn(2)}
	if c.oneIn(5) {
		r.Key, r.RangeEnd = []byte(keyPrefix), []byte(clientv3.GetPrefixRangeEnd(keyPrefix))
	}
	return r
}

// runWatch runs a watch through the client library, and then adds it to the history under the given name.
// The library resumes a watch after any fault, so only a compaction may end it before ctx is done.
func (c *client) runWatch(ctx context.Context, via *clientv3.Client, name string, r *pb.WatchCreateRequest) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	isPlain := r.StartRevision == 0 && c.oneIn(2)
	responses := via.Watch(ctx, string(r.Key), c.watchOptions(r, isPlain)...)

	// A plain watch is not told where it begins, but it must not miss anything that happens after Watch has
	// returned. It is recorded as if it began after the current revision.
	w := &watch{member: name, request: r}
	var begin int64
	if isPlain {
		now, err := via.Get(ctx, "calm")
		if err != nil {
			return
		}
		begin = now.Header.Revision
		c.history.addResponse(w, &pb.WatchResponse{Header: now.Header, Created: true})
	}

	defer c.history.addWatch(w)
	var last clientv3.WatchResponse
	for last = range responses {
		if response := partAfter(begin, last); len(response.Events) > 0 || len(last.Events) == 0 {
			c.history.addResponse(w, response)
		}
		if c.oneIn(20 * (1 + c.Watchers)) { // all watchers on the stream get the reply
			_ = via.RequestProgress(ctx) // this fails only if the client is closed
		}
	}

	if ctx.Err() == nil && last.CompactRevision == 0 {
		c.history.report(Violation{Rule: "watch", Member: name},
			"the watch {%v} ended at %v with the error %v", r, c.history.now(), last.Err())
		sleep(ctx, retryDelay)
	}
}

// partAfter returns the part of a response that concerns the revisions after begin. If begin is 0, that is all of it.
func partAfter(begin int64, r clientv3.WatchResponse) *pb.WatchResponse {
	part := &pb.WatchResponse{Header: r.Header, Created: r.Created, Canceled: r.Canceled}
	if begin == 0 || r.CompactRevision > begin+1 {
		part.CompactRevision = r.CompactRevision
	}
	for _, e := range r.Events {
		if e.Kv.ModRevision > begin {
			part.Events = append(part.Events, e)
		}
	}
	return part
}

// watchOptions translates a request to the library's options. Unless the watch is to be plain, it asks for a response
// that confirms the watch's creation.
func (s *storm) watchOptions(r *pb.WatchCreateRequest, isPlain bool) []clientv3.OpOption {
	options := []clientv3.OpOption{clientv3.WithRange(string(r.RangeEnd)), clientv3.WithRev(r.StartRevision)}
	if !isPlain {
		options = append(options, clientv3.WithCreatedNotify())
	}
	if s.NotifiesProgress {
		options = append(options, clientv3.WithProgressNotify())
	}
	if r.PrevKv {
		options = append(options, clientv3.WithPrevKV())
	}
	return options
}

// coveredBy returns the last revision that a response to a watch covers, which is that of its last event. A
// response without events is a confirmation or a progress notification, and covers the revision in its header.
func coveredBy(r *pb.WatchResponse) int64 {
	if n := len(r.Events); n > 0 {
		return r.Events[n-1].Kv.GetModRevision()
	}
	return revisionOf(r)
}
