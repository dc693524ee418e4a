package sim

import (
	"fmt"
	"math/rand/v2"
)

// This file is the interface between the simulator and a Raft implementation. An engine has no I/O,
// clock, goroutine or randomness of its own: the simulator provides them, and does what each Ready
// contains.

// Engine makes the nodes of one Raft implementation.
type Engine interface {
	// Name is the name of the engine in commands and traces, e.g. "paper".
	Name() string
	// Start starts a node from its disk, which is the zero Stored at the first start. It returns an
	// error for state that no run of the engine can have stored.
	Start(cfg Config, disk Stored) (Node, error)
}

// ConfigAdjuster is implemented by an engine that does not support every Config: its nodes are
// started with the result of AdjustConfig.
type ConfigAdjuster interface {
	AdjustConfig(Config) Config
}

// Opaque is implemented by an engine whose nodes keep their files and state machines to themselves, as
// the programs of students do. Its Readies have only Send and Save.Sync. Invariants 1 to 6 are checked;
// the caller checks the others, and ends the run.
type Opaque interface {
	Opaque()
}

// Describer is implemented by an engine that tells a picture what its messages hold.
type Describer interface {
	Describe(Message) Contents
}

// Contents is what a picture shows of a message.
type Contents struct {
	Reply    bool   `json:"reply,omitempty"`
	Refusal  bool   `json:"refusal,omitempty"`
	First    uint64 `json:"first,omitempty"` // index of the entries, if it has any
	Last     uint64 `json:"last,omitempty"`
	LastTerm uint64 `json:"lastTerm,omitempty"`
	Snapshot uint64 `json:"snapshot,omitempty"` // index of its last entry
}

// Config holds the settings of a node. Times are in ticks of the node's own clock.
type Config struct {
	ID             uint64
	Servers        []uint64 // all servers, sorted; those that are not Voters can be added later
	Voters         []uint64 // of the first configuration, sorted; an engine with membership changes reads later ones from Stored
	ElectionTicks  int      // a follower campaigns after a random time in [ElectionTicks, 2*ElectionTicks)
	HeartbeatTicks int
	Rand           *rand.Rand // the node's only source of randomness
	PreVote        bool       // Raft dissertation §9.6
	CheckQuorum    bool       // a leader that hears from no majority for ElectionTicks steps down (§6.2)
	LeaseRead      bool       // reads rely on the leader's lease and bounded clock drift (§6.4.1) instead of a majority; only with CheckQuorum
	DriftPercent   int        // how many per cent a clock of the cluster may be fast or slow
	Explain        bool       // fill Ready.Rules, Status.Match and Status.Next
}

// Node is one member of the cluster. Calls come one at a time.
//
// The simulator takes each Ready as soon as there is one, saves them in this order, and reports it
// with Saved and Applied. Between Ready and Saved the node continues: its clock ticks, it receives
// messages, and it may offer another Ready before the first is saved.
type Node interface {
	Tick()
	// Step handles a message of the network. It may be old, repeated or out of order, but is never
	// forged. A node must not change it, because it may be delivered again.
	Step(Message)
	// Propose requests that data is appended to the log. After an error (no leader, a transfer
	// under way) it was certainly not appended; nil guarantees nothing. The network repeats
	// messages, so a node that forwards the proposal to its leader must make sure that the data is
	// not appended twice.
	Propose(data []byte) error
	// Read requests a read index for the request id, which is unique for each attempt. The response
	// comes in a Ready, or never if the leader changes or messages are lost.
	Read(id uint64) error
	// Transfer asks the leader to hand over to another voter; others ignore it.
	Transfer(to uint64)
	// Compact provides the state of the state machine after index, which was applied. The node may
	// then remove the log up to index, and send the state to followers that need older entries. It
	// returns the snapshot in one of its next Readies, to be saved.
	Compact(index uint64, state []byte)

	// Ready returns what is to be done now; false if there is nothing.
	Ready() (Ready, bool)
	// Saved reports that r.Save is durable. It is called once for each Ready, in order, also if
	// there was nothing to save.
	Saved(r Ready)
	// Applied reports that the state machine holds r.Snapshot and r.Committed. It is called once
	// for each Ready, in order, after Saved.
	Applied(r Ready)

	Status() Status
	// EntryAt returns an entry of the node's log, saved or not; false if it was compacted or never
	// existed.
	EntryAt(index uint64) (Entry, bool)
}

// Ready is what a node wants done. The order is the contract:
//
//   - Send may leave at once, also BEFORE Save is durable: a leader's entries travel while
//     it writes them (Raft dissertation §10.2.1).
//   - SendAfterSave MUST NOT leave before Save is durable: votes, replies to entries, and
//     everything else that acknowledges stored state.
//   - Snapshot, then Committed are applied AFTER Save is durable.
//   - Reads may be answered once everything up to their Index has been applied.
type Ready struct {
	Save          Save
	Send          []Message
	SendAfterSave []Message
	Snapshot      *Snapshot // replaces the state machine's state
	Committed     []Entry
	Reads         []ReadState
	Rules         []Rule // that fired, in order; only with Config.Explain

	// Engine is for data that the engine needs in Saved and Applied.
	Engine any
}

// Rule is a rule of the paper that fired.
type Rule struct {
	Name   string            // e.g. "RequestVote receiver 2"
	Values map[string]string // see trace.Event
}

// Save is a change of what a node's disk holds. It is written in the order of the fields and is
// durable as a whole only at its end: a crash before may leave any prefix of Snapshot, Entries one
// by one, State. So a node may find entries, or a snapshot, of a term above its HardState's; they
// were never acknowledged.
type Save struct {
	Snapshot *Snapshot  // replaces the log up to Snapshot.Index, or all of it if the log does not hold that entry with its term
	Entries  []Entry    // replaces what is stored from Entries[0].Index on
	State    *HardState // nil if unchanged
	Sync     string     // of an Opaque engine, instead of the others: the file that it syncs
}

// IsEmpty reports whether there is nothing to write.
func (s Save) IsEmpty() bool {
	return s.State == nil && len(s.Entries) == 0 && s.Snapshot == nil && s.Sync == ""
}

// HardState is what has to survive a crash (Raft Figure 2, "persistent state"). Commit is
// zero in engines that do not store it.
type HardState struct {
	Term, Vote, Commit uint64
}

// Entry is one entry of the log. Data is nil in the empty entry of a new leader. Config is not 0 in
// a change of the members, and is the engine's number for its kind.
type Entry struct {
	Index, Term uint64
	Data        []byte
	Config      uint8
}

// Snapshot is the state machine's state after the entry (Index, Term). Engine holds further data of
// the engine, e.g. the members.
type Snapshot struct {
	Index, Term uint64
	State       []byte
	Engine      any
}

// Stored is what a disk holds when a node starts: Entries follow Snapshot without a gap. Applied is
// the index that the state machine has reached, at least Snapshot.Index: it may be durable itself
// (as etcd's is) or be rebuilt from the snapshot, and gets the entries from Applied+1 on. The
// slices belong to the node; Data is shared.
type Stored struct {
	State    HardState
	Snapshot Snapshot
	Entries  []Entry
	Applied  uint64
}

// ReadState answers Read(ID): a state machine that has applied Index contains every write that was
// acknowledged before the read began.
type ReadState struct {
	ID, Index uint64
}

// Message is a message between nodes; only the engine uses Body.
type Message struct {
	From, To uint64
	Term     uint64
	Kind     string // e.g. "RequestVote"; one word, in the engine's own terms
	Body     fmt.Stringer
}

// Role of a node.
type Role uint8

// The roles of Raft §5.1; PreCandidate is §9.6 of the dissertation.
const (
	Follower Role = iota
	PreCandidate
	Candidate
	Leader
	Learner
)

// String is the role's name as traces show it.
func (r Role) String() string {
	names := [...]string{"follower", "pre-candidate", "candidate", "leader", "learner"}
	if int(r) < len(names) {
		return names[r]
	}
	return fmt.Sprintf("role(%d)", uint8(r))
}

// Status is the state that the invariants are checked with after every event, and that visualizers
// show.
type Status struct {
	ID, Term, Vote, Leader uint64 // Leader 0: not known
	Role                   Role
	Commit, Applied        uint64
	First, Last            uint64 // of the log: First is one above the snapshot
	LastTerm               uint64
	BaseTerm               uint64            // of the entry before First; 0: not known
	Members                []uint64          // of the configuration in force, sorted; nil if members never change
	Match, Next            map[uint64]uint64 // per peer, at the leader only, with Config.Explain
	Timer                  float64           // the time until it campaigns, as a part of the longest timeout; 0: not known
}
