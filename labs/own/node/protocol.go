package node

import (
	"bufio"
	"encoding/json"
	"log"
	"os"
)

// Node is the interface that you implement. Run calls one of its methods for each event, and the
// methods act by calling Send, Respond and Disk. Use package log for debugging output, because standard
// output belongs to the protocol. PROTOCOL.md explains all the fields of the types in this file.
type Node interface {
	// Tick tells the node that a unit of time has passed.
	Tick()

	// Message delivers a message from another node.
	Message(from int, body json.RawMessage)

	// Request delivers a request from a client. The node may respond to it now or later.
	Request(r Request)

	// Cancel tells the node that the client is no longer waiting for the request with this ID.
	Cancel(id int)

	// Synced tells the node that the sync with this ID has completed.
	Synced(id int)

	// Status is called after every event. In stage 1 of the course, it may return the zero Status.
	Status() Status
}

// Start is the first event that a process receives. It holds the node's settings and its files.
type Start struct {
	Protocol        int               `json:"protocol"`
	ID              int               `json:"id"`
	Peers           []int             `json:"peers"` // the other nodes
	Seed            int64             `json:"seed"`
	ElectionTicks   int               `json:"election_ticks"`
	HeartbeatTicks  int               `json:"heartbeat_ticks"`
	TicksPerSecond  int               `json:"ticks_per_second"`
	MaxEntries      int               `json:"max_entries"`
	SnapshotEntries int               `json:"snapshot_entries"`
	Files           map[string][]byte `json:"files"`
}

// A Request is either a request from a client, or one operation within a transaction.
type Request struct {
	ID           int       `json:"id,omitempty"`
	Client       int64     `json:"client,omitempty"`
	Serial       int64     `json:"serial,omitempty"`
	Op           string    `json:"op"` // put, range, delete, txn, compact, watch, grant, keepalive, revoke
	Key          string    `json:"key,omitempty"`
	End          string    `json:"end,omitempty"`
	Value        string    `json:"value,omitempty"`
	Revision     int64     `json:"revision,omitempty"`
	Limit        int64     `json:"limit,omitempty"`
	Sort         string    `json:"sort,omitempty"` // create, -create
	MaxCreate    int64     `json:"max_create,omitempty"`
	Serializable bool      `json:"serializable,omitempty"`
	Lease        int64     `json:"lease,omitempty"`
	TTL          int64     `json:"ttl,omitempty"`
	Compare      []Compare `json:"compare,omitempty"`
	Success      []Request `json:"success,omitempty"`
	Failure      []Request `json:"failure,omitempty"`
}

// A Compare is one of the conditions of a transaction.
type Compare struct {
	Key    string `json:"key"`
	Target string `json:"target"` // version, create or mod (compared with Number), or value (with Value)
	Result string `json:"result"` // =, !=, <, >
	Number int64  `json:"number,omitempty"`
	Value  string `json:"value,omitempty"`
}

// A Response answers the request that has the same ID.
type Response struct {
	ID        int        `json:"id,omitempty"`
	Error     string     `json:"error,omitempty"` // such as not_leader or compacted
	Revision  int64      `json:"revision,omitempty"`
	KVs       []KV       `json:"kvs,omitempty"`
	Count     int64      `json:"count,omitempty"`
	Succeeded bool       `json:"succeeded,omitempty"`
	Responses []Response `json:"responses,omitempty"`
	Events    []KV       `json:"events,omitempty"`
	TTL       int64      `json:"ttl,omitempty"`
}

// A KV is one version of a key. If it represents the deletion of the key, only Key and Mod are set.
type KV struct {
	Key     string `json:"key"`
	Value   string `json:"value,omitempty"`
	Create  int64  `json:"create,omitempty"`
	Mod     int64  `json:"mod,omitempty"`
	Version int64  `json:"version,omitempty"`
	Lease   int64  `json:"lease,omitempty"`
}

// A FileOp is an operation on one of the node's files.
type FileOp struct {
	Op     string `json:"op"` // append, write, truncate, rename, remove, sync
	File   string `json:"file"`
	Data   []byte `json:"data,omitempty"`   // the bytes to append or write
	Offset int64  `json:"offset,omitempty"` // where to write, or the length to truncate to
	To     string `json:"to,omitempty"`     // the new name, for a rename
	ID     int    `json:"id,omitempty"`     // identifies a sync in the call to Node.Synced
}

// A Status describes the node's Raft state.
type Status struct {
	Role         string `json:"role"` // follower, pre-candidate, candidate, leader
	Term         int    `json:"term"`
	Leader       int    `json:"leader,omitempty"`
	Commit       int    `json:"commit,omitempty"`
	Snapshot     int    `json:"snapshot,omitempty"` // the index of the last entry in the snapshot
	SnapshotTerm int    `json:"snapshot_term,omitempty"`
	Terms        []int  `json:"terms,omitempty"` // the term of each entry after the snapshot
}

// An Event is one line of a node's input. Exactly one of its fields is set.
type Event struct {
	Start   *Start   `json:"start,omitempty"`
	Tick    bool     `json:"tick,omitempty"`
	Message *Message `json:"message,omitempty"`
	Request *Request `json:"request,omitempty"`
	Cancel  *int     `json:"cancel,omitempty"`
	Synced  *int     `json:"synced,omitempty"`
}

// A Message travels between two nodes. The sender sets To, and the receiver sees From.
type Message struct {
	From int             `json:"from,omitempty"`
	To   int             `json:"to,omitempty"`
	Body json.RawMessage `json:"body"`
}

var out = bufio.NewWriter(os.Stdout)

// Send sends a message to another node. The body may be any value that package json can encode.
func Send(to int, body any) { emit("send", Message{To: to, Body: encode(body)}) }

// Respond sends a response to a client.
func Respond(r Response) { emit("respond", r) }

// Disk requests an operation on one of the node's files.
func Disk(op FileOp) { emit("disk", op) }

// emit writes one effect to the output buffer.
func emit(name string, value any) {
	_, _ = out.WriteString(`{"` + name + `":` + string(encode(value)) + "}\n")
}

func encode(value any) json.RawMessage {
	text, err := json.Marshal(value)
	if err != nil {
		panic(err)
	}
	return text
}

// Run runs a node until its input ends. It calls start to create the node from the first event, and
// passes all later events to that node.
func Run(start func(Start) Node) {
	log.SetFlags(0) // the host shows when each line was logged
	var n Node
	reported := string(encode(Status{}))

	in := json.NewDecoder(os.Stdin)
	for {
		var e Event
		if err := in.Decode(&e); err != nil {
			return
		}

		switch {
		case e.Start != nil:
			n = start(*e.Start)
		case e.Tick:
			n.Tick()
		case e.Message != nil:
			n.Message(e.Message.From, e.Message.Body)
		case e.Request != nil:
			n.Request(*e.Request)
		case e.Cancel != nil:
			n.Cancel(*e.Cancel)
		case e.Synced != nil:
			n.Synced(*e.Synced)
		}

		if status := encode(n.Status()); string(status) != reported {
			reported = string(status)
			emit("status", status)
		}
		emit("done", true)
		out.Flush()
	}
}
