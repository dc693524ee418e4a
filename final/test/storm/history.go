package storm

import (
	"context"
	"fmt"
	"io"
	"sync"
	"time"

	"google.golang.org/grpc"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch08-client/v3rpc/rpctypes"
)

// An operation is one request that a client has sent.
type operation struct {
	client  int // see clientNumber
	member  string
	request any

	// response is nil if the request failed or timed out. The outcome is then unknown. The request may
	// have been executed, may still be executed later, or may never be.
	response any
	err      error

	// call and end are the times at which the request was sent and at which it returned, measured from
	// the start of the storm.
	call, end time.Duration
}

// A change holds the events of one revision. The storm watches all keys at every member, and takes the
// events from whichever of those watches reports the revision first.
type change struct {
	events []*mvccpb.Event
	seen   time.Duration
}

// A watch holds the request that created one watch, and all the responses to that request.
type watch struct {
	member    string
	request   *pb.WatchCreateRequest
	responses []watchResponse
}

// A watchResponse is a response to a watch, together with the time at which the client read it.
type watchResponse struct {
	*pb.WatchResponse
	at time.Duration
}

// recorded holds everything that was recorded in one round.
type recorded struct {
	operations []*operation
	changes    []change // one for each revision since the previous round, in order
	watches    []*watch
	violations []Violation // the violations that were detected during the round, before the checker ran
	compacted  int64       // the highest revision at which a compaction has been requested, in any round
}

// A history records the requests, events and violations of the storm's current round. It is safe for
// concurrent use.
type history struct {
	began time.Time

	mu sync.Mutex
	recorded
	head    int64            // the revision of the last change
	watched map[string]int64 // for each member, the last revision that its watch of all keys has reported
	covered map[string]int64 // for each other watch's name, the last revision that a response has covered
}

func newHistory() *history {
	return &history{began: time.Now(), head: 1, watched: map[string]int64{}, covered: map[string]int64{}}
}

// now returns the time since the start of the storm.
func (h *history) now() time.Duration { return time.Since(h.began) }

// locked calls f with h.mu held.
func (h *history) locked(f func()) {
	h.mu.Lock()
	defer h.mu.Unlock()
	f()
}

// endRound returns the record of the current round, and starts a new one.
func (h *history) endRound() recorded {
	h.mu.Lock()
	defer h.mu.Unlock()
	round := h.recorded
	h.recorded = recorded{compacted: round.compacted}
	return round
}

// clientNumber is the key under which a context holds the number of the client that uses it.
type clientNumber struct{}

// recorder returns an interceptor that records each call of a library client. It runs outside the client's own
// interceptors, so a call counts as one request however often the client sends it.
func (h *history) recorder(member string) grpc.UnaryClientInterceptor {
	return func(ctx context.Context, method string, request, response any,
		conn *grpc.ClientConn, invoke grpc.UnaryInvoker, options ...grpc.CallOption) error {
		return h.record(ctx, member, request, response, func() error {
			return invoke(ctx, method, request, response, conn, options...)
		})
	}
}

// record calls send, which sends the request and fills in the response, and records the operation.
func (h *history) record(ctx context.Context, member string, request, response any, send func() error) error {
	op := &operation{member: member, request: request, call: h.now()}
	op.client, _ = ctx.Value(clientNumber{}).(int)
	err := send()
	op.end, op.err = h.now(), rpctypes.Error(err)
	if err == nil {
		op.response = response
	}

	h.locked(func() { h.operations = append(h.operations, op) })
	return err
}

// addResponse records a response to a watch, other than a member's watch of all keys.
func (h *history) addResponse(w *watch, response *pb.WatchResponse) {
	w.responses = append(w.responses, watchResponse{response, h.now()})
	h.locked(func() { h.covered[w.member] = max(h.covered[w.member], coveredBy(response)) })
}

// addWatch records a watch, which must be over by the end of the round.
func (h *history) addWatch(w *watch) {
	h.locked(func() { h.watches = append(h.watches, w) })
}

// report records a violation that shows now, and formats its Detail from the remaining arguments.
func (h *history) report(v Violation, format string, args ...any) {
	v.At = h.now()
	v.Detail = fmt.Sprintf(format, args...)
	h.locked(func() { h.violations = append(h.violations, v) })
}

// allowCompaction returns a revision at which the store may be compacted, which is up to the given number of
// revisions before the last recorded change. A later one would discard events that the checker still needs.
// The compaction is recorded in advance, because it may take effect even if its request fails.
func (h *history) allowCompaction(keep int64) int64 {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.compacted = max(h.compacted, h.head-keep, 1)
	return h.compacted
}

// revisions returns the highest revision at which a compaction has been requested, and the revision of the
// last recorded change.
func (h *history) revisions() (compacted, head int64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.compacted, h.head
}

// addEvents records the events of one response from a member's watch of all keys. Every member sends the
// events of every revision, but only the first copy to arrive is added to h.changes. The checker later
// compares the other copies with the model, like the responses of any other watch.
func (h *history) addEvents(member string, events []*mvccpb.Event) {
	h.mu.Lock()
	defer h.mu.Unlock()

	known := h.head
	for _, e := range events {
		revision := e.Kv.GetModRevision()
		h.watched[member] = revision

		if revision == h.head+1 {
			h.head = revision
			h.changes = append(h.changes, change{seen: h.now()})
		}
		if revision > known && revision == h.head {
			last := &h.changes[len(h.changes)-1]
			last.events = append(last.events, e)
		}
	}
}

// checkWatched returns an error unless the watches of all keys and the other watchers with the given names have
// reached a revision, and the history holds the events of every revision up to that one.
func (h *history) checkWatched(names []string, revision int64) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	for member, reached := range h.watched {
		if reached < revision {
			return fmt.Errorf("the watch of all keys at %s is stuck at revision %d of %d", member, reached, revision)
		}
	}
	for _, name := range names {
		if reached := h.covered[name]; reached < revision {
			return fmt.Errorf("%s is stuck at revision %d of %d", name, reached, revision)
		}
	}
	if h.head < revision {
		return permanent{fmt.Errorf("no watch of all keys has reported revision %d", h.head+1)}
	}
	return nil
}

// WriteHistory writes the requests and the changes of the storm's last round. Times are measured from the start
// of the storm.
func (v Verdict) WriteHistory(w io.Writer) {
	for _, op := range v.lastRound.operations {
		fmt.Fprintf(w, "%v to %v: client %d at %s: %s{%s} returned {%s}, error %v\n", op.call, op.end,
			op.client, op.member, methodOf(op.request), shorten(op.request, 200), shorten(op.response, 200), op.err)
	}
	for _, c := range v.lastRound.changes {
		fmt.Fprintf(w, "%v: a watch saw %.300s\n", c.seen, summarize(c.events))
	}
}

// revisionOf returns the revision in a response's header, or 0 if there is no header.
func revisionOf(response any) int64 {
	if r, ok := response.(interface{ GetHeader() *pb.ResponseHeader }); ok {
		return r.GetHeader().GetRevision()
	}
	return 0
}
