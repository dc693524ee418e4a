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
	planned []sim.Action  // the times and seeds of the requests that have not begun yet
	open    []*operation  // the operations that are in progress, including watches
	calls   map[int]*call // the attempts that running nodes have received, by request ID
	serials []int64       // the serial number of each client's last write
	written []*operation  // all writes so far
	values  int           // the number of values that put has handed out
	sending *operation    // the operation that attempt is passing to deliver through the simulator
}

// operation is a request, with all attempts to send it. A watch stays open, and its revision is the next that it needs.
type operation struct {
	request  node.Request
	response *node.Response // nil until the operation is answered
	from     int            // the node that responded
	sent     int64          // the time at which the operation began
	floor    int64          // the highest revision that any client had seen by then

	began, ended int64

	to      *member // the target of the current or next attempt
	call    *call   // the attempt in progress, or nil
	due     int64   // the time of the next attempt
	retries int     // the number of attempts that were refused or cut short by a crash
	pinned  bool    // make no further attempts until release is called
	repeat  bool    // send the request again after its first response, as if that had been lost
}

// call is one attempt.
type call struct {
	op       *operation // nil for a late copy of an old write, whose response does not matter
	id       int
	at       *member
	answered bool // whether the node has sent its final response
	canceled bool
	created  bool // whether a watch has received its first response
}

func (op *operation) isAnswered() bool { return op.response != nil }
func (op *operation) succeeded() bool  { return op.isAnswered() && op.response.Error == "" }
func (op *operation) isWatch() bool    { return op.request.Op == "watch" }
func (op *operation) isWrite() bool    { return op.request.Op != "range" && !op.isWatch() }
func (op *operation) String() string   { return toJSON(op.request) }

// begin makes a client send a request, first to a given member.
func (r *run) begin(request node.Request, to *member) *operation {
	op := &operation{
		request: request,
		to:      to,
		sent:    r.now(),
		began:   int64(len(r.story)) + 1,
		floor:   r.history.Highest(),
	}
	if op.isWrite() {
		client := r.idleClient()
		r.serials[client-1]++
		op.request.Client, op.request.Serial = client, r.serials[client-1]
		r.written = append(r.written, op)
	}
	r.open = append(r.open, op)
	r.history.begin(op)
	return op
}

// act begins the planned requests whose time has come, and makes the attempts that are due.
func (r *run) idleClient() int64 {
	client := int64(1)
	for slices.ContainsFunc(r.open, func(op *operation) bool { return op.request.Client == client }) {
		client++
	}
	if int(client) > len(r.serials) {
		r.serials = append(r.serials, 0)
	}
	return client
}

// runClients begins the planned requests whose time has come, as long as a client is free, and then
// makes all attempts that are due.
func (r *run) runClients() {
	for len(r.planned) > 0 && r.planned[0].At <= r.now() && r.busyClients() < r.check.clients {
		r.draw(r.planned[0])
		r.planned = r.planned[1:]
	}
	for _, op := range slices.Clone(r.open) {
		if op.due <= r.now() && !r.hasFailed() && slices.Contains(r.open, op) {
			r.attempt(op)
		}
	}
}

func (r *run) busyClients() (n int) {
	for _, op := range r.open {
		if !op.isWatch() {
			n++
		}
	}
	return n
}

func (r *run) unfinished() *operation {
	for _, op := range r.open {
		if !op.isWatch() {
			return op
		}
	}
	return nil
}

// release leaves all operations to their clients.
func (r *run) release() {
	for _, op := range r.open {
		if op.pinned {
			op.pinned = false
			op.due = r.now()
		}
	}
}

func (r *run) attempt(op *operation) {
	if op.call != nil {
		r.cancel(op)
		op.to = r.nextMember(op.to)
	}
	op.due = r.now() + int64(r.timeouts(2))*sim.Tick
	if op.pinned || op.isWatch() {
		op.due = never
	}
	r.sending = op
	summary := sim.Op{Kind: op.request.Op, Key: op.request.Key, New: op.request.Value}
	if _, isUp := r.cluster.Request(uint64(op.to.id), summary); !isUp {
		r.retryElsewhere(op)
	}
}

// deliver is called by the simulator, which has given the attempt an ID.
func (r *run) deliver(m *member, id int) {
	op := r.sending
	c := &call{id: id, at: m}
	if slices.Contains(r.open, op) {
		c.op = op
	}
	op.call = c
	r.calls[id] = c

	request := op.request
	request.ID = id
	m.turn(node.Event{Request: &request})
	if op.isWatch() && !c.created {
		r.fail(protocol, m.id, watchUnconfirmed, op)
	}
}

func (r *run) cancel(op *operation) {
	if c := op.call; c != nil {
		op.call = nil
		c.canceled = true
		c.at.turn(node.Event{Cancel: &c.id})
	}
}

func (r *run) nextMember(m *member) *member { return r.members[m.id%len(r.members)] }

// moveOn plans the next attempt. After each round of all nodes a client waits.
func (r *run) retryElsewhere(op *operation) {
	op.call = nil
	op.to = r.nextMember(op.to)
	op.retries++

	op.due = r.now()
	if op.pinned {
		op.due = never
	} else if op.retries%len(r.members) == 0 {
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
			r.retryElsewhere(op)
		}
	}
}

func (r *run) end(op *operation) {
	op.call = nil
	r.open = slices.DeleteFunc(r.open, func(other *operation) bool { return other == op })
}

// receive takes a response of a node.
func (r *run) receive(m *member, response node.Response) {
	c := r.calls[response.ID]
	switch {
	case c == nil || c.at != m:
		r.fail(protocol, m.id, noRequest, toJSON(response))
	case c.answered:
		r.fail(protocol, m.id, twice, toJSON(response))
	case c.op != nil && c.op.isWatch() && c.canceled:
		r.fail(protocol, m.id, afterCancel, toJSON(response))

	case c.op == nil || c.canceled: // nobody is waiting for this response
		c.answered = true
	case c.op.isWatch():
		m.host.Answer(uint64(c.id), "", 0)
		r.receiveWatch(c, response)
	case response.Error == node.NotLeader && !c.op.request.Serializable:
		c.answered = true
		m.host.Refuse(uint64(c.id), errors.New(node.NotLeader))
		r.retryElsewhere(c.op)
	default:
		c.answered = true
		m.host.Answer(uint64(c.id), fmt.Sprint("revision ", response.Revision), 0)
		r.answer(c.op, m, normalize(c.op.request, response))
	}
}

func (r *run) receiveWatch(c *call, response node.Response) {
	if response.Error != "" {
		c.answered = true
		r.end(c.op)
	}
	r.history.watched(c, response)

	// If the observer fell behind a compaction, replace it. Nothing that the history needs is lost,
	// because clients never compact past the last revision whose cause is known.
	if c.answered && c.op == r.history.observer {
		r.observe()
	}
}

// answer records the response to an operation, and passes it to the history. If the operation was
// sent again on purpose, its second response must equal the first.
func (r *run) answer(op *operation, m *member, response node.Response) {
	if op.isAnswered() {
		r.end(op)
		if first, second := toJSON(op.response), toJSON(response); first != second {
			r.fail(once, m.id, otherResponse, op, first, second)
		}
		return
	}
	op.response = &response
	op.from = m.id
	if op.repeat {
		r.note(responseLost, op.request.Client)
		r.retryElsewhere(op)
	} else {
		r.end(op)
	}
	r.history.answered(op)
}

// essence leaves out the fields that do not belong to a response: a node may set them.
func normalize(request node.Request, r node.Response) node.Response {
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
		kept.Succeeded = r.Succeeded
		kept.Responses = slices.Clone(r.Responses)
		for i, op := range branch(request, r) {
			if i < len(r.Responses) {
				kept.Responses[i] = normalize(op, r.Responses[i])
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
	return !slices.ContainsFunc(r.open, func(op *operation) bool { return op.isWatch() && r.history.isBehind(op) })
}
