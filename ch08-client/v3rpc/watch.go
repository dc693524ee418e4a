package v3rpc

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"google.golang.org/grpc"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/hop"
	"insideetcd/ch06-storage/interval"
	"insideetcd/ch06-storage/mvcc"
	"insideetcd/ch07-server/auth"
	"insideetcd/ch08-client/v3rpc/rpctypes"
	"insideetcd/ch08-client/v3rpc/stub"
)

const (
	// DefaultWatchProgressInterval is the time without events after which a watcher gets a progress
	// report, if it requested them.
	DefaultWatchProgressInterval = 10 * time.Minute

	// minProgressInterval limits the load if an operator sets the interval too short.
	minProgressInterval = 100 * time.Millisecond
)

// watcherService is the Watch service with a stream that sends this package's responses.
type watcherService interface {
	Watch(stream grpc.ServerStream) error
}

// watchDesc describes the Watch service to gRPC: names as in the proto file, and a handler
// that sends a [watchResponse] instead of a generated message.
var watchDesc = grpc.ServiceDesc{
	ServiceName: stub.Watch_ServiceDesc.ServiceName,
	HandlerType: (*watcherService)(nil),
	Metadata:    stub.Watch_ServiceDesc.Metadata,
	Streams: []grpc.StreamDesc{{
		StreamName:    "Watch",
		ServerStreams: true,
		ClientStreams: true,
		Handler: func(srv any, stream grpc.ServerStream) error {
			return srv.(watcherService).Watch(stream)
		},
	}},
}

// watchServer is the Watch service (book §8.2.1). Each call is one stream, which a serverWatchStream
// serves.
type watchServer struct {
	hdr              header
	watchable        mvcc.Watchable
	authorizer       Authorizer
	fragmentBytes    int
	progressInterval time.Duration
	hop              hop.Hook
}

// newWatchServer watches w. A response may be sent in fragments; each is smaller than maxRequestBytes
// and gRPC's overhead, the limit of a client with default settings.
func newWatchServer(
	hdr header, w mvcc.Watchable, authorizer Authorizer, maxRequestBytes int, progressInterval time.Duration,
) *watchServer {
	if progressInterval == 0 {
		progressInterval = DefaultWatchProgressInterval
	}
	return &watchServer{
		hdr:              hdr,
		watchable:        w,
		authorizer:       authorizer,
		fragmentBytes:    maxRequestBytes + grpcOverheadBytes,
		progressInterval: max(progressInterval, minProgressInterval),
	}
}

// Watch serves one stream. It returns when the client or the server ends the stream.
func (s *watchServer) Watch(stream grpc.ServerStream) error {
	sws := &serverWatchStream{
		hdr:              &s.hdr,
		stream:           stream,
		watches:          s.watchable.NewWatchStream(),
		authorizer:       s.authorizer,
		fragmentBytes:    s.fragmentBytes,
		progressInterval: spread(s.progressInterval),
		watchers:         map[mvcc.WatchID]*watcherState{},
		hop:              s.hop,
	}
	defer sws.close()
	return sws.serve()
}

// spread adds up to a tenth to d, so that streams that began together, as after a restart, do not
// always report their progress at the same time.
func spread(d time.Duration) time.Duration { return d + rand.N(d/10+1) }

// serverWatchStream serves one gRPC stream with any number of watchers (book §8.2.1).
//
// It has two goroutines. One only receives requests; the handler's does all the rest in
// sequence. So the order of the responses needs no lock: the response that creates a watcher is sent
// BEFORE its first event, no event AFTER the response that cancels it, and progress at its position among
// the events (regression W1).
//
// Backpressure: a slow client blocks only this goroutine, in a send. Meanwhile requests wait in
// HTTP/2, events in the limited outbox of the mvcc stream, and further events in the store's history.
//
// A client gets no events after its permission was revoked: before a watcher is sent a response, its
// permission is checked again if users or roles have changed. In 3.4 such a watcher continues.
// The exception is a watcher that was created while authentication was off. It has no user who could
// lose a permission, and it continues, so that authentication can be turned on without downtime.
//
// Invariants:
//  1. watchers has exactly those for which the client got a created and no canceled response.
//  2. All fragments of a response are sent one after the other; only the last does not
//     say that more follow (regression W8).
type serverWatchStream struct {
	hdr              *header
	stream           grpc.ServerStream
	watches          mvcc.WatchStream
	authorizer       Authorizer
	fragmentBytes    int
	progressInterval time.Duration

	watchers map[mvcc.WatchID]*watcherState
	ticker   *time.Ticker     // nil until a watcher requests progress
	tick     <-chan time.Time // of ticker
	hop      hop.Hook
	response watchResponse // reused: gRPC has encoded it when SendMsg returns
}

// watcherState is the state of one watcher.
type watcherState struct {
	keys           interval.Interval
	permittedAt    auth.Version // the state of users and roles when the permission was last checked
	fragment       bool
	progressNotify bool
	predatesAuth   bool // authentication was off when the watcher was created
	isQuiet        bool // no response since the last tick
}

func (sws *serverWatchStream) close() {
	sws.watches.Close()
	if sws.ticker != nil {
		sws.ticker.Stop()
	}
}

// serve runs until the stream ends. A client that has closed its sending side still gets events, as in
// 3.4.
func (sws *serverWatchStream) serve() error {
	ctx := sws.stream.Context()
	requests := receive(sws.stream, sws.catchUp)
	for {
		var err error
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case in := <-requests:
			if errors.Is(in.err, io.EOF) {
				requests = nil
				continue
			}
			if in.err != nil {
				countFailure(ctx, watchFailures.receive, in.err)
				return in.err
			}
			err = sws.handle(in.request)
		case <-sws.watches.Chan():
			err = sws.deliver()
		case <-sws.tick:
			sws.requestProgress()
		}
		if err != nil {
			return err
		}
	}
}

// catchUpRetry is the pause after a failed attempt to catch up.
const catchUpRetry = 100 * time.Millisecond

// catchUp delays a request for a watcher until this member knows of all earlier revocations. Otherwise
// the watcher could receive later events without permission. Without a leader the client waits,
// because a refusal would end its watch.
func (sws *serverWatchStream) catchUp(r *pb.WatchRequest) {
	if r.GetCreateRequest() == nil {
		return
	}

	ctx := sws.stream.Context()
	for sws.authorizer.AuthEnabled() && sws.authorizer.LinearizableReadNotify(ctx) != nil {
		select {
		case <-ctx.Done():
			return
		case <-time.After(catchUpRetry):
		}
	}
}

// handle executes a request. It ignores an empty or unknown one.
func (sws *serverWatchStream) handle(r *pb.WatchRequest) error {
	switch {
	case r.GetCreateRequest() != nil:
		return sws.create(r.GetCreateRequest())
	case r.GetCancelRequest() != nil:
		return sws.cancel(mvcc.WatchID(r.GetCancelRequest().WatchId))
	case r.GetProgressRequest() != nil:
		sws.watches.RequestProgressAll()
	}
	return nil
}

// create adds a watcher. If it is refused, the response has the ID -1 and the reason, and the stream
// continues. For a watch from now on, the first event is after the revision in the header.
func (sws *serverWatchStream) create(r *pb.WatchCreateRequest) error {
	sws.hop.AtCall(sws.stream.Context(), hop.Watched, 0)

	// The version is read before the permission is checked, so that a change in between is not missed.
	authVersion := sws.authorizer.AuthVersion()
	predatesAuth := !sws.authorizer.AuthEnabled()
	rev := sws.watches.Rev()
	keys := watched(r)
	id, err := sws.watch(keys, mvcc.WatchOptions{
		ID:       mvcc.WatchID(r.WatchId),
		StartRev: cmp.Or(r.StartRevision, rev+1),
		PrevKV:   r.PrevKv,
		NoPut:    slices.Contains(r.Filters, pb.WatchCreateRequest_NOPUT),
		NoDelete: slices.Contains(r.Filters, pb.WatchCreateRequest_NODELETE),
	})
	a := sws.begin(id, rev)
	a.frame.Created = true
	if err != nil {
		a.frame.WatchId = int64(mvcc.InvalidWatchID)
		a.frame.Canceled, a.frame.CancelReason = true, refusal(err)
		return sws.send()
	}
	sws.watchers[id] = &watcherState{
		keys:           keys,
		permittedAt:    authVersion,
		fragment:       r.Fragment,
		progressNotify: r.ProgressNotify,
		predatesAuth:   predatesAuth,
		isQuiet:        true,
	}
	if r.ProgressNotify && sws.ticker == nil {
		sws.ticker = time.NewTicker(sws.progressInterval)
		sws.tick = sws.ticker.C
	}
	return sws.send()
}

// watch adds a watcher for keys that the client may read. The permission is checked for exactly the
// interval that is watched (regression A1).
func (sws *serverWatchStream) watch(keys interval.Interval, o mvcc.WatchOptions) (mvcc.WatchID, error) {
	if err := sws.authorizer.MayRead(sws.stream.Context(), keys); err != nil {
		return mvcc.InvalidWatchID, togRPCError(err)
	}
	return sws.watches.Watch(keys, o)
}

// watched returns the interval of a request. The shortest key has one byte, so an empty key means the
// smallest one.
func watched(r *pb.WatchCreateRequest) interval.Interval {
	key := r.Key
	if len(key) == 0 {
		key = []byte{0}
	}
	return interval.New(key, r.RangeEnd)
}

// refusal returns the reason in the text that clients know.
func refusal(err error) string {
	for _, known := range []error{mvcc.ErrEmptyWatcherRange, mvcc.ErrWatcherDuplicateID} {
		if errors.Is(err, known) {
			return known.Error()
		}
	}
	if errors.Is(err, mvcc.ErrCompacted) {
		return rpctypes.ErrorDesc(rpctypes.ErrGRPCCompacted)
	}
	return err.Error()
}

// cancel removes a watcher. For an unknown ID there is no response, as in 3.4: a compaction may have
// ended the watcher at the same moment.
func (sws *serverWatchStream) cancel(id mvcc.WatchID) error {
	if err := sws.watches.Cancel(id); err != nil {
		return nil
	}
	delete(sws.watchers, id)
	a := sws.begin(id, sws.watches.Rev())
	a.frame.Canceled = true
	return sws.send()
}

// deliver sends the responses from mvcc.
func (sws *serverWatchStream) deliver() error {
	responses := sws.watches.Take()
	ended, err := sws.endForbidden(responses) // AFTER Take: a revocation applies to every later event
	if err != nil {
		return err
	}
	for _, r := range responses {
		if slices.Contains(ended, r.WatchID) {
			continue
		}
		if err := sws.forward(r); err != nil {
			return err
		}
	}
	return nil
}

// endForbidden cancels the recipients of these responses whose permission was revoked. The other
// watchers of the stream, of which there may be thousands, are checked when they have a response.
func (sws *serverWatchStream) endForbidden(responses []mvcc.WatchResponse) (ended []mvcc.WatchID, err error) {
	now := sws.authorizer.AuthVersion()
	for _, r := range responses {
		id := r.WatchID
		w := sws.watchers[id]
		if w == nil || w.predatesAuth || w.permittedAt == now {
			continue
		}
		forbidden := sws.authorizer.MayRead(sws.stream.Context(), w.keys)
		if forbidden == nil {
			w.permittedAt = now
			continue
		}
		ended = append(ended, id)
		_ = sws.watches.Cancel(id) // a compaction may have ended it already
		delete(sws.watchers, id)
		a := sws.begin(id, sws.watches.Rev())
		a.frame.Canceled, a.frame.CancelReason = true, refusal(togRPCError(forbidden))
		if err := sws.send(); err != nil {
			return ended, err
		}
	}
	return ended, nil
}

func (sws *serverWatchStream) forward(r mvcc.WatchResponse) error {
	if r.CompactRevision != 0 {
		delete(sws.watchers, r.WatchID)
		a := sws.begin(r.WatchID, 0) // 3.4 sends no revision with it, and no reason
		a.frame.Canceled, a.frame.CompactRevision = true, r.CompactRevision
		return sws.send()
	}
	a := sws.begin(r.WatchID, r.Revision)
	if r.IsProgress() {
		return sws.send()
	}
	w := sws.watchers[r.WatchID]
	if w == nil {
		panic(fmt.Sprintf("v3rpc: %d events for watcher %d, which does not exist (invariant 1)", len(r.Events), r.WatchID))
	}
	w.isQuiet = false
	if w.fragment {
		return sws.sendFragments(r.Events)
	}
	a.events = r.Events
	return sws.send()
}

// sendFragments sends the events in responses below fragmentBytes, unless a single event is larger
// (invariant 2).
func (sws *serverWatchStream) sendFragments(events []mvcc.Event) error {
	a := &sws.response
	frameSize := a.frame.SizeVT()
	for len(events) > 0 {
		n := fittingEvents(frameSize, events, sws.fragmentBytes)
		a.events, events = events[:n], events[n:]
		a.frame.Fragment = len(events) > 0
		if err := sws.send(); err != nil {
			return err
		}
	}
	return nil
}

// requestProgress requests progress from mvcc for the watchers that want it and had no response for a
// whole interval. The reports arrive in order with the events.
func (sws *serverWatchStream) requestProgress() {
	for _, id := range slices.Sorted(maps.Keys(sws.watchers)) {
		if w := sws.watchers[id]; w.progressNotify {
			if w.isQuiet {
				sws.watches.RequestProgress(id)
			}
			w.isQuiet = true
		}
	}
}

// begin resets the response and fills its header. A revision of 0 stays 0.
func (sws *serverWatchStream) begin(id mvcc.WatchID, rev int64) *watchResponse {
	a := &sws.response
	if a.frame.Header == nil {
		a.frame.Header = new(pb.ResponseHeader)
	}
	sws.hdr.identify(a.frame.Header).Revision = rev
	a.frame.WatchId = int64(id)
	a.frame.Created, a.frame.Canceled, a.frame.Fragment = false, false, false
	a.frame.CompactRevision, a.frame.CancelReason = 0, ""
	a.events = nil
	return a
}

func (sws *serverWatchStream) send() error {
	err := sws.stream.SendMsg(&sws.response)
	sws.response.events = nil // they may be large, and the next response may come much later
	if err != nil {
		countFailure(sws.stream.Context(), watchFailures.send, err)
	}
	return err
}
