package judge

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/final/test/consistency"
	"insideetcd/labs/own/node"
)

// A history checks the responses that clients receive during a run. It passes successful responses to
// package consistency, and checks error responses itself to see whether they were justified.
type history struct {
	*consistency.Checker
	run *run

	compactions []*operation // all compactions that clients have requested
	leases      []*lease     // all leases that clients have requested; the lease with ID 1 comes first
	observer    *operation   // the judge's own watch of all keys, or nil
}

func newHistory(r *run) *history {
	config := consistency.Config{Compare: compareResponse, Show: show, Sequential: r.Stage == 1}
	return &history{Checker: consistency.New(config), run: r}
}

// compareResponse implements consistency.Config.Compare. It compares responses as normalized JSON.
func compareResponse(op consistency.Operation, want any, err error) (any, bool) {
	request := op.Source.(*operation).request
	expected := toJSON(normalize(request, node.ResponseOf(want, err)))
	return expected, expected == op.Response
}

// show formats a value for the message about a consistency violation. It uses the notation that students
// know from labs/own/PROTOCOL.md.
func show(arg any) any {
	switch arg := arg.(type) {
	case time.Duration:
		return fmt.Sprintf("tick %.2f", ticks(int64(arg)))
	case []*mvccpb.Event:
		return toJSON(node.EventsOf(arg))
	case *pb.RangeResponse:
		return toJSON(node.ResponseOf(arg, nil).KVs)
	}
	return arg
}

// read executes a range request on the consistency checker's model of the store, at the newest revision
// that the checker has been able to reconstruct.
func (h *history) read(r node.Request) []node.KV { return node.Execute(h.Store(), r).KVs }

// see tells the consistency checker that a client has just seen the given revision.
func (h *history) see(revision int64) { h.See(revision, time.Duration(h.run.now()), nil) }

// begin records that an operation has begun, and may therefore take effect at any time from now on.
func (h *history) begin(op *operation) {
	if op.request.Op == "compact" {
		h.compactions = append(h.compactions, op)
	}
	h.beginLease(op)
}

// compacted returns the highest revision of any compaction that was acknowledged before the given
// position in the run's list of events (run.story), or 0 if there was no such compaction.
func (h *history) compacted(before int64) (revision int64) {
	for _, op := range h.compactions {
		if op.succeeded() && op.ended < before {
			revision = max(revision, op.request.Revision)
		}
	}
	return revision
}

// mayBeCompacted reports whether any compaction other than except may have removed the given revision by
// now. A compaction that is still waiting for a response counts, unless it is bound to fail.
func (h *history) mayBeCompacted(revision int64, except *operation) bool {
	return slices.ContainsFunc(h.compactions, func(c *operation) bool {
		maySucceed := !c.isAnswered() && c.request.Revision != farFuture
		return c != except && c.request.Revision > revision && (c.succeeded() || maySucceed)
	})
}

// expectedErrors returns the errors that were acceptable as the response to op, and the error that was
// required, if any. An error can be acceptable without being required, because an operation that
// overlaps with a compaction, or with the end of its lease, may take effect before or after that event.
func (h *history) expectedErrors(op *operation) (allowed []string, required string) {
	r := op.request
	needed := r.Revision
	if r.Op == "compact" {
		needed-- // unlike a read, a compaction also fails at exactly the last compacted revision
	}
	leaseMayBeGone, leaseIsGone := h.leaseState(op)

	if r.Revision > 0 && h.mayBeCompacted(needed, op) {
		allowed = append(allowed, node.Compacted)
	}
	if r.Revision > op.floor || (r.Revision > 0 && r.Serializable) {
		allowed = append(allowed, node.FutureRevision)
	}
	if leaseMayBeGone {
		allowed = append(allowed, node.LeaseNotFound)
	}

	switch {
	case r.Op == "grant" && h.lease(r).grant != op: // The judge repeats an ID only while its lease must be alive.
		required = node.LeaseExists
	case leaseIsGone:
		required = node.LeaseNotFound
	case r.Revision > 0 && needed < h.compacted(op.began) && !r.Serializable:
		required = node.Compacted
	case op.succeeded() && r.Revision > max(op.response.Revision, op.floor):
		required = node.FutureRevision
	}
	return allowed, required
}

// storeErrors lists the errors that the protocol defines, apart from "not_leader".
var storeErrors = []string{node.Compacted, node.FutureRevision, node.LeaseNotFound, node.LeaseExists}

// answered checks the response to an operation other than a watch. Part of the check may have to wait
// for other responses; see [history.advance].
func (h *history) answered(op *operation) {
	r, response := h.run, *op.response
	op.ended = int64(len(r.story))
	allowed, required := h.expectedErrors(op)
	isForbiddenError := response.Error != "" && !slices.Contains(allowed, response.Error)
	leaseID := leaseOf(op.request)

	switch {
	case response.Error != "" && !slices.Contains(storeErrors, response.Error):
		r.fail(protocol, op.from, unknownError, op, response.Error)
	case required != "" && response.Error != required:
		h.failResponse(op, node.Response{Error: required})
	case isForbiddenError && response.Error == node.LeaseNotFound && leaseID != 0:
		r.fail(leaseRule, op.from, notFoundEarly, op, ticks(int64(h.Promised(leaseID))))
	case isForbiddenError && required == "":
		r.fail(h.responseRule(), op.from, noReason, op, response.Error)
	case response.Error != "":
		// The error is justified.
	case op.request.Op == "keepalive":
		h.checkRenewal(op)
	case op.request.Serializable && response.Revision < 1:
		r.fail(linearizability, op.from, noRevision, op, toJSON(response))
	default:
		h.Add(consistency.Operation{
			Source:   op,
			Request:  op.request.Message(),
			Response: toJSON(response),
			Sent:     time.Duration(op.sent),
			Floor:    op.floor,
			Revision: response.Revision,
			Changed:  hasChanged(op.request, response),
		})
	}

	h.see(response.Revision)
	if response.Error == "" {
		h.acknowledgeLease(op)
	}
	h.advance()
}

// hasChanged reports whether a response claims that its request created a new revision.
func hasChanged(request node.Request, r node.Response) bool {
	for i, op := range branch(request, r) {
		if i < len(r.Responses) && hasChanged(op, r.Responses[i]) {
			return true
		}
	}
	return request.Op == "put" || (request.Op == "delete" && len(r.KVs) > 0)
}

// responseRule returns the rule that a wrong response breaks. That is normally linearizability. Stage 1
// has no concurrent requests, however, so a wrong response in that stage breaks the data model.
func (h *history) responseRule() *rule {
	if h.run.Stage == 1 {
		return theModel
	}
	return linearizability
}

// failResponse fails the run because op should have received the response want.
func (h *history) failResponse(op *operation, want node.Response) {
	h.run.fail(h.responseRule(), op.from, consistency.WrongResponse,
		op, toJSON(want), toJSON(op.response), toJSON(h.read(everything)), h.Head())
}

// advance runs all the checks that no longer depend on the outcome of an unanswered write.
func (h *history) advance() {
	openSince := consistency.Never
	for _, op := range h.run.open {
		if op.isWrite() && !op.isAnswered() {
			openSince = min(openSince, time.Duration(op.sent))
		}
	}

	for _, v := range h.Advance(openSince) {
		rules := map[string]*rule{
			consistency.Linearizable: h.responseRule(),
			consistency.Once:         once,
			consistency.Lease:        leaseRule,
			consistency.Watch:        watchRule,
		}
		from := 0
		if op, ok := v.Source.(*operation); ok {
			from = op.from
		}
		h.run.fail(rules[v.Rule], from, v.Text, v.Args...)
	}
}

// watched checks one of the responses to a watch.
func (h *history) watched(c *call, response node.Response) {
	r, op := h.run, c.op
	isFirst := !c.created && response.Error == ""
	c.created = true
	if isFirst {
		// A watch without a start revision begins right after the revision of its first response.
		op.request.Revision = cmp.Or(op.request.Revision, response.Revision+1)
		h.see(response.Revision)
	}

	switch {
	case isFirst && response.Revision < 1:
		r.fail(watchRule, c.at.id, noRevision, op, toJSON(response))
	case response.Error != "":
		h.checkWatchError(c, response)
	case len(response.Events) > 0:
		h.addEvents(c, response.Events)
	}
	h.advance()
}

// checkWatchError checks a response that ends a watch with an error. The error is justified only if the
// next revision that the watch needs has been compacted, and the response must then carry the revision
// of the compaction.
func (h *history) checkWatchError(c *call, response node.Response) {
	next := c.op.request.Revision
	switch {
	case response.Error != node.Compacted:
		h.run.fail(protocol, c.at.id, unknownError, c.op, response.Error)
	case next == 0 || !h.mayBeCompacted(next, nil):
		h.run.fail(watchRule, c.at.id, noReason, c.op, response.Error)
	case response.Revision <= next || !h.mayBeCompacted(response.Revision-1, nil):
		h.run.fail(watchRule, c.at.id, noCompactRevision, c.op, toJSON(response))
	}
}

// addEvents passes the events in a watch response to the consistency checker, and advances the watch past them.
func (h *history) addEvents(c *call, events []node.KV) {
	op := c.op
	batch := consistency.Batch{
		Source:  &operation{request: op.request, from: c.at.id}, // a copy, because op changes below
		Watch:   op.request.Watch(),
		From:    op.request.Revision,
		Through: events[len(events)-1].Mod,
	}
	for _, kv := range events {
		batch.Events = append(batch.Events, kv.Event())
	}

	h.AddBatch(batch)
	if op == h.observer {
		h.AddChange(batch.Events)
	}
	h.see(batch.Through)
	op.request.Revision = max(op.request.Revision, batch.Through+1)
}

// isBehind reports whether a watch has yet to receive any of the events that the consistency
// checker knows about.
func (h *history) isBehind(watch *operation) bool {
	return len(h.Events(watch.request.Watch(), max(watch.request.Revision, 1), h.Head())) > 0
}
