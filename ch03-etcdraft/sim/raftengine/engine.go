// Package raftengine connects package raft to the simulator of chapter 2. It plays the part of the
// application around each RawNode: it owns the Storage, applies configuration changes, and reports the
// outcome of snapshots. The simulator provides the clock, the disk and the network.
//
// The node's life cycle is in engine.go and its Storage in storage.go. Membership changes are in
// member.go, and translate.go converts between raft's types and the simulator's.
package raftengine

import (
	"errors"
	"fmt"
	"slices"

	"insideetcd/ch02-raft/sim"
	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

// Engine implements sim.Engine using package raft. The zero value runs raft with generous limits.
type Engine struct {
	// Tune, if set, adjusts the configuration of each node just before it starts.
	Tune func(*raft.Config, sim.Config)
}

// ChangesMembers returns true, which tells the simulator that this engine supports membership changes.
func (Engine) ChangesMembers() bool { return true }

// Name returns "raft".
func (Engine) Name() string { return "raft" }

// Start starts a node from the contents of its disk. If the stored state is inconsistent, raft panics, and
// Start returns the panic as an error.
func (e Engine) Start(cfg sim.Config, disk sim.Stored) (n sim.Node, err error) {
	defer func() {
		if v := recover(); v != nil {
			n, err = nil, fmt.Errorf("start raft node %d: %v", cfg.ID, v)
		}
	}()

	store, err := load(cfg, disk)
	if err != nil {
		return nil, err
	}
	rn, err := raft.NewRawNode(e.config(cfg, store))
	if err != nil {
		return nil, err
	}
	return &node{
		id:             cfg.ID,
		servers:        cfg.Servers,
		rn:             rn,
		store:          store,
		explain:        cfg.Explain,
		appliedAtStart: disk.Applied,
		reportTicks:    2 * cfg.ElectionTicks,
	}, nil
}

// config returns the raft configuration for a node. It leaves Applied unset, so that after a restart raft
// redelivers all the membership changes that follow the snapshot.
func (e Engine) config(cfg sim.Config, store raft.Storage) *raft.Config {
	c := &raft.Config{
		ID:              cfg.ID,
		ElectionTick:    cfg.ElectionTicks,
		HeartbeatTick:   cfg.HeartbeatTicks,
		Storage:         store,
		MaxSizePerMsg:   1 << 20,
		MaxInflightMsgs: 64,
		CheckQuorum:     cfg.CheckQuorum,
		PreVote:         cfg.PreVote,
		Logger:          raft.DiscardLogger(),
		RandIntn:        cfg.Rand.IntN,
		// Unlike TCP, the simulated network may duplicate messages, so a forwarded proposal could
		// be appended twice.
		DisableProposalForwarding: true,
	}
	if cfg.LeaseRead {
		c.ReadOnlyOption = raft.ReadOnlyLeaseBased
	}
	if e.Tune != nil {
		e.Tune(c, cfg)
	}
	return c
}

// node implements sim.Node. It is a RawNode together with the application state around it.
type node struct {
	rn         *raft.RawNode
	planner    raft.Planner
	store      *storage
	id         uint64
	servers    []uint64
	nextTarget int  // rotates through the voters while a removed leader tries to transfer leadership
	explain    bool // whether Status includes each member's progress

	appliedAtStart uint64       // the state machine's applied index when the node started
	ownSnapshot    *pb.Snapshot // a snapshot of the local state machine that has not been saved yet
	newest         uint64       // the index of the last snapshot that was handed out to be saved

	reportTicks int // how long to wait before reporting a snapshot as sent
	sending     []sending
}

// sending tracks a snapshot that has been sent, until raft is told the outcome.
type sending struct {
	to    uint64
	ticks int // the ticks left until it is reported
}

// Tick advances raft's clock, and does two of the application's periodic jobs. If this node is the leader but
// is no longer a voter, Tick transfers the leadership, because the node would otherwise keep leading until
// another one is elected. Tick also tells raft that an outgoing snapshot has been sent once reportTicks ticks
// have passed, whether or not the snapshot has arrived.
func (n *node) Tick() {
	n.rn.Tick()
	if voters := n.store.conf.Voters; n.leads() && !slices.Contains(voters, n.id) {
		n.nextTarget++
		n.rn.TransferLeader(voters[n.nextTarget%len(voters)])
	}

	kept := n.sending[:0]
	for _, s := range n.sending {
		s.ticks--
		if s.ticks > 0 {
			kept = append(kept, s)
			continue
		}
		n.rn.ReportSnapshot(s.to, raft.SnapshotFinish)
	}
	n.sending = kept
}

// Step passes a message to raft. It ignores errors, such as the one for a response from a former member.
func (n *node) Step(m sim.Message) { _ = n.rn.Step(pb.Message(m.Body.(message))) }

func (n *node) Propose(data []byte) error { return n.rn.Propose(data) }

func (n *node) Read(id uint64) error {
	n.rn.ReadIndex(contextOf(id))
	return nil
}

func (n *node) Transfer(to uint64) {
	if n.leads() {
		n.rn.TransferLeader(to)
	}
}

func (n *node) leads() bool { return n.rn.BasicStatus().RaftState == raft.StateLeader }

// Compact takes state as a snapshot of the state machine at index. The snapshot is saved with the next Ready,
// and only then is the log compacted.
func (n *node) Compact(index uint64, state []byte) {
	term, err := n.store.Term(index)
	if errors.Is(err, raft.ErrCompacted) {
		return // the leader has already sent a newer snapshot
	} else if err != nil {
		panic(fmt.Sprintf("a snapshot at %d, which is not an index of the log: %v", index, err))
	}
	n.ownSnapshot = &pb.Snapshot{
		Data:     state,
		Metadata: pb.SnapshotMetadata{Index: index, Term: term, ConfState: n.store.conf},
	}
}

// A readyRecord links a sim.Ready to the raft.Ready that it was made from. The record is stored in the Engine
// field of the sim.Ready, so that it is available when the simulator calls Saved and Applied.
type readyRecord struct {
	rd           raft.Ready
	needsAdvance bool         // whether rd is a regular Ready from raft, which needs an Advance
	ownSnapshot  *pb.Snapshot // a local snapshot to save along with rd, or nil

	early bool // whether rd is an early Ready, which has nothing to save or apply
}

func (n *node) Ready() (sim.Ready, bool) {
	if n.store.writing {
		return n.earlyReady()
	}
	if n.ownSnapshot == nil && !n.rn.HasReady() {
		return sim.Ready{}, false
	}

	var t readyRecord
	if n.rn.HasReady() {
		t.rd, t.needsAdvance = n.rn.Ready(), true
	}

	n.newest = max(n.newest, t.rd.Snapshot.Metadata.Index)
	// Save the local snapshot, unless the leader has sent a newer one.
	if n.ownSnapshot != nil && n.ownSnapshot.Metadata.Index > n.newest {
		t.ownSnapshot = n.ownSnapshot
		n.newest = n.ownSnapshot.Metadata.Index
	}
	n.ownSnapshot = nil

	n.store.writing = true
	return n.translate(t), true
}

// earlyReady returns the output that does not have to wait for the last Ready to be saved and applied.
func (n *node) earlyReady() (sim.Ready, bool) {
	if !n.rn.HasEarlyReady() {
		return sim.Ready{}, false
	}
	return n.translate(readyRecord{rd: n.rn.EarlyReady(), early: true}), true
}

// translate converts t to the simulator's form of a Ready. It leaves out the committed entries that the state
// machine had already applied before a restart. The simulator applies the remaining entries only after it has
// saved the Ready.
func (n *node) translate(t readyRecord) sim.Ready {
	rd := t.rd
	committed := rd.CommittedEntries
	for len(committed) > 0 && committed[0].Index <= n.appliedAtStart {
		committed = committed[1:]
	}

	out := sim.Ready{Save: save(t), Committed: toSim(committed)}
	if !raft.IsEmptySnap(rd.Snapshot) {
		out.Snapshot = toSimSnapshot(rd.Snapshot)
	}
	for _, rs := range rd.ReadStates {
		out.Reads = append(out.Reads, sim.ReadState{ID: idOf(rs.RequestCtx), Index: rs.Index})
	}

	plan := n.planner.Plan(rd)
	n.store.mustHold(plan.ApplyNow)
	out.Send, out.SendAfterSave = n.messages(plan.SendNow), n.messages(plan.SendAfterSave)
	out.Engine = t
	return out
}

func (n *node) messages(in []pb.Message) []sim.Message {
	if len(in) == 0 {
		return nil
	}
	out := make([]sim.Message, len(in))
	for i, m := range in {
		out[i] = sim.Message{From: m.From, To: m.To, Term: m.Term, Kind: m.Type.String(), Body: message(m)}
		if m.Type == pb.MsgSnap {
			n.sending = append(n.sending, sending{to: m.To, ticks: n.reportTicks})
		}
	}
	return out
}

func (n *node) Saved(r sim.Ready) {
	t := r.Engine.(readyRecord)
	must(n.store.Save(t.rd))
	if !raft.IsEmptySnap(t.rd.Snapshot) {
		// Set the snapshot's members now, because the same Ready may contain later changes.
		n.store.setMembers(t.rd.Snapshot.Metadata.ConfState)
	}
	if t.ownSnapshot != nil {
		n.store.compact(*t.ownSnapshot)
	}
}

func (n *node) Applied(r sim.Ready) {
	t := r.Engine.(readyRecord)
	if t.early {
		return
	}

	n.store.writing = false
	for _, e := range t.rd.CommittedEntries {
		if cc, ok := confChange(e); ok {
			n.store.setMembers(*n.rn.ApplyConfChange(cc))
		}
	}
	if t.needsAdvance {
		n.rn.Advance(t.rd)
	}
}

func (n *node) Status() sim.Status {
	s, l := n.rn.BasicStatus(), n.rn.LogStatus()
	out := sim.Status{
		ID:       s.ID,
		Term:     s.Term,
		Vote:     s.Vote,
		Leader:   s.Lead,
		Role:     roles[s.RaftState],
		Commit:   s.Commit,
		Applied:  s.Applied,
		First:    l.First,
		Last:     l.Last,
		LastTerm: l.LastTerm,
		BaseTerm: l.BaseTerm,
		Members:  n.store.members,
	}

	if out.Role == sim.Leader { // a single voter commits entries before they are on disk
		stored, _ := n.store.LastIndex()
		out.Commit = min(out.Commit, stored)
	}
	if out.Role == sim.Follower && slices.Contains(n.store.conf.Learners, s.ID) {
		out.Role = sim.Learner
	}
	if n.explain && n.leads() {
		out.Match, out.Next = map[uint64]uint64{}, map[uint64]uint64{}
		for id, pr := range n.rn.Status().Progress {
			out.Match[id], out.Next[id] = pr.Match, pr.Next
		}
	}
	return out
}

func (n *node) EntryAt(index uint64) (sim.Entry, bool) {
	e, ok := n.rn.EntryAt(index)
	return entry(e), ok
}

// DrawLimits chooses random values for the limits in c, ranging from tiny to unlimited. It also decides at
// random whether a removed leader steps down. DrawLimits is meant to be used as Engine.Tune.
func DrawLimits(c *raft.Config, cfg sim.Config) {
	draw := func(choices ...uint64) uint64 { return choices[cfg.Rand.IntN(len(choices))] }
	c.MaxSizePerMsg = draw(0, 40, 200, 1<<20)
	c.MaxInflightMsgs = int(draw(1, 2, 5, 64))
	c.MaxInflightBytes = draw(0, 0, 100, 1000)
	if c.MaxInflightBytes > 0 {
		c.MaxInflightBytes = max(c.MaxInflightBytes, c.MaxSizePerMsg)
	}
	c.MaxCommittedSizePerReady = draw(1, 100, 1<<20)
	c.StepDownOnRemoval = draw(0, 1) == 1
	c.MaxUncommittedEntriesSize = draw(0, 0, 50, 500)
}
