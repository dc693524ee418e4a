package judge

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/final/consistency"
	"insideetcd/final/node"
)

// history checks the responses of a run. It passes those that report success to package consistency,
// and decides by itself whether an error was justified.
type history struct {
	*consistency.Checker
	run *run

	compactions []*operation
	leases      []*lease   // by ID, from 1
	observer    *operation // the watch of all keys
}

func newHistory(r *run) *history {
	config := consistency.Config{Compare: compareResponse, Show: show, Sequential: r.Stage == 1}
	return &history{Checker: consistency.New(config), run: r}
}

func compareResponse(op consistency.Operation, want any, err error) (any, bool) {
	expected := compact(essence(op.Source.(*operation).request, node.ResponseOf(want, err)))
	return expected, expected == op.Response
}

// show translates the arguments of a violation into the terms of PROTOCOL.md.
func show(arg any) any {
	switch arg := arg.(type) {
	case time.Duration:
		return fmt.Sprintf("tick %.2f", ticks(int64(arg)))
	case []*mvccpb.Event:
		return compact(node.EventsOf(arg))
	case *pb.RangeResponse:
		return compact(node.ResponseOf(arg, nil).KVs)
	}
	return arg
}

// read executes a range at the newest revision whose cause is known.
func (h *history) read(r node.Request) []node.KV { return node.Execute(h.Store(), r).KVs }

func (h *history) see(revision int64) { h.See(revision, time.Duration(h.run.now()), nil) }

func (h *history) begin(op *operation) {
	if op.request.Op == "compact" {
		h.compactions = append(h.compactions, op)
	}
	h.beginLease(op)
}

// compacted returns the highest compaction that was acknowledged before a time.
func (h *history) compacted(before int64) (revision int64) {
	for _, op := range h.compactions {
		if op.isAnswered() && op.response.Error == "" && op.ended < before {
			revision = max(revision, op.request.Revision)
		}
	}
	return revision
}

// mayBeCompacted reports whether a compaction that is not op may have removed a revision by now.
func (h *history) mayBeCompacted(revision int64, op *operation) bool {
	return slices.ContainsFunc(h.compactions, func(c *operation) bool {
		return c != op && c.request.Revision > revision && (!c.isAnswered() && c.request.Revision <= c.floor || c.isAnswered() && c.response.Error == "")
	})
}

// refusals returns the errors that a request may get, and the one that it must get. What overlaps with a compaction or
// with the end of a lease can have either outcome.
func (h *history) refusals(op *operation) (may []string, must string) {
	r, needed := op.request, op.request.Revision
	if r.Op == "compact" {
		needed-- // a compaction cannot be repeated
	}
	if r.Revision > 0 && h.mayBeCompacted(needed, op) {
		may = append(may, node.Compacted)
	}
	if r.Revision > op.floor || r.Revision > 0 && r.Serializable {
		may = append(may, node.FutureRevision)
	}
	mayBeGone, isGone := h.leaseState(op)
	if mayBeGone {
		may = append(may, node.LeaseNotFound)
	}
	switch {
	case isGone:
		must = node.LeaseNotFound
	case r.Revision > 0 && needed < h.compacted(op.began) && !r.Serializable:
		must = node.Compacted
	case op.response.Error == "" && r.Revision > max(op.response.Revision, op.floor):
		must = node.FutureRevision
	}
	return may, must
}

// answered checks a response as far as that is possible now.
func (h *history) answered(op *operation) {
	r, response := h.run, *op.response
	op.ended = int64(len(r.story))
	may, must := h.refusals(op)
	switch {
	case must != "" && response.Error != must:
		h.wrong(op, node.Response{Error: must})
	case response.Error == node.LeaseNotFound && !slices.Contains(may, response.Error) && leaseOf(op.request) != 0:
		r.fail(leaseRule, op.from, notFoundEarly, op, ticks(int64(h.Promised(leaseOf(op.request)))))
	case response.Error != "" && must == "" && !slices.Contains(may, response.Error):
		r.fail(h.rule(), op.from, noReason, op, response.Error)
	case response.Error != "":
	case op.request.Op == "keepalive":
		h.renewed(op)
	case op.request.Serializable && response.Revision < 1:
		r.fail(linearizability, op.from, noRevision, op, compact(response))
	default:
		h.Add(consistency.Operation{
			Source:   op,
			Request:  op.request.Message(),
			Response: compact(response),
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

func hasChanged(request node.Request, r node.Response) bool {
	for i, op := range branch(request, r) {
		if i < len(r.Responses) && hasChanged(op, r.Responses[i]) {
			return true
		}
	}
	return request.Op == "put" || request.Op == "delete" && len(r.KVs) > 0
}

func (h *history) rule() *rule {
	if h.run.Stage == 1 {
		return theModel
	}
	return linearizability
}

func (h *history) wrong(op *operation, want node.Response) {
	h.run.fail(h.rule(), op.from, consistency.WrongResponse, op, compact(want), compact(op.response), compact(h.read(everything)), h.Head())
}

// advance checks everything that no longer depends on a write that awaits its response.
func (h *history) advance() {
	openSince := consistency.Never
	for _, op := range h.run.open {
		if op.isWrite() && !op.isAnswered() {
			openSince = min(openSince, time.Duration(op.sent))
		}
	}

	for _, v := range h.Advance(openSince) {
		rules := map[string]*rule{
			consistency.Linearizable: h.rule(),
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

// watched takes a response to a watch.
func (h *history) watched(c *call, response node.Response) {
	r, op := h.run, c.op
	isFirst := !c.created && response.Error == ""
	if c.created = true; isFirst {
		op.request.Revision = cmp.Or(op.request.Revision, response.Revision+1)
		h.see(response.Revision)
	}
	switch {
	case isFirst && response.Revision < 1:
		r.fail(watchRule, c.at.id, noRevision, op, compact(response))
	case response.Error != "" && (response.Error != node.Compacted || op.request.Revision == 0 || !h.mayBeCompacted(op.request.Revision, nil)):
		r.fail(watchRule, c.at.id, noReason, op, response.Error)
	case response.Error != "" && (response.Revision <= op.request.Revision || !h.mayBeCompacted(response.Revision-1, nil)):
		r.fail(watchRule, c.at.id, noCompactRevision, op, compact(response))
	case len(response.Events) > 0:
		h.addEvents(c, response.Events)
	}
	h.advance()
}

// addEvents takes the events of one response, and moves the watch to the revision after them.
func (h *history) addEvents(c *call, events []node.KV) {
	op := c.op
	batch := consistency.Batch{
		Source:  &operation{request: op.request, from: c.at.id}, // a copy, because op moves on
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

// owes reports whether a watch has not received all its events.
func (h *history) owes(watch *operation) bool {
	return len(h.Events(watch.request.Watch(), max(watch.request.Revision, 1), h.Head())) > 0
}
