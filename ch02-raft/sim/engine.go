package sim

import (
	"fmt"
	"math/rand/v2"
)

// This file defines the interface between the simulator and a Raft implementation. An engine does no
// I/O, and has no clock, goroutines or randomness of its own. The simulator provides all of these,
// and does the work described in each Ready.

// An Engine is a Raft implementation that the simulator can run.
type Engine interface {
	// Name returns the name that identifies the engine in commands and traces, such as "paper".
	Name() string

	// Start starts a node from the contents of its disk. On the first start, disk is the zero value.
	// Start returns an error if the engine could never have stored that state.
	Start(cfg Config, disk Stored) (Node, error)
}

// ConfigAdjuster is implemented by engines that do not support every Config. Their nodes are started
// with the Config that AdjustConfig returns.
type ConfigAdjuster interface {
	AdjustConfig(Config) Config
}

// Opaque is implemented by engines whose disks and state machines the simulator cannot inspect, such
// as students' programs. Such engines use only the Send field of a [Ready], and run on a [Bench]. The simulator
// checks invariants 1 to 6 (see [Invariant]), and leaves it to the caller to check the other invariants
// and to end the run.
type Opaque interface {
	Opaque()
}

// Describer is implemented by engines that can summarize their messages for display in an animation.
type Describer interface {
	Describe(Message) Contents
}

// Contents summarizes a Raft message for display in an animation.
type Contents struct {
	Reply    bool   `json:"reply,omitempty"`
	Refusal  bool   `json:"refusal,omitempty"`
	First    uint64 `json:"first,omitempty"` // index of the first entry, or 0 if there are none
	Last     uint64 `json:"last,omitempty"`
	LastTerm uint64 `json:"lastTerm,omitempty"`
	Snapshot uint64 `json:"snapshot,omitempty"` // last index covered by the snapshot, if there is one
}

// Config holds the settings of a node. Times are measured in ticks of the node's own clock.
type Config struct {
	ID uint64

	// Servers lists all servers in order, and Voters lists the servers in the initial configuration.
	// The other servers may be added later. An engine finds later configurations in Stored.
	Servers []uint64
	Voters  []uint64

	// ElectionTicks is the minimum election timeout. A follower campaigns after a random time in
	// [ElectionTicks, 2*ElectionTicks).
	ElectionTicks  int
	HeartbeatTicks int

	Rand         *rand.Rand // the node's only source of randomness
	PreVote      bool       // ask for pre-votes before an election (Raft dissertation §9.6)
	CheckQuorum  bool       // step down as leader after ElectionTicks without a majority (dissertation §6.2)
	LeaseRead    bool       // serve reads under the leader's lease (dissertation §6.4.1); needs CheckQuorum
	DriftPercent int        // the most that any clock may run fast or slow
	Explain      bool       // fill in Ready.Rules, Status.Match and Status.Next
}

// A Node is one member of the cluster. Its methods are never called concurrently.
//
// The simulator takes each Ready as soon as one is available, saves the Readies in order, and reports
// its progress by calling Saved and Applied. The node keeps running while a save is in progress. The
// node's clock ticks, and the node receives messages and may return further Readies.
type Node interface {
	Tick()

	// Step handles a message from the network. The message may be stale, duplicated or out of order,
	// but is never forged. The node must not modify the message, which may be delivered again.
	Step(Message)

	// Propose asks for data to be appended to the log. An error means that the data was definitely not
	// appended, for example because there is no leader, but a nil error guarantees nothing. Because
	// the network duplicates messages, a node that forwards proposals to its leader must make sure
	// that no proposal is appended twice.
	Propose(data []byte) error

	// Read requests a read index. Every attempt uses a new id. The result appears in a later Ready,
	// but may never arrive if the leader changes or messages are lost.
	Read(id uint64) error

	// Transfer asks the leader to transfer leadership to another voter. Other nodes ignore the call.
	Transfer(to uint64)

	// Compact gives the node a snapshot of the state machine as of index, which has been applied. The
	// node may then discard its log up to index, and send the snapshot to followers that need older
	// entries. The node asks for the snapshot to be saved in a later Ready.
	Compact(index uint64, state []byte)

	// Ready returns the work that is ready to be done, or false if there is none.
	Ready() (Ready, bool)

	// Saved tells the node that r.Save is durable. It is called once for each Ready, in order, even
	// if there was nothing to save.
	Saved(r Ready)

	// Applied tells the node that r.Snapshot and r.Committed have been applied. It is called once for
	// each Ready, in order, after Saved.
	Applied(r Ready)

	Status() Status

	// EntryAt returns an entry from the node's log, whether or not it has been saved. It returns
	// false if the entry does not exist or has been compacted.
	EntryAt(index uint64) (Entry, bool)
}

// A Ready is the work that a node asks the simulator to do. The work is ordered as follows:
//
//   - The messages in Send may be sent immediately, even before Save is durable. This lets a leader
//     replicate entries while it is still writing them (Raft dissertation §10.2.1).
//   - The messages in SendAfterSave are not sent until Save is durable. Votes belong here, as does
//     anything else that acknowledges stored state.
//   - Snapshot and Committed are applied to the state machine, in that order, after Save is durable.
//   - Each of the Reads may be served once all entries up to its Index have been applied.
type Ready struct {
	Save          Save
	Send          []Message
	SendAfterSave []Message
	Snapshot      *Snapshot // if not nil, replaces the contents of the state machine
	Committed     []Entry
	Reads         []ReadState
	Rules         []Rule // rules that the node followed, in order; set only with Config.Explain

	// Engine holds any private data that the engine needs in Node.Saved and Node.Applied.
	Engine any
}

// Rule records that a node followed one of the rules in the Raft paper.
type Rule struct {
	Name   string            // e.g. "RequestVote receiver 2"
	Values map[string]string // the state that the rule depended on; see trace.Event.Values
}

// A Save is a change to a node's disk. The snapshot is written first, then the entries one by one,
// and finally the state. A crash may interrupt the write at any point, so a restarted node may find
// entries or a snapshot from a later term than its HardState. The node never acknowledged such data.
type Save struct {
	// Snapshot, if not nil, replaces the stored log up to Snapshot.Index. If the log does not contain
	// the snapshot's last entry, the snapshot replaces the whole log.
	Snapshot *Snapshot

	// Entries replace everything in the stored log from Entries[0].Index onward.
	Entries []Entry

	// State is nil if it has not changed.
	State *HardState
}

// IsEmpty reports whether there is nothing to write.
func (s Save) IsEmpty() bool {
	return s.State == nil && len(s.Entries) == 0 && s.Snapshot == nil
}

// HardState is the state, apart from the log, that must survive a crash ("persistent state" in Figure 2
// of the Raft paper). Commit is zero if the engine does not store the commit index.
type HardState struct {
	Term, Vote, Commit uint64
}

// An Entry is one element of the log. Data is nil in the empty entry that a new leader appends. A
// nonzero Config marks a membership change, and the meaning of its value is up to the engine.
type Entry struct {
	Index, Term uint64
	Data        []byte
	Config      uint8
}

// A Snapshot holds the contents of the state machine as of the log entry that Index and Term identify.
// Engine holds the engine's private data, if any, such as the membership.
type Snapshot struct {
	Index, Term uint64
	State       []byte
	Engine      any
}

// Stored is the state that a node finds on disk when it starts. Entries follow Snapshot without a
// gap. The slices belong to the node, but the Data of the entries is shared.
//
// Applied is the index of the last entry that the state machine has applied, and is at least
// Snapshot.Index. The state machine may be durable in its own right, as it is in etcd, or may have been
// rebuilt from the snapshot. Either way, the state machine expects the entries from Applied+1 onward.
type Stored struct {
	State    HardState
	Snapshot Snapshot
	Entries  []Entry
	Applied  uint64
}

// ReadState is the result of Node.Read. Once a state machine has applied Index, it reflects every
// write that was acknowledged before the read began.
type ReadState struct {
	ID, Index uint64
}

// A Message is sent from one node to another. Only the engine interprets the message's Body.
type Message struct {
	From, To uint64
	Term     uint64
	Kind     string // the engine's one-word name for this type of message, such as "RequestVote"
	Body     fmt.Stringer
}

// Role is the part that a node currently plays in the cluster.
type Role uint8

// The roles come from Raft §5.1, except for PreCandidate and Learner, which come from Ongaro's
// dissertation.
const (
	Follower Role = iota
	PreCandidate
	Candidate
	Leader
	Learner
)

// String returns the name that traces use for the role.
func (r Role) String() string {
	names := [...]string{"follower", "pre-candidate", "candidate", "leader", "learner"}
	if int(r) < len(names) {
		return names[r]
	}
	return fmt.Sprintf("role(%d)", uint8(r))
}

// Status summarizes the state of a node. The simulator uses it to check the invariants after every
// event, and animations display it.
type Status struct {
	ID, Term, Vote, Leader uint64 // Leader is 0 if it is not known
	Role                   Role
	Commit, Applied        uint64
	First, Last            uint64 // bounds of the log; First is the index after the snapshot
	LastTerm               uint64
	BaseTerm               uint64   // term of the entry before First, or 0 if it is not known
	Members                []uint64 // current members, sorted, or nil if they never change

	// Match and Next hold a leader's matchIndex and nextIndex for each peer. They are set only if
	// Config.Explain is true.
	Match, Next map[uint64]uint64

	// Timer is the time left until the node campaigns, as a fraction of the longest election timeout.
	// It is 0 if the time is not known.
	Timer float64

	// Lease is nil unless the node uses lease reads and Config.Explain is true.
	Lease *Lease
}
