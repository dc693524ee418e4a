package raftexample

import (
	"errors"
	"fmt"
	"log/slog"

	"insideetcd/ch01-intro/hop"
	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

// A raftNode holds all the logic of a member, but has no goroutine, clock or lock, and so is not safe for
// concurrent use. It receives input through the tick, process, propose, proposeConfChange and read methods,
// and through the transport's delivery reports. After providing input, the caller must call the settle
// method, which does the resulting work.
//
// Invariants:
//
//	N1. A write succeeds only after its entry is on a majority of disks and has been applied here.
//	N2. Entries are applied to kvstore in order, each exactly once. appliedIndex is the index of the last.
//	N3. After a save has failed, nothing more is sent, applied or acknowledged.
type raftNode struct {
	id          uint64
	initial     map[uint64]string // the members' addresses from Config.Peers
	node        *raft.RawNode
	planner     raft.Planner
	raftStorage *raft.MemoryStorage
	log         Log
	transport   Transport
	lg          *slog.Logger
	newID       func() uint64
	hop         hop.Hook

	kvstore       *kvstore
	confState     pb.ConfState
	confIndex     uint64 // the index of the last configuration change applied
	appliedIndex  uint64
	snapshotIndex uint64

	proposals map[uint64]proposal // the waiting callers, by request ID
	reads     reads
	now       int // ticks since the node started

	requestTicks, retryTicks  int
	snapCount, catchUpEntries uint64
}

// newRaftNode creates a member from the contents of c.Log. If the log is empty and c.Join is not set, it
// bootstraps a new cluster.
func newRaftNode(c Config) (*raftNode, error) {
	saved, err := c.Log.Load()
	if err != nil {
		return nil, fmt.Errorf("raftexample: load the log of member %x: %w", c.ID, err)
	}
	ms, err := saved.storage()
	if err != nil {
		return nil, err
	}

	n := &raftNode{
		id:             c.ID,
		initial:        c.Peers,
		raftStorage:    ms,
		log:            c.Log,
		transport:      c.Transport,
		lg:             c.Logger,
		newID:          c.newID,
		hop:            c.Hop,
		kvstore:        newKVStore(),
		proposals:      map[uint64]proposal{},
		requestTicks:   c.requestTicks(),
		retryTicks:     electionTicks / 2,
		snapCount:      c.SnapCount,
		catchUpEntries: c.CatchUpEntries,
	}
	if !raft.IsEmptySnap(saved.Snapshot) {
		if err := n.publishSnapshot(saved.Snapshot); err != nil {
			return nil, err
		}
	}
	n.transport.SetPeers(n.addresses())

	n.node, err = raft.NewRawNode(c.raftConfig(ms, n.appliedIndex))
	if err == nil && saved.isNew() && !c.Join {
		err = n.node.Bootstrap(c.bootstrap())
	}
	return n, err
}

// tick advances the clock by one tick, and fails any requests that have timed out.
func (n *raftNode) tick() {
	n.now++
	n.node.Tick()
	n.expireProposals()
	n.expireReads()
}

// process handles a message from another member.
func (n *raftNode) process(m pb.Message) error {
	if m.To != n.id {
		return fmt.Errorf("raftexample: a message for member %x came to member %x; the members' addresses are mixed up",
			m.To, n.id)
	}
	if n.kvstore.removed[m.From] {
		return fmt.Errorf("%w: %x", ErrIDRemoved, m.From)
	}

	if m.Type == pb.MsgApp {
		hop.AtEntries(n.hop, hop.Received, m.Entries, m.From)
	}
	if err := n.node.Step(m); !errors.Is(err, raft.ErrProposalDropped) {
		return err
	}
	return nil // a dropped proposal is not a delivery failure; its proposer will time out
}

// removed reports whether this member has been removed from its cluster.
func (n *raftNode) removed() bool { return n.kvstore.removed[n.id] }

// settle handles Readies until raft has no more work.
func (n *raftNode) settle() error {
	for {
		n.requestReadIndexIfDue()
		if !n.node.HasReady() {
			return nil
		}
		if err := n.handle(n.node.Ready()); err != nil {
			return err
		}
	}
}

// handle saves, sends and applies one Ready, in the order that package raft requires.
func (n *raftNode) handle(rd raft.Ready) error {
	plan := n.planner.Plan(rd)
	n.send(plan.SendNow)

	hop.AtEntries(n.hop, hop.Saving, rd.Entries, raft.None)
	if err := raft.SaveReady(rd, n.log, n.raftStorage); err != nil {
		return fmt.Errorf("raftexample: member %x cannot write its log and has to stop: %w", n.id, err)
	}
	hop.AtEntries(n.hop, hop.Saved, rd.Entries, raft.None)

	n.send(plan.SendAfterSave)
	if err := n.publish(rd); err != nil {
		return err
	}
	n.node.Advance(rd)
	return n.maybeTriggerSnapshot()
}

// send passes messages to the transport.
func (n *raftNode) send(messages []pb.Message) {
	for _, m := range messages {
		switch {
		case m.Type == pb.MsgApp:
			hop.AtEntries(n.hop, hop.Replicated, m.Entries, m.To)
		case m.Type == pb.MsgAppResp && !m.Reject:
			n.hop.At(hop.Acknowledged, hop.IDs{Term: m.Term, Index: m.Index, Peer: m.To})
		}
	}
	n.transport.Send(messages)
}

// publish applies the snapshot and the committed entries in rd, and responds to the writes and reads that
// were waiting for them.
func (n *raftNode) publish(rd raft.Ready) error {
	if !raft.IsEmptySnap(rd.Snapshot) {
		if err := n.publishSnapshot(rd.Snapshot); err != nil {
			return err
		}
	}

	hop.AtEntries(n.hop, hop.Committed, rd.CommittedEntries, raft.None)
	for _, e := range rd.CommittedEntries {
		if e.Index != n.appliedIndex+1 {
			return fmt.Errorf("raftexample: invariant N2: entry %d is to be applied after entry %d",
				e.Index, n.appliedIndex)
		}
		request, result, err := n.publishEntry(e)
		n.appliedIndex = e.Index
		n.hop.At(hop.Applied, hop.IDs{Request: request, Term: e.Term, Index: e.Index})
		n.answer(request, result, err)
	}

	n.confirm(rd.ReadStates)
	n.answerReads()
	return nil
}

// publishEntry applies one entry. It returns the ID of the request that proposed the entry, or 0 if there
// was none, along with the result for that request.
func (n *raftNode) publishEntry(e pb.Entry) (request uint64, r Result, err error) {
	switch {
	case e.Type == pb.EntryConfChange:
		request, err = n.applyConfChange(e)
		return request, Result{}, err
	case e.Type != pb.EntryNormal || len(e.Data) == 0: // a new leader's empty entry
		return 0, Result{}, nil
	}

	c, err := decodeKV(e.Data)
	if err != nil {
		// Every member fails on the same entry, so skipping it keeps them consistent.
		n.lg.Error("skipped an entry that cannot be decoded", "index", e.Index, "error", err)
		return 0, Result{}, err
	}
	return c.ID, n.kvstore.apply(c), nil
}
