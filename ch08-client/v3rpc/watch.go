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
	// DefaultWatchProgressInterval is the default time between the progress notifications sent to an
	// idle watcher that has asked for them.
	DefaultWatchProgressInterval = 10 * time.Minute

	// minProgressInterval is a lower bound on the configured interval, to limit the load.
	minProgressInterval = 100 * time.Millisecond
)

// watchServer implements the Watch service (book §8.2.1). It creates a serverWatchStream for each call.
type watchServer struct {
	stub.UnimplementedWatchServer
	hdr              header
	watchable        mvcc.Watchable
	authorizer       Authorizer
	fragmentBytes    int
	progressInterval time.Duration
	hop              hop.Hook
}

// newWatchServer returns a Watch service for the store w. For watchers that accept fragments, the
// service splits large responses into pieces, each smaller than the largest request that the server can
// receive.
func newWatchServer(
	hdr header, w mvcc.Watchable, authorizer Authorizer, maxRequestBytes int, progressInterval time.Duration,
) *watchServer {
	if progressInterval <= 0 {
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

// Watch serves one stream until either the client or the server closes it.
func (s *watchServer) Watch(stream stub.Watch_WatchServer) error {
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

// spread adds a random jitter of up to 10% to d. Otherwise streams that were opened together, for
// example after a restart, would all send their progress notifications at the same moment.
func spread(d time.Duration) time.Duration { return d + rand.N(d/10+1) }

// serverWatchStream serves one gRPC stream, which can carry any number of watchers (book §8.2.1).
//
// One goroutine does nothing but receive requests, and the handler's goroutine does everything else.
// That keeps the responses in order without a lock. The confirmation that a watcher was created comes
// before the watcher's first event, no event follows the confirmation that the watcher was canceled,
// and a progress notification never overtakes an event (see W1 in final/test/REGRESSIONS.md).
//
// A slow client blocks only the handler's goroutine, in a send. In the meantime the client's requests
// wait in the HTTP/2 buffers, and its events wait in a bounded queue in the mvcc stream. Events that do
// not fit into that queue are read from the store's history later. As in etcd, the handler looks for
// requests between any two sends, so that a new watcher need not wait for the backlog of the others.
//
// A client gets no events after its permission has been revoked, unlike in etcd 3.4. If users or roles
// have changed, a watcher's permission is checked again before its next response. Watchers that were
// created while authentication was off are exempt, so that authentication can be turned on without
// downtime.
//
// Invariants:
//  1. The watchers map contains exactly the watchers whose creation has been reported to the client and
//     whose cancellation has not.
//  2. The fragments of a response are sent consecutively, and all but the last one have the Fragment
//     flag set (see W8 in final/test/REGRESSIONS.md).
type serverWatchStream struct {
	hdr              *header
	stream           grpc.ServerStream
	watches          mvcc.WatchStream
	authorizer       Authorizer
	fragmentBytes    int
	progressInterval time.Duration

	watchers map[mvcc.WatchID]*watcherState
	pending  []mvcc.WatchResponse // taken from the mvcc stream, but not sent yet
	ticker   *time.Ticker         // nil until a watcher asks for progress notifications
	tick     <-chan time.Time     // ticker.C, or nil if there is no ticker
	hop      hop.Hook
	response watchResponse // reused for every send, since SendMsg encodes it before returning
}

// watcherState is what the stream remembers about one watcher.
type watcherState struct {
	keys           interval.Interval
	permittedAt    auth.Version // version of the users and roles at the last permission check
	fragment       bool         // whether the client accepts fragmented responses
	progressNotify bool         // whether the client wants periodic progress notifications
	predatesAuth   bool         // whether authentication was off when the watcher was created
	isQuiet        bool         // whether no events have been sent in the current progress interval
}

func (sws *serverWatchStream) close() {
	sws.watches.Close()
	if sws.ticker != nil {
		sws.ticker.Stop()
	}
}

// alwaysReady is a closed channel, so a receive from it never blocks.
var alwaysReady = func() <-chan struct{} {
	c := make(chan struct{})
	close(c)
	return c
}()

// serve handles requests and delivers events until the stream is closed. As in etcd 3.4, a client that
// has closed only its sending side continues to get events.
func (sws *serverWatchStream) serve() error {
	ctx := sws.stream.Context()
	requests := receive[pb.WatchRequest](sws.stream)
	for {
		canSend := sws.watches.Chan()
		if len(sws.pending) > 0 {
			canSend = alwaysReady
		}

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
		case <-canSend:
			err = sws.deliver()
		case <-sws.tick:
			sws.requestProgress()
		}
		if err != nil {
			return err
		}
	}
}

// handle executes one request from the client. Empty and unknown requests are ignored.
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

// create adds a watcher and confirms it to the client. If the watcher is rejected, the response has
// the ID -1 and gives the reason, and the stream stays open. If the request has no start revision, the
// watcher gets all events after the revision in the confirmation's header.
func (sws *serverWatchStream) create(r *pb.WatchCreateRequest) error {
	sws.hop.AtCall(sws.stream.Context(), hop.Watched, 0)

	// A new watcher may overtake only events. It would mistake a pending progress notification for its
	// own, and also the compaction notice of an earlier watcher with the same ID.
	hasNoEvents := func(r mvcc.WatchResponse) bool { return len(r.Events) == 0 }
	if slices.ContainsFunc(sws.pending, hasNoEvents) {
		for len(sws.pending) > 0 {
			if err := sws.deliver(); err != nil {
				return err
			}
		}
	}

	// Read the auth version before checking the permission, so that a change in between is noticed later.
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

// watch adds a watcher to the mvcc stream if the client may read the given keys. The permission check
// and the watcher use the same interval, so they cannot disagree about which keys are watched (see A1
// in final/test/REGRESSIONS.md).
func (sws *serverWatchStream) watch(keys interval.Interval, o mvcc.WatchOptions) (mvcc.WatchID, error) {
	// Existing watchers outlive the stream's token, but a new one needs a token that is valid now.
	ctx := withCredentials(sws.stream.Context())
	if err := sws.authorizer.MayRead(ctx, keys); err != nil {
		return mvcc.InvalidWatchID, togRPCError(err)
	}
	return sws.watches.Watch(keys, o)
}

// watched returns the range of keys that r asks to watch. No stored key is empty, so an empty start key
// is taken to mean the smallest possible key, "\x00".
func watched(r *pb.WatchCreateRequest) interval.Interval {
	key := r.Key
	if len(key) == 0 {
		key = []byte{0}
	}
	return interval.New(key, r.RangeEnd)
}

// refusal returns the CancelReason to send for a watcher that was rejected with err, in the exact
// wording that clients recognize.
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

// cancel removes a watcher and confirms that to the client. As in etcd 3.4, an unknown ID is silently
// ignored, because a compaction may have canceled the watcher at the same moment.
func (sws *serverWatchStream) cancel(id mvcc.WatchID) error {
	if err := sws.watches.Cancel(id); err != nil {
		return nil
	}
	return sws.end(id, "")
}

// end forgets a watcher that has been canceled, and tells the client the reason.
func (sws *serverWatchStream) end(id mvcc.WatchID, reason string) error {
	delete(sws.watchers, id)
	sws.pending = slices.DeleteFunc(sws.pending, func(r mvcc.WatchResponse) bool { return r.WatchID == id })

	a := sws.begin(id, sws.watches.Rev())
	a.frame.Canceled, a.frame.CancelReason = true, reason
	return sws.send()
}

// deliver sends the client the next response from the mvcc stream, if there is one. If the response is
// for a watcher that has lost its permission, deliver cancels the watcher instead.
func (sws *serverWatchStream) deliver() error {
	if len(sws.pending) == 0 {
		sws.pending = sws.watches.Take()
	}
	if len(sws.pending) == 0 {
		return nil
	}
	r := sws.pending[0]
	sws.pending = sws.pending[1:]

	// Check permissions only after taking the responses. That way, any revocation that was applied
	// before one of these events is sure to be seen.
	if err := sws.recheck(sws.watchers[r.WatchID]); err != nil {
		_ = sws.watches.Cancel(r.WatchID) // fails if a compaction has already canceled it
		return sws.end(r.WatchID, refusal(togRPCError(err)))
	}
	return sws.forward(r)
}

// recheck returns an error if the watcher has lost its permission since the last check. The watcher is
// nil for a progress notification that concerns the whole stream.
func (sws *serverWatchStream) recheck(w *watcherState) error {
	now := sws.authorizer.AuthVersion()
	if w == nil || w.predatesAuth || w.permittedAt == now {
		return nil
	}
	w.permittedAt = now
	return sws.authorizer.MayRead(sws.stream.Context(), w.keys)
}

// forward sends the client one response from the store. The response is a compaction notice, a progress
// notification or a batch of events.
func (sws *serverWatchStream) forward(r mvcc.WatchResponse) error {
	if r.CompactRevision != 0 {
		delete(sws.watchers, r.WatchID)
		a := sws.begin(r.WatchID, 0) // etcd 3.4 sends neither a revision nor a reason here
		a.frame.Canceled, a.frame.CompactRevision = true, r.CompactRevision
		return sws.send()
	}

	a := sws.begin(r.WatchID, r.Revision)
	if r.IsProgress() {
		return sws.send()
	}

	w := sws.watchers[r.WatchID]
	if w == nil {
		panic(fmt.Sprintf("v3rpc: %d events for watcher %d, which does not exist (invariant 1)",
			len(r.Events), r.WatchID))
	}
	w.isQuiet = false
	if w.fragment {
		return sws.sendFragments(r.Events)
	}
	a.events = r.Events
	return sws.send()
}

// sendFragments splits events over as many responses as it takes to keep each response below
// fragmentBytes, and sends them consecutively (invariant 2 of [serverWatchStream]). A single event is
// never split, however large it is.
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

// requestProgress asks the store to send a progress notification to each watcher that wants one and has
// had no events for a whole interval. Going through the store keeps the notifications in order with
// the events.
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

// begin resets and returns sws.response, which is reused for every send. It addresses the response to
// the watcher with the given ID, and sets the revision in its header to rev, even if rev is 0.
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
	sws.response.events = nil // do not hold on to large events until the next response
	if err != nil {
		countFailure(sws.stream.Context(), watchFailures.send, err)
	}
	return err
}
