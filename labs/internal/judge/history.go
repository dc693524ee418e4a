package judge

import (
	"cmp"
	"slices"

	"insideetcd/ch01-intro/model"
	"insideetcd/final/node"
)

// history checks the responses of a run. It needs no search for an order, because each response tells its revision and
// every write is answered in the end. The responses are linearizable if
//
//  1. none has a revision that was already past when its request was sent, unless it is serializable;
//  2. each revision was made by one request, or by the end of a lease;
//  3. each response is that of the model at its revision.
//
// A response waits for rule 3 until all revisions before it are explained.
type history struct {
	run       *run
	states    []*model.Store // by revision, as far as they are explained; never compacted
	sightings []sighting     // in the order of time and of revisions
	makers    map[int64]*operation
	waiting   []*operation // that have changed nothing
	batches   []batch

	compactions []*operation
	leases      []*lease // by ID, from 1
	observer    *operation
	observed    map[int64][]node.KV // its events, by revision
}

// sighting is the first time that a client has seen a revision, or a later one.
type sighting struct{ revision, at int64 }

// batch is a response with events. The revision of the watch is the one that it needed next.
type batch struct {
	watch  node.Request
	events []node.KV
	from   int
}

func newHistory(r *run) *history {
	return &history{run: r, states: []*model.Store{nil, model.New()}, sightings: []sighting{{1, 0}}, makers: map[int64]*operation{}, observed: map[int64][]node.KV{}}
}

// known is the last revision that is explained, highest the last that a client has seen.
func (h *history) known() int64   { return int64(len(h.states) - 1) }
func (h *history) highest() int64 { return h.sightings[len(h.sightings)-1].revision }

func (h *history) read(r node.Request) []node.KV { return node.Execute(h.states[h.known()], r).KVs }

func (h *history) see(revision int64) {
	if revision > h.highest() {
		h.sightings = append(h.sightings, sighting{revision, h.run.now()})
	}
}

func (h *history) seen(revision int64) int64 {
	return h.sightings[slices.IndexFunc(h.sightings, func(s sighting) bool { return s.revision >= revision })].at
}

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
	arrived := response.Revision
	if hasChanged(op.request, response) {
		arrived--
	}
	switch {
	case must != "" && response.Error != must:
		h.wrong(op, node.Response{Error: must})
	case response.Error == node.LeaseNotFound && !slices.Contains(may, response.Error) && leaseOf(op.request) != 0:
		r.fail(leaseRule, op.from, notFoundEarly, op, ticks(h.leases[leaseOf(op.request)-1].promised))
	case response.Error != "" && must == "" && !slices.Contains(may, response.Error):
		r.fail(h.rule(), op.from, noReason, op, response.Error)
	case response.Error != "":
	case op.request.Op == "keepalive":
		h.renewed(op)
	case r.Stage == 1: // one request at a time, so the model knows the revision too
		h.check(op, h.known())
	case arrived < op.floor && !op.request.Serializable:
		r.fail(linearizability, op.from, stale, op, compact(response), op.floor, ticks(h.seen(op.floor)), ticks(op.sent))
	case arrived < 1:
		r.fail(linearizability, op.from, noRevision, op, compact(response))
	case arrived == response.Revision:
		h.waiting = append(h.waiting, op)
	case h.makers[response.Revision] != nil:
		r.fail(linearizability, op.from, madeTwice, response.Revision, h.makers[response.Revision], op)
	default:
		h.makers[response.Revision] = op
	}
	if h.see(response.Revision); response.Error == "" {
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
	h.run.fail(h.rule(), op.from, wrongResponse, op, compact(want), compact(op.response), compact(h.read(everything)), h.known())
}

// check holds rule 3 for a request that has arrived at a revision. If it makes the next one, that is explained.
func (h *history) check(op *operation, at int64) {
	store, want := h.states[at].Clone(), node.Response{Revision: at}
	switch op.request.Op {
	case "compact", "grant":
	case "revoke":
		h.checkRevoked(op, at)
	default:
		h.lend(store, op.request, at)
		want = essence(op.request, node.Execute(store, op.request))
	}
	if compact(want) != compact(op.response) {
		h.states = h.states[:at+1] // the run is over, and the failure shows the keys at that time
		h.wrong(op, want)
	} else if store.Rev() > h.known() {
		h.states = append(h.states, store)
	}
}

// advance explains revisions, and checks all that has waited for them.
func (h *history) advance() {
	r := h.run
	for before := int64(0); before != h.known() && h.known() < h.highest() && !r.isOver(); {
		before = h.known()
		next := before + 1
		mayMake := func(op *operation) bool { return op.isWrite() && !op.isAnswered() && op.sent <= h.seen(next) }
		if op := h.makers[next]; op != nil {
			h.check(op, before)
		} else if !slices.ContainsFunc(r.open, mayMake) {
			h.explainByLease(next)
		}
	}
	h.waiting = slices.DeleteFunc(h.waiting, func(op *operation) bool {
		due := op.response.Revision <= h.known() && !r.isOver()
		if due {
			h.check(op, op.response.Revision)
		}
		return due
	})
	h.batches = slices.DeleteFunc(h.batches, func(b batch) bool {
		through := b.events[len(b.events)-1].Mod
		if through > h.known() {
			return false
		}
		if want, _ := node.Changes(h.states[through], b.watch); !slices.Equal(want, b.events) {
			r.fail(watchRule, b.from, wrongEvents, compact(b.watch), compact(want), compact(b.events))
		}
		return true
	})
}

// watched takes a response to a watch.
func (h *history) watched(c *call, response node.Response) {
	r, op := h.run, c.op
	isFirst := !c.created && response.Error == ""
	if c.created = true; isFirst {
		op.request.Revision = cmp.Or(op.request.Revision, response.Revision+1)
		h.see(response.Revision)
	}
	switch n := len(response.Events); {
	case isFirst && response.Revision < 1:
		r.fail(watchRule, c.at.id, noRevision, op, compact(response))
	case response.Error != "" && (response.Error != node.Compacted || op.request.Revision == 0 || !h.mayBeCompacted(op.request.Revision, nil)):
		r.fail(watchRule, c.at.id, noReason, op, response.Error)
	case response.Error != "" && (response.Revision <= op.request.Revision || !h.mayBeCompacted(response.Revision-1, nil)):
		r.fail(watchRule, c.at.id, noCompactRevision, op, compact(response))
	case n > 0 && response.Events[n-1].Mod < op.request.Revision:
		r.fail(watchRule, c.at.id, wrongEvents, op, "[…]", compact(response.Events))
	case n > 0:
		h.batches = append(h.batches, batch{op.request, response.Events, c.at.id})
		for _, e := range response.Events {
			if op == h.observer {
				h.observed[e.Mod] = append(h.observed[e.Mod], e)
			}
		}
		op.request.Revision = response.Events[n-1].Mod + 1
		h.see(response.Events[n-1].Mod)
	}
	h.advance()
}

// owes reports whether a watch has not received all its events.
func (h *history) owes(watch *operation) bool {
	events, _ := node.Changes(h.states[h.known()], watch.request)
	return len(events) > 0
}
