package clientv3

import (
	"fmt"
	"maps"
	"slices"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
)

// watchCore tracks all the watches on one gRPC stream. It has no goroutines, clocks or locks. Its owner
// feeds it the server's responses, and gets back requests to send and responses for the callers of Watch
// (see [report]). When the stream breaks, the core produces the requests that recreate every watch on
// the next stream.
//
// For example, a caller starts a watch at revision 5. The server gives it the ID 0, and sends events for
// revisions 5 and 8. Then the stream breaks. The client asks for the watch again, now from revision 9,
// and gets the ID 3 on the new stream. Even if the server sent revision 8 again, the caller would not
// see it.
//
// Invariants:
//  1. No event is reported twice. Events with a revision below watchState.next are dropped, and that
//     field never decreases.
//  2. No event is lost. A watch is recreated at the revision in watchState.resume, which moves past a
//     revision only when that revision's events have been reported, or when the server has told this
//     particular watch that the revision has no events for it.
//  3. The events of one revision are reported together, so fragments are reassembled first.
//  4. The server answers create requests in the order in which they were sent. A rejected watch gets
//     the ID -1, so the order of the responses is the only way to tell which watch was rejected.
//  5. Nothing is reported for a watch after its last report (phaseClosed).
type watchCore struct {
	unsent    []*watchState         // not yet requested on this stream, oldest first
	requested []*watchState         // requested but not yet confirmed, oldest first (invariant 4)
	open      map[int64]*watchState // confirmed watches, indexed by the server's ID
	canceled  map[int64]bool        // IDs that the client has canceled, whose late events are dropped
}

// sortedByID returns the open watches in order of ID, so that watchCore's behavior does not depend on
// the iteration order of a map.
func sortedByID(open map[int64]*watchState) []*watchState {
	out := make([]*watchState, 0, len(open))
	for _, id := range slices.Sorted(maps.Keys(open)) {
		out = append(out, open[id])
	}
	return out
}

// watchState is the state of one watch. It outlives the stream that the watch was created on.
type watchState struct {
	op Op

	next    int64 // events below this revision are dropped
	resume  int64 // start revision for the next create request, or 0 for "from now on"
	id      int64 // the server's ID for the watch on the current stream
	phase   watchPhase
	created bool            // whether the creation has been reported to the caller
	pieces  []*mvccpb.Event // events from the fragments received so far
}

type watchPhase int

const (
	phaseUnsent    watchPhase = iota // the create request has not been sent
	phaseRequested                   // waiting for the server to confirm the creation
	phaseOpen                        // receiving events
	phaseCanceled                    // like phaseRequested, but the caller has already canceled
	phaseClosed                      // permanently finished
)

// report is a response addressed to the caller of one watch. If last is set, the caller's channel is
// closed after the response has been delivered.
type report struct {
	to       *watchState
	response WatchResponse
	last     bool

	// moves is set by the stream if the watch should try again on another stream instead of ending.
	moves bool
}

func newWatchCore() *watchCore {
	return &watchCore{open: map[int64]*watchState{}, canceled: map[int64]bool{}}
}

func newWatchState(op Op) *watchState {
	return &watchState{op: op, next: max(0, op.rev), resume: op.rev, id: -1}
}

// add queues a watch to be requested from the server.
func (c *watchCore) add(w *watchState) {
	w.phase = phaseUnsent
	c.unsent = append(c.unsent, w)
}

// requests returns the create requests for all queued watches, and marks those watches as requested.
func (c *watchCore) requests() []*pb.WatchRequest {
	var out []*pb.WatchRequest
	for _, w := range c.unsent {
		w.phase = phaseRequested
		c.requested = append(c.requested, w)
		out = append(out, w.toPB())
	}
	c.unsent = nil
	return out
}

func (w *watchState) toPB() *pb.WatchRequest {
	r := &pb.WatchCreateRequest{
		Key:            w.op.key,
		RangeEnd:       w.op.end,
		StartRevision:  w.resume,
		ProgressNotify: w.op.progressNotify,
		PrevKv:         w.op.prevKV,
		Fragment:       w.op.fragment,
	}
	if w.op.filterPut {
		r.Filters = append(r.Filters, pb.WatchCreateRequest_NOPUT)
	}
	if w.op.filterDelete {
		r.Filters = append(r.Filters, pb.WatchCreateRequest_NODELETE)
	}
	return &pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: r}}
}

func cancelRequest(id int64) *pb.WatchRequest {
	r := &pb.WatchCancelRequest{WatchId: id}
	return &pb.WatchRequest{RequestUnion: &pb.WatchRequest_CancelRequest{CancelRequest: r}}
}

// cancel closes a watch that its caller no longer wants. It returns the cancel request to send to the
// server, if one is needed.
func (c *watchCore) cancel(w *watchState) []*pb.WatchRequest {
	switch w.phase {
	case phaseUnsent:
		c.unsent = slices.DeleteFunc(c.unsent, func(x *watchState) bool { return x == w })
	case phaseRequested:
		w.phase = phaseCanceled // receiveCreated will cancel it once its ID is known (invariant 4)
		return nil
	case phaseOpen:
		delete(c.open, w.id)
		c.canceled[w.id] = true
		w.phase = phaseClosed
		return []*pb.WatchRequest{cancelRequest(w.id)}
	}
	w.phase = phaseClosed
	return nil
}

// broken resets the watch state after the stream has failed. It queues every active watch to be
// requested again, keeping the watches in their original order as far as possible.
func (c *watchCore) broken() {
	again := sortedByID(c.open)
	for _, w := range c.requested {
		if w.phase == phaseRequested {
			again = append(again, w)
		} else {
			w.phase = phaseClosed
		}
	}
	again = append(again, c.unsent...)

	for _, w := range again {
		// Partial fragments are discarded, because the new stream sends them again (invariant 3).
		w.phase, w.id, w.pieces = phaseUnsent, -1, nil
	}
	*c = watchCore{unsent: again, open: map[int64]*watchState{}, canceled: map[int64]bool{}}
}

// receive handles one response from the server. It returns the responses to deliver to the callers of
// Watch, and the requests to send back to the server.
func (c *watchCore) receive(r *pb.WatchResponse) (reports []report, send []*pb.WatchRequest) {
	switch {
	case r.Created:
		return c.receiveCreated(r)
	case r.WatchId == -1 && !r.Canceled:
		return c.progressOfAll(r), nil
	}

	w := c.open[r.WatchId]
	switch {
	case w == nil && r.Canceled:
		delete(c.canceled, r.WatchId) // the cancellation is confirmed, so the server may reuse the ID
		return nil, nil
	case w == nil && c.canceled[r.WatchId]:
		return nil, nil
	case w == nil:
		return nil, []*pb.WatchRequest{cancelRequest(r.WatchId)} // an unknown watch
	case r.Canceled:
		delete(c.open, w.id)
		return []report{c.end(w, r)}, nil
	}

	if told, ok := w.events(r); ok {
		return []report{told}, nil
	}
	return nil, nil
}

// receiveCreated handles the response to the oldest outstanding create request (invariant 4).
func (c *watchCore) receiveCreated(r *pb.WatchResponse) ([]report, []*pb.WatchRequest) {
	if len(c.requested) == 0 {
		return nil, []*pb.WatchRequest{cancelRequest(r.WatchId)}
	}
	w := c.requested[0]
	c.requested = c.requested[1:]

	if w.phase == phaseCanceled {
		w.phase = phaseClosed
		if r.Canceled {
			return nil, nil
		}
		c.canceled[r.WatchId] = true
		return nil, []*pb.WatchRequest{cancelRequest(r.WatchId)}
	}
	if r.Canceled {
		return []report{c.end(w, r)}, nil
	}
	if other := c.open[r.WatchId]; other != nil {
		reason := fmt.Sprintf("etcdclient: the server gave the ID %d to two watches, on %q and on %q",
			r.WatchId, other.op.key, w.op.key)
		return []report{c.end(w, &pb.WatchResponse{Header: r.Header, CancelReason: reason})}, nil
	}

	w.id, w.phase = r.WatchId, phaseOpen
	c.open[w.id] = w
	if w.resume == 0 { // pin "from now on" to a revision, in case the watch has to be recreated
		w.resume = r.Header.GetRevision() + 1
	}

	if w.created {
		return nil, nil // the caller does not need to know that the watch was recreated
	}
	w.created = true
	return []report{{to: w, response: WatchResponse{Header: r.Header, Events: []*Event{}, Created: true}}}, nil
}

// progressOfAll forwards the server's reply to RequestProgress to every open watch. It does not advance
// the revision at which each watch would resume, because etcd before 3.4.25 can send this reply before
// it has sent all the events up to the reply's revision.
func (c *watchCore) progressOfAll(r *pb.WatchResponse) []report {
	var out []report
	for _, w := range sortedByID(c.open) {
		out = append(out, report{to: w, response: WatchResponse{Header: r.Header, Events: []*Event{}}})
	}
	return out
}

// end closes a watch that the server has canceled or rejected with the response r. It returns the final
// response for the watch's caller.
func (c *watchCore) end(w *watchState, r *pb.WatchResponse) report {
	w.phase = phaseClosed
	w.pieces = nil
	return report{to: w, last: true, response: WatchResponse{
		Header:          r.Header,
		Events:          []*Event{},
		CompactRevision: r.CompactRevision,
		Canceled:        true,
		CancelReason:    r.CancelReason,
	}}
}

// events handles a response that carries events or progress for w. It reassembles fragments, drops
// events that have already been reported, and advances w.next and w.resume. It returns false if there
// is nothing to report.
func (w *watchState) events(r *pb.WatchResponse) (report, bool) {
	w.pieces = append(w.pieces, r.Events...)
	if r.Fragment {
		return report{}, false
	}
	all := w.pieces
	w.pieces = nil

	if len(all) == 0 { // a progress notification: all events up to its revision have been sent
		w.resume = max(w.resume, r.Header.GetRevision()+1)
		return report{to: w, response: WatchResponse{Header: r.Header, Events: []*Event{}}}, true
	}

	fresh := make([]*Event, 0, len(all))
	last := w.next - 1
	for _, e := range all {
		rev := e.GetKv().GetModRevision()
		if rev >= w.next { // invariant 1
			fresh = append(fresh, e)
			last = max(last, rev)
		}
	}
	w.next = last + 1
	w.resume = max(w.resume, w.next)
	if len(fresh) == 0 {
		return report{}, false
	}
	return report{to: w, response: WatchResponse{Header: r.Header, Events: fresh}}, true
}
