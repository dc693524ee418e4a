package node

import (
	"bufio"
	"encoding/json"
	"log"
	"os"
)

// Node is what you write. Run calls one method for each event; PROTOCOL.md explains all fields.
// The methods act through Send, Respond and Disk, and write their log with package log.
type Node interface {
	Tick()
	Message(from int, body json.RawMessage)
	Request(r Request)
	Cancel(id int)  // no client waits for this request any more
	Synced(id int)  // the sync with this ID has ended
	Status() Status // called after each event; stage 1 may return an empty one
}

// Start is the first event of a process.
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

// Request comes from a client, or is an operation of a transaction.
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

// Compare is a condition of a transaction.
type Compare struct {
	Key    string `json:"key"`
	Target string `json:"target"` // version, create, mod: with Number; value: with Value
	Result string `json:"result"` // =, !=, <, >
	Number int64  `json:"number,omitempty"`
	Value  string `json:"value,omitempty"`
}

// Response answers the request with that ID.
type Response struct {
	ID        int        `json:"id,omitempty"`
	Error     string     `json:"error,omitempty"` // not_leader, compacted, future_revision, lease_not_found, lease_exists
	Revision  int64      `json:"revision,omitempty"`
	KVs       []KV       `json:"kvs,omitempty"`
	Count     int64      `json:"count,omitempty"`
	Succeeded bool       `json:"succeeded,omitempty"`
	Responses []Response `json:"responses,omitempty"`
	Events    []KV       `json:"events,omitempty"`
	TTL       int64      `json:"ttl,omitempty"`
}

// KV is a version of a key. A deletion has only Key and Mod.
type KV struct {
	Key     string `json:"key"`
	Value   string `json:"value,omitempty"`
	Create  int64  `json:"create,omitempty"`
	Mod     int64  `json:"mod,omitempty"`
	Version int64  `json:"version,omitempty"`
	Lease   int64  `json:"lease,omitempty"`
}

// FileOp is something that the disk is to do.
type FileOp struct {
	Op     string `json:"op"` // append, write, truncate, rename, remove, sync
	File   string `json:"file"`
	Data   []byte `json:"data,omitempty"`   // append, write
	Offset int64  `json:"offset,omitempty"` // write; truncate: the new length
	To     string `json:"to,omitempty"`     // rename
	ID     int    `json:"id,omitempty"`     // sync
}

// Status is the node's state in Raft.
type Status struct {
	Role         string `json:"role"` // follower, pre-candidate, candidate, leader
	Term         int    `json:"term"`
	Leader       int    `json:"leader,omitempty"`
	Commit       int    `json:"commit,omitempty"`
	Snapshot     int    `json:"snapshot,omitempty"` // index of the last entry that it replaces
	SnapshotTerm int    `json:"snapshot_term,omitempty"`
	Terms        []int  `json:"terms,omitempty"` // of all entries after the snapshot
}

// Event is a line that a node reads. It has one of the fields.
type Event struct {
	Start   *Start   `json:"start,omitempty"`
	Tick    bool     `json:"tick,omitempty"`
	Message *Message `json:"message,omitempty"`
	Request *Request `json:"request,omitempty"`
	Cancel  *int     `json:"cancel,omitempty"`
	Synced  *int     `json:"synced,omitempty"`
}

// Message has From in an event, and To in an effect.
type Message struct {
	From int             `json:"from,omitempty"`
	To   int             `json:"to,omitempty"`
	Body json.RawMessage `json:"body"`
}

var out = bufio.NewWriter(os.Stdout)

// Send, Respond and Disk write an effect. A body is any value that package json can encode.
func Send(to int, body any) { emit("send", Message{To: to, Body: encode(body)}) }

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

// Run makes a node at the first event, and passes all others to it.
func Run(start func(Start) Node) {
	log.SetFlags(0) // the host knows the time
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
