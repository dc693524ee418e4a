package judge

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"insideetcd/ch02-raft/sim"
	"insideetcd/labs/own/node"
)

// never is later than any time in a run.
const never = math.MaxInt64

// clients holds the state of all clients in a run. A client has at most one write outstanding. It
// repeats a request until it gets a response, moving on to the next node after a "not_leader" error,
// after a crash, or after two election timeouts of silence. By the end of a run, the outcome of every
// request is therefore known.
type clients struct {
	open    []*operation  // the operations that are in progress, including watches
	calls   map[int]*call // the attempts that running nodes have received, by request ID
	serials []int64       // the serial number of each client's last write
	written []*operation  // all writes so far
	values  int           // the number of distinct values that run.put has generated
	sending *operation    // the operation being sent; set by run.attempt and read by run.deliver
}

// An operation is one client request, including all attempts to send it. A watch stays open after its
// first response, and request.Revision then tracks the next revision that the watch needs.
type operation struct {
	request  node.Request
	response *node.Response // nil until the operation is answered
	from     int            // the node that responded
	sent     int64          // the time at which the operation began
	move     int            // the move in which the operation began, or was last repeated or resumed
	floor    int64          // the highest revision that any client had seen when the operation began

	// began and ended are positions in run.story, the list of everything that has happened. Unlike
	// times, positions also order events that happen at the same instant.
	began, ended int64

	to      *member // the target of the current or next attempt
	call    *call   // the attempt in progress, or nil
	due     int64   // the time of the next attempt
	retries int     // the number of attempts that were refused or cut short by a crash
	pinned  bool    // whether retries are suspended until run.resumeRetries is called
	repeat  bool    // whether to send the request again, as if its first response had been lost
}

// A call is one attempt to get a response to an operation.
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

// begin starts a new client operation for request. It does not send anything yet; the main loop will send
// the request to the given member.
func (r *run) begin(request node.Request, to *member) *operation {
	op := &operation{
		request: request,
		to:      to,
		sent:    r.now(),
		move:    r.moves,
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

// idleClient returns the lowest-numbered client that has no write in progress, adding a client if necessary.
// With faults, a client whose write has failed is not used again, so that it can repeat that write at the end.
func (r *run) idleClient() int64 {
	client := int64(1)
	isBusy := func(op *operation) bool { return op.request.Client == client }
	isReserved := func(op *operation) bool { return isBusy(op) && r.check.faults && !op.succeeded() }
	for slices.ContainsFunc(r.open, isBusy) || slices.ContainsFunc(r.written, isReserved) {
		client++
	}
	if int(client) > len(r.serials) {
		r.serials = append(r.serials, 0)
	}
	return client
}

// runClients sends or retries each open operation whose next attempt is due.
func (r *run) runClients() {
	// One attempt can cause responses that end other operations, so r.open changes during the loop.
	for _, op := range slices.Clone(r.open) {
		if op.due <= r.now() && !r.hasFailed() && slices.Contains(r.open, op) {
			r.attempt(op)
		}
	}
}

// pending returns the open operations other than watches, oldest first.
func (r *run) pending() []*operation {
	return slices.DeleteFunc(slices.Clone(r.open), (*operation).isWatch)
}

// repeatLastWrite sends a finished write again, if it is still its client's latest. The response must be the same.
func (r *run) repeatLastWrite(op *operation, to *member) {
	if op.request.Serial == r.serials[op.request.Client-1] && !slices.Contains(r.open, op) {
		r.note(responseLost, op.request.Client)
		op.to = to
		op.due = r.now()
		op.move = r.moves
		r.open = append(r.open, op)
	}
}

// unfinished returns the oldest open operation other than a watch, or nil if there is none.
func (r *run) unfinished() *operation {
	for _, op := range r.open {
		if !op.isWatch() {
			return op
		}
	}
	return nil
}

// resumeRetries lets the clients retry the open operations whose retries had been suspended (see
// operation.pinned).
func (r *run) resumeRetries() {
	for _, op := range r.open {
		if op.pinned {
			op.pinned = false
			op.due = r.now()
			op.move = r.moves
		}
	}
}

// attempt sends an operation's request. If an earlier attempt is still unanswered, that attempt is
// canceled, and the request goes to the next node instead.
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
	printableKey := strings.ReplaceAll(op.request.Key, "\x00", `\0`)
	summary := sim.Op{Kind: op.request.Op, Key: printableKey, New: truncate(op.request.Value, maxValueBytes)}
	if _, isUp := r.bench.Request(uint64(op.to.id), summary); !isUp {
		r.retryElsewhere(op)
	}
}

// deliver hands the request in r.sending to node m. The simulator calls deliver from within
// [run.attempt]. The id argument is the ID that the simulator has assigned to the request.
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

// cancel abandons the operation's current attempt, if there is one, and notifies the node.
func (r *run) cancel(op *operation) {
	if c := op.call; c != nil {
		op.call = nil
		c.canceled = true
		r.bench.GiveUp(uint64(c.id))
		c.at.turn(node.Event{Cancel: &c.id})
	}
}

// nextMember returns the member after m, wrapping around at the end.
func (r *run) nextMember(m *member) *member { return r.members[m.id%len(r.members)] }

// retryElsewhere schedules op to be sent again, this time to the next node. A client that has tried every
// node backs off for three ticks before it goes around again.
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

// disconnect discards the requests that were in progress at a crashed node, and retries them elsewhere.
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

// end removes an operation from the list of open operations.
func (r *run) end(op *operation) {
	op.call = nil
	r.open = slices.DeleteFunc(r.open, func(other *operation) bool { return other == op })
}

// showResponse passes a response to the simulator, whose record of the requests is what a replay shows. The simulator
// keeps only the first response to a request, and none that arrives after the client has given up.
func (m *member) showResponse(response node.Response) {
	op := m.host.Waiting(uint64(response.ID))
	switch {
	case op == nil:
	case response.Error != "":
		op.Seen = truncate(response.Error, maxLineBytes)
		m.host.Refuse(op.ID, errors.New(op.Seen))
	case response.Revision == 0:
		m.host.Answer(op.ID, "ok", 0)
	default:
		m.host.Answer(op.ID, fmt.Sprint("revision ", response.Revision), 0)
	}
}

// receive handles a response that node m sent to a client.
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
		r.receiveWatch(c, response)
	case response.Error == node.NotLeader && c.op.request.Serializable:
		r.fail(localReads, m.id, noReason, c.op, response.Error)
	case response.Error == node.NotLeader:
		c.answered = true
		r.retryElsewhere(c.op)
	default:
		c.answered = true
		r.answer(c.op, m, normalize(c.op.request, response))
	}
}

// receiveWatch handles one of the responses to a watch. An error ends the watch.
func (r *run) receiveWatch(c *call, response node.Response) {
	if response.Error != "" {
		c.answered = true
		r.end(c.op)
	}
	r.history.watched(c, response)

	// If a compaction ended the judge's own watch of all keys, start a new one. The history misses no
	// events that it needs, because clients compact only revisions that the history has already accounted for.
	if c.answered && c.op == r.history.observer {
		r.observe()
	}
}

// answer records the response to an operation, and passes the response to r.history for checking. If
// the request was deliberately sent twice, the second response must equal the first. A keepalive is
// exempt, because it does no harm to execute one twice, and a node need not put it in the log.
func (r *run) answer(op *operation, m *member, response node.Response) {
	if op.isAnswered() {
		r.end(op)
		first, second := toJSON(op.response), toJSON(response)
		if first != second && op.request.Op != "keepalive" {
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

// normalize returns a copy of a response with only the fields that matter for its kind of request.
// A node may set the other fields to any value.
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

// branch returns the operations that a transaction executed, according to its response.
func branch(txn node.Request, r node.Response) []node.Request {
	if r.Succeeded {
		return txn.Success
	}
	return txn.Failure
}

// watchesAreComplete reports whether every open watch has received all of its events.
func (r *run) watchesAreComplete() bool {
	return !slices.ContainsFunc(r.open, func(op *operation) bool { return op.isWatch() && r.history.isBehind(op) })
}
