// Package raftengine lets the simulator of chapter 2 run package raft: RawNode, used as its package
// comment says. It is the application of the node: it has the Storage, puts configuration changes
// in force, and reports how sending a snapshot ended.
package raftengine

import (
	"errors"
	"fmt"
	"slices"

	"insideetcd/ch02-raft/sim"
	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

// Engine is the engine "raft". The zero value runs raft with large limits.
type Engine struct {
	// Tune changes the configuration of a node that starts, e.g. its limits.
	Tune func(*raft.Config, sim.Config)
}

// ChangesMembers returns true: runs of this engine also change the members of the cluster.
func (Engine) ChangesMembers() bool { return true }

// Name is "raft".
func (Engine) Name() string { return "raft" }

// Start starts a node with the contents of its disk. If they are not consistent, raft panics, and
// Start returns an error.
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
		id: cfg.ID, servers: cfg.Servers,
		rn: rn, store: store, explain: cfg.Explain, appliedAtStart: disk.Applied, reportTicks: 2 * cfg.ElectionTicks,
	}, nil
}

// config leaves Applied unset, so that raft hands out all changes of members after the snapshot
// again.
func (e Engine) config(cfg sim.Config, store raft.Storage) *raft.Config {
	c := &raft.Config{
		ID: cfg.ID, ElectionTick: cfg.ElectionTicks, HeartbeatTick: cfg.HeartbeatTicks,
		Storage: store, MaxSizePerMsg: 1 << 20, MaxInflightMsgs: 64,
		CheckQuorum: cfg.CheckQuorum, PreVote: cfg.PreVote,
		Logger: raft.DiscardLogger(), RandIntn: cfg.Rand.IntN,
		// The simulator's network may deliver a message twice, unlike TCP: a forwarded proposal
		// could be appended twice.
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

// node is a RawNode and its application.
type node struct {
	rn         *raft.RawNode
	planner    raft.Planner
	store      *storage
	id         uint64
	servers    []uint64
	nextTarget int  // rotates through the voters while a removed leader tries to transfer leadership
	explain    bool // whether Status includes each member's progress

	appliedAtStart uint64       // index that the state machine had applied when the node started
	ownSnapshot    *pb.Snapshot // a snapshot of this node's state machine that is not saved yet
	newest         uint64       // index of the last snapshot that was handed out to be saved

	reportTicks int // ticks until the application reports that a snapshot was sent
	sending     []sending
}

type sending struct {
	to    uint64
	ticks int
}

// Tick also reports snapshots as sent after a while, whether they have arrived or not.
//
// A leader that was removed, or became a learner, leads until another node is elected, so the
// application transfers the leadership.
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

// Step ignores errors: they are for responses from a node that is not a member.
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

// Compact makes a snapshot, which is used once it is saved.
func (n *node) Compact(index uint64, state []byte) {
	term, err := n.store.Term(index)
	if errors.Is(err, raft.ErrCompacted) {
		return // there is a newer one from the leader
	} else if err != nil {
		panic(fmt.Sprintf("a snapshot at %d, which is not an index of the log: %v", index, err))
	}
	n.ownSnapshot = &pb.Snapshot{
		Data:     state,
		Metadata: pb.SnapshotMetadata{Index: index, Term: term, ConfState: n.store.conf},
	}
}

// readyRecord is what Saved and Applied need to know of a Ready.
type readyRecord struct {
	rd           raft.Ready
	needsAdvance bool         // rd is from raft and not early: Advance must follow
	ownSnapshot  *pb.Snapshot // a snapshot of this node, to be saved with rd

	early bool // rd is an early Ready: nothing is to be saved or applied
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
	if n.ownSnapshot != nil && n.ownSnapshot.Metadata.Index > n.newest {
		t.ownSnapshot = n.ownSnapshot
		n.newest = n.ownSnapshot.Metadata.Index
	}
	n.ownSnapshot = nil

	n.store.writing = true
	return n.translate(t), true
}

// earlyReady returns what need not wait until the last Ready is written and applied.
func (n *node) earlyReady() (sim.Ready, bool) {
	if !n.rn.HasEarlyReady() {
		return sim.Ready{}, false
	}
	return n.translate(readyRecord{rd: n.rn.EarlyReady(), early: true}), true
}

// translate returns t as a Ready of the simulator, which applies all entries after the save.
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
	if !raft.IsEmptySnap(t.rd.Snapshot) { // the same Ready may have changes of members after it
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

// DrawLimits is a Tune that sets random limits in raft.Config, from none to very small ones, with
// the node's random source.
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
