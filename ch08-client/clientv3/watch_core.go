package clientv3

import (
	"fmt"
	"maps"
	"slices"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
)

// watchCore is the state of all watches on one gRPC stream. It has no goroutines, clocks or locks. It
// returns the requests to send, takes the responses of the server, and returns the reports for the
// callers. After the end of a stream it returns the requests that create each watch again.
//
// A worked example. The client requests a watch from revision 5. The server creates it with ID 0 and
// sends the events of revisions 5 and 8. The stream breaks. The client requests the watch again, from
// revision 9, and it gets ID 3 on the new stream. If that member sends revision 8 once more, the
// caller does not see it.
//
//  1. Every event is reported once: events below next are dropped, and next only increases.
//  2. No event is lost: a watch is created again at resume ≤ the first revision that
//     may still come; resume passes a revision only when its events were reported, or
//     the server said to this watch that there are none.
//  3. Events of one revision are reported together: fragments are joined first.
//  4. The server answers creations in the order of their requests. Refused ones have
//     the ID -1, so only this order shows which watch was refused.
//  5. After the last report of a watch (phaseClosed) there are no more.
type watchCore struct {
	unsent    []*watchState         // not yet requested on this stream, oldest first
	requested []*watchState         // requested and not yet created, in order (invariant 4)
	open      map[int64]*watchState // created, by the server's ID
	canceled  map[int64]bool        // IDs that the client has canceled; their late events are dropped
}

// sortedByID makes the order the same in every run.
func sortedByID(open map[int64]*watchState) []*watchState {
	out := make([]*watchState, 0, len(open))
	for _, id := range slices.Sorted(maps.Keys(open)) {
		out = append(out, open[id])
	}
	return out
}

// watchState is one watch.
type watchState struct {
	op Op

	next    int64 // first revision not yet reported; 0 = nothing was reported
	resume  int64 // where to create the watch again; 0 = from now on
	id      int64 // the server's ID on this stream
	phase   watchPhase
	created bool            // the caller knows that the watch exists
	pieces  []*mvccpb.Event // fragments until the last one arrives
}

type watchPhase int

const (
	phaseUnsent watchPhase = iota
	phaseRequested
	phaseOpen
	phasePaused   // canceled by the client until a slow caller has read its reports
	phaseCanceled // requested; the caller canceled it before it was created
	phaseClosed
)

// report is a report for the caller of one watch. After the last one its channel is closed.
type report struct {
	to       *watchState
	response WatchResponse
	last     bool
}

func newWatchCore() *watchCore {
	return &watchCore{open: map[int64]*watchState{}, canceled: map[int64]bool{}}
}

func newWatchState(op Op) *watchState {
	return &watchState{op: op, next: max(0, op.rev), resume: op.rev, id: -1}
}

// add adds a new watch.
func (c *watchCore) add(w *watchState) {
	w.phase = phaseUnsent
	c.unsent = append(c.unsent, w)
}

// requests returns the requests for new watches, in order.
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

// cancel ends a watch whose caller has left. It returns the request for the server, if one is needed.
func (c *watchCore) cancel(w *watchState) []*pb.WatchRequest {
	switch w.phase {
	case phaseUnsent:
		c.unsent = without(c.unsent, w)
	case phaseRequested:
		w.phase = phaseCanceled // its ID is not known yet; receive cancels it (invariant 4)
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

// pause cancels an open watch at the server. Events that arrive meanwhile are dropped; after resume
// they are sent again (invariant 2).
func (c *watchCore) pause(w *watchState) []*pb.WatchRequest {
	if w.phase != phaseOpen {
		return nil
	}
	delete(c.open, w.id)
	c.canceled[w.id] = true
	send := []*pb.WatchRequest{cancelRequest(w.id)}
	w.phase, w.id, w.pieces = phasePaused, -1, nil
	return send
}

// resume ends a pause. If the watch has ended meanwhile, it does nothing.
func (c *watchCore) resume(w *watchState) {
	if w.phase == phasePaused {
		c.add(w)
	}
}

func without(list []*watchState, w *watchState) []*watchState {
	for i, x := range list {
		if x == w {
			return append(list[:i:i], list[i+1:]...)
		}
	}
	return list
}

// broken is called at the end of the stream. Every watch has to be requested again, in the original
// order as far as it is known.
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
		w.phase, w.id, w.pieces = phaseUnsent, -1, nil // the new stream sends all fragments again (invariant 3)
	}
	*c = watchCore{unsent: again, open: map[int64]*watchState{}, canceled: map[int64]bool{}}
}

// receive handles one response of the server. It returns the reports for callers, and requests for the
// server.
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
		delete(c.canceled, r.WatchId) // the server confirms the cancel and may use the ID again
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

// receiveCreated handles the response to the oldest creation (invariant 4).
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
	if w.resume == 0 { // from now on: the header has the current revision
		w.resume = r.Header.GetRevision() + 1
	}
	if w.created {
		return nil, nil // the caller does not need to know that the watch was recreated
	}
	w.created = true
	return []report{{to: w, response: WatchResponse{Header: r.Header, Events: []*Event{}, Created: true}}}, nil
}

// progressOfAll handles the response to RequestProgress. It does not change where watches resume,
// because servers before 3.4.25 send it before events that it covers.
func (c *watchCore) progressOfAll(r *pb.WatchResponse) []report {
	var out []report
	for _, w := range sortedByID(c.open) {
		out = append(out, report{to: w, response: WatchResponse{Header: r.Header, Events: []*Event{}}})
	}
	return out
}

func (c *watchCore) end(w *watchState, r *pb.WatchResponse) report {
	w.phase = phaseClosed
	w.pieces = nil
	return report{to: w, last: true, response: WatchResponse{
		Header:          r.Header,
		Events:          []*Event{},
		CompactRevision: r.CompactRevision,
		Canceled:        true,
		Created:         r.Created,
		CancelReason:    r.CancelReason,
	}}
}

// events joins fragments, drops events that were reported before, and advances next and resume.
func (w *watchState) events(r *pb.WatchResponse) (report, bool) {
	w.pieces = append(w.pieces, r.Events...)
	if r.Fragment {
		return report{}, false
	}
	all := w.pieces
	w.pieces = nil
	if len(all) == 0 { // progress of this watch: there are no events up to the revision
		w.resume = max(w.resume, r.Header.GetRevision()+1)
		return report{to: w, response: WatchResponse{Header: r.Header, Events: []*Event{}}}, true
	}
	fresh := make([]*Event, 0, len(all))
	last := w.next - 1
	for _, e := range all {
		rev := e.GetKv().GetModRevision()
		if rev >= w.next { // invariant 1
			fresh = append(fresh, (*Event)(e))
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
