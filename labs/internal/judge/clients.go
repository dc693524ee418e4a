package judge

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"insideetcd/ch02-raft/sim"
	"insideetcd/final/node"
)

const never = math.MaxInt64

// clients are all clients of a run. Each has one write at a time, and sends it until it gets a response: to the next node
// after "not_leader", a crash or two election timeouts. So at the end the outcome of every request is known.
type clients struct {
	planned []sim.Action // requests that are still to be drawn
	open    []*operation
	calls   map[int]*call // by the ID of the request
	serials []int64       // of each client's last write
	written []*operation
	values  int
	calling *operation // while the simulator passes it on
}

// operation is a request, with all attempts to send it. A watch stays open, and its revision is the next that it needs.
type operation struct {
	request      node.Request
	response     *node.Response
	sent         int64 // when it began
	began, ended int64 // the same as places in the story, which also order what happens at one time
	floor        int64 // the highest revision that any client had seen by then
	from         int   // the node that has responded

	to       *member
	call     *call // the attempt under way, or nil
	due      int64 // when the next attempt begins
	refusals int
	pinned   bool // only a schedule makes further attempts
	repeat   bool // as if the first response had been lost
}

// call is one attempt.
type call struct {
	op                 *operation // nil: its response does not matter
	id                 int
	at                 *member
	answered, canceled bool
	created            bool // a watch has got its first response
}

func newClients() clients { return clients{calls: map[int]*call{}} }

func (op *operation) isAnswered() bool { return op.response != nil }
func (op *operation) isWatch() bool    { return op.request.Op == "watch" }
func (op *operation) isWrite() bool    { return op.request.Op != "range" && !op.isWatch() }
func (op *operation) String() string   { return compact(op.request) }

// begin makes a client send a request, first to a given member.
func (r *run) begin(request node.Request, to *member) *operation {
	op := &operation{request: request, to: to, sent: r.now(), began: int64(len(r.story)) + 1, floor: r.history.Highest()}
	if op.isWrite() {
		client := int64(1)
		for slices.ContainsFunc(r.open, func(other *operation) bool { return other.request.Client == client }) {
			client++
		}
		if int(client) > len(r.serials) {
			r.serials = append(r.serials, 0)
		}
		r.serials[client-1]++
		op.request.Client, op.request.Serial = client, r.serials[client-1]
		r.written = append(r.written, op)
	}
	r.open = append(r.open, op)
	r.history.begin(op)
	return op
}

// act begins the planned requests whose time has come, and makes the attempts that are due.
func (r *run) act() {
	for len(r.planned) > 0 && r.planned[0].At <= r.now() && r.busy() < r.check.clients {
		r.draw(r.planned[0])
		r.planned = r.planned[1:]
	}
	for _, op := range slices.Clone(r.open) {
		if op.due <= r.now() && !r.isOver() && slices.Contains(r.open, op) {
			r.attempt(op)
		}
	}
}

func (r *run) busy() (n int) {
	for _, op := range r.open {
		if !op.isWatch() {
			n++
		}
	}
	return n
}

func (r *run) unfinished() *operation {
	if at := slices.IndexFunc(r.open, func(op *operation) bool { return !op.isWatch() }); at >= 0 {
		return r.open[at]
	}
	return nil
}

// release leaves all operations to their clients.
func (r *run) release() {
	for _, op := range r.open {
		if op.pinned {
			op.pinned, op.due = false, r.now()
		}
	}
}

func (r *run) attempt(op *operation) {
	if op.call != nil {
		r.cancel(op)
		op.to = r.after(op.to)
	}
	if op.due = r.now() + int64(r.timeouts(2))*sim.Tick; op.pinned || op.isWatch() {
		op.due = never
	}
	r.calling = op
	if _, isUp := r.cluster.Request(uint64(op.to.id), sim.Op{Kind: op.request.Op, Key: op.request.Key, New: op.request.Value}); !isUp {
		r.moveOn(op)
	}
}

// deliver is called by the simulator, which has given the attempt an ID.
func (r *run) deliver(m *member, id int) {
	op, request := r.calling, r.calling.request
	op.call, request.ID = &call{op: op, id: id, at: m}, id
	if r.calls[id] = op.call; !slices.Contains(r.open, op) {
		op.call.op = nil
	}
	c := op.call
	if m.turn(node.Event{Request: &request}); op.isWatch() && !c.created {
		r.fail(protocol, m.id, notAtOnce, op)
	}
}

func (r *run) cancel(op *operation) {
	if c := op.call; c != nil {
		op.call, c.canceled = nil, true
		c.at.turn(node.Event{Cancel: &c.id})
	}
}

func (r *run) after(m *member) *member { return r.members[m.id%len(r.members)] }

// moveOn plans the next attempt. After each round of all nodes a client waits.
func (r *run) moveOn(op *operation) {
	op.call, op.to, op.due = nil, r.after(op.to), r.now()
	if op.refusals++; op.pinned {
		op.due = never
	} else if op.refusals%len(r.members) == 0 {
		op.due += 3 * sim.Tick
	}
}

// disconnect ends the attempts at a node that has crashed.
func (r *run) disconnect(m *member) {
	for id, c := range r.calls {
		if c.at == m {
			delete(r.calls, id)
		}
	}
	for _, op := range r.open {
		if op.call != nil && op.call.at == m {
			r.moveOn(op)
		}
	}
}

func (r *run) end(op *operation) {
	op.call, r.open = nil, slices.DeleteFunc(r.open, func(other *operation) bool { return other == op })
}

// receive takes a response of a node.
func (r *run) receive(m *member, response node.Response) {
	c := r.calls[response.ID]
	switch {
	case c == nil || c.at != m:
		r.fail(protocol, m.id, noRequest, compact(response))
	case c.answered:
		r.fail(protocol, m.id, twice, compact(response))
	case c.op != nil && c.op.isWatch() && c.canceled:
		r.fail(protocol, m.id, afterCancel, compact(response))
	case c.op == nil || c.canceled:
		c.answered = true
	case c.op.isWatch():
		m.host.Answer(uint64(c.id), "", 0)
		if c.answered = response.Error != ""; c.answered {
			r.end(c.op)
		}
		if r.history.watched(c, response); c.answered && c.op == r.history.observer {
			r.observe() // it has lagged behind a compaction, but none passes what is explained
		}
	case response.Error == node.NotLeader && !c.op.request.Serializable:
		c.answered = true
		m.host.Refuse(uint64(c.id), errors.New(node.NotLeader))
		r.moveOn(c.op)
	default:
		c.answered = true
		m.host.Answer(uint64(c.id), fmt.Sprint("revision ", response.Revision), 0)
		r.answer(c.op, m, essence(c.op.request, response))
	}
}

func (r *run) answer(op *operation, m *member, response node.Response) {
	if op.response != nil {
		if r.end(op); compact(response) != compact(op.response) {
			r.fail(once, m.id, otherResponse, op, compact(op.response), compact(response))
		}
		return
	}
	op.response, op.from = &response, m.id
	if op.repeat {
		r.note(responseLost, op.request.Client)
		r.moveOn(op)
	} else {
		r.end(op)
	}
	r.history.answered(op)
}

// essence leaves out the fields that do not belong to a response: a node may set them.
func essence(request node.Request, r node.Response) node.Response {
	if r.Error != "" {
		return node.Response{Error: r.Error}
	}
	kept := node.Response{Revision: r.Revision}
	switch request.Op {
	case "put", "delete":
		kept.KVs = r.KVs
	case "range":
		kept.KVs, kept.Count = r.KVs, r.Count
	case "keepalive":
		kept = node.Response{TTL: r.TTL}
	case "txn":
		kept.Succeeded, kept.Responses = r.Succeeded, slices.Clone(r.Responses)
		for i, op := range branch(request, r) {
			if i < len(r.Responses) {
				kept.Responses[i] = essence(op, r.Responses[i])
				kept.Responses[i].Revision = 0
			}
		}
	}
	return kept
}

func branch(txn node.Request, r node.Response) []node.Request {
	if r.Succeeded {
		return txn.Success
	}
	return txn.Failure
}

func (r *run) watchesAreComplete() bool {
	return !slices.ContainsFunc(r.open, func(op *operation) bool { return op.isWatch() && r.history.owes(op) })
}
