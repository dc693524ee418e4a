// Package hop marks the points, called hops, that a request passes as it moves between goroutines,
// through the log and to other members. Reading the code rarely reveals which goroutine receives
// what was sent on a channel, but a list of hops does.
//
// The server, the Raft library and the stores each have a [Hook], which they call as a request
// passes through. A nil hook costs only a comparison. Package trail provides a hook that records
// the steps, and can print those that belong to one request:
//
//	go run ./ch07-server trace-put
package hop

import "context"

// A Hook records one step of a request. It is called on the goroutine that performs the step, and
// must be called before the request is handed on, so that the steps are recorded in order.
type Hook func(Step, IDs)

// IDs holds the numbers that identify a request. No single layer knows all of them. The goroutine that
// proposes a request knows the ID of its proposal, the log knows only the term and the index, and the
// store knows only the revision. Two IDs that appear in the same step are known to belong to the same
// request.
type IDs struct {
	Call     uint64 `json:",omitempty"` // number of a traced call; see With
	Request  uint64 `json:",omitempty"` // ID of the proposal, or of a read's ReadIndex request
	Term     uint64 `json:",omitempty"` // may be 0 for a committed entry, which Index alone identifies
	Index    uint64 `json:",omitempty"`
	Round    uint64 `json:",omitempty"` // round of heartbeats, within Term, that confirms a read
	Revision int64  `json:",omitempty"` // revision that the request created
	Peer     uint64 `json:",omitempty"` // the other member involved, for information only
}

// At records a step. It does nothing if h is nil.
func (h Hook) At(step Step, of IDs) {
	if h != nil {
		h(step, of)
	}
}

// AtCall records a step of the call that ctx belongs to. The request argument is the request's ID, or
// 0 if none has been assigned yet.
func (h Hook) AtCall(ctx context.Context, step Step, request uint64) {
	if h != nil {
		h(step, IDs{Call: CallOf(ctx), Request: request})
	}
}

// AtEntries records a step for each of the log entries. peer is the member that the entries are
// being sent to or were received from, or 0 if there is none.
func AtEntries[E interface{ Position() (term, index uint64) }](h Hook, step Step, entries []E, peer uint64) {
	if h == nil {
		return
	}
	for _, e := range entries {
		term, index := e.Position()
		h(step, IDs{Term: term, Index: index, Peer: peer})
	}
}

type callKey struct{}

// With returns a copy of ctx that enables tracing. The call argument is a nonzero number that
// identifies the traced call in the recorded steps.
func With(ctx context.Context, call uint64) context.Context {
	return context.WithValue(ctx, callKey{}, call)
}

// CallOf returns the number that [With] stored in ctx, or 0 if the call is not being traced.
func CallOf(ctx context.Context) uint64 {
	call, _ := ctx.Value(callKey{}).(uint64)
	return call
}

// A Step names something that happens to a request. Package trail describes each step in more detail.
type Step string

// These are the steps of a write.
const (
	Sent         Step = "sent"         // the client sends the request
	Checked      Step = "checked"      // the gRPC server validates it
	Accepted     Step = "accepted"     // the member accepts it
	Proposed     Step = "proposed"     // the member gives it an ID and proposes it to the Raft node
	Appended     Step = "appended"     // the leader appends it, as an entry, to the log in memory
	Replicated   Step = "replicated"   // the leader sends the entry to a follower
	Received     Step = "received"     // a follower receives the entry
	Saving       Step = "saving"       // a member starts writing the entry to disk
	Saved        Step = "saved"        // the entry is durable on that member
	Acknowledged Step = "acknowledged" // a follower tells the leader that it has the entry
	Committed    Step = "committed"    // the entry is committed and queued for the apply loop
	Applying     Step = "applying"     // the apply loop takes it from the queue
	Stored       Step = "stored"       // the store creates a new revision
	Applied      Step = "applied"      // the result is passed to the waiting caller
	Answered     Step = "answered"     // the caller receives the result
	Replied      Step = "replied"      // the gRPC server sends the response
	Returned     Step = "returned"     // the client receives the response
)

// These are the steps of a linearizable read.
const (
	Admitted   Step = "admitted"   // the member accepts the read
	Waiting    Step = "waiting"    // the read waits for the next ReadIndex round
	Asked      Step = "asked"      // the member asks Raft for the commit index
	Confirming Step = "confirming" // the leader sends heartbeats to confirm its leadership
	Questioned Step = "questioned" // a follower receives such a heartbeat
	Confirmed  Step = "confirmed"  // a majority has confirmed the leader
	CaughtUp   Step = "caught-up"  // the member has applied everything up to the commit index
	Woken      Step = "woken"      // the goroutine that serves the read wakes up
	Read       Step = "read"       // the same goroutine reads from the store
)

// These are the steps of a watch and its events.
const (
	Watching  Step = "watching"  // the client starts a watch
	Watched   Step = "watched"   // the server creates the watcher
	Taken     Step = "taken"     // the server takes an event from the stream's outbox
	Delivered Step = "delivered" // the client receives the event
)

// Renewed is the step in which the leader renews a lease.
const Renewed Step = "renewed"
