package raft

import (
	"errors"
	"fmt"

	pb "insideetcd/ch03-etcdraft/raftpb"
)

// Errors of Node and RawNode.
var (
	// ErrStopped is returned by a Node's methods after Stop.
	ErrStopped = errors.New("raft: stopped")
	// ErrProposalDropped means that the proposal was not appended and never will be: there is no
	// leader, or the leader has too much uncommitted data. The caller may propose again.
	ErrProposalDropped = errors.New("raft proposal dropped")
	// ErrStepLocalMsg refuses a message of a type that must never come from a peer.
	ErrStepLocalMsg = errors.New("raft: this type of message must not come from a peer")
	// ErrStepPeerNotFound refuses a response from a node that is not a member.
	ErrStepPeerNotFound = errors.New("raft: the sender of the response is not a member")
)

// Peer is a member of a new cluster.
type Peer struct {
	ID      uint64
	Context []byte // goes into the bootstrap configuration change
}

// SnapshotStatus is the outcome of sending a snapshot.
type SnapshotStatus int

const (
	SnapshotFinish  SnapshotStatus = 1
	SnapshotFailure SnapshotStatus = 2
)

// RawNode is raft with its outputs collected in a Ready. It has no goroutine and no lock: the
// application calls it, one call at a time. For calls from several goroutines there is Node.
//
// Invariants:
//
//	N1. there is no other Ready between a Ready and its Advance; otherwise the same entries would be
//	    applied twice.
//	N2. a Ready has only what has changed since the one before.
type RawNode struct {
	raft       *raft
	prevSoftSt SoftState
	prevHardSt pb.HardState
	handedOut  bool  // a Ready is waiting for its Advance (N1)
	out        Ready // that Ready

	// spareMsgs is the array of the messages that were handed out last. After Advance it is used
	// again for new ones, so heartbeats allocate nothing.
	spareMsgs []pb.Message

	proposal [1]pb.Entry // for one proposal: raft copies the entry and keeps only its data
}

// NewRawNode returns a node with the state in config.Storage, which may be empty. It panics if
// config is not valid; the error is always nil, and exists for callers of etcd's function. A node
// with an empty Storage belongs to no cluster until Bootstrap, or until a leader sends it the log.
func NewRawNode(config *Config) (*RawNode, error) {
	c := *config // a copy, because defaults are filled in
	r := newRaft(&c)
	return &RawNode{raft: r, prevSoftSt: r.softState(), prevHardSt: r.hardState()}, nil
}

// Bootstrap begins the log of a new cluster: one configuration change for each peer, committed in
// term 1 without an election, so all members start with the same entries. The configuration is in
// force at once; the changes also come in a Ready, and applying them again changes nothing.
func (rn *RawNode) Bootstrap(peers []Peer) error {
	if len(peers) == 0 {
		return errors.New("a new cluster needs at least one member")
	}
	r := rn.raft
	if r.raftLog.lastIndex() != 0 {
		return errors.New("the Storage already has a log, so this is not a new cluster")
	}
	ents := make([]pb.Entry, len(peers))
	for i, peer := range peers {
		cc := pb.ConfChange{Type: pb.ConfChangeAddNode, NodeID: peer.ID, Context: peer.Context}
		data, err := cc.Marshal()
		if err != nil {
			return fmt.Errorf("encode the bootstrap change for member %x: %w", peer.ID, err)
		}
		ents[i] = pb.Entry{Type: pb.EntryConfChange, Term: 1, Index: uint64(i) + 1, Data: data}
	}
	r.becomeFollower(1, None)
	r.raftLog.append(ents)
	r.raftLog.commitTo(uint64(len(ents)))
	for _, peer := range peers {
		r.applyConfChange(pb.ConfChange{Type: pb.ConfChangeAddNode, NodeID: peer.ID}.AsV2())
	}
	return nil
}

// Tick advances the logical clock by one. The election timer stands while a vote is being written,
// because the request or the response has not left yet.
func (rn *RawNode) Tick() {
	if r := rn.raft; rn.out.MustSync && r.Vote != None && r.lead == None {
		r.voteTicks++
		return
	}
	rn.raft.tick()
}

// TickQuiesced advances the election clock only, and never starts a campaign.
func (rn *RawNode) TickQuiesced() { rn.raft.electionElapsed++ }

// Campaign makes the node start an election now.
func (rn *RawNode) Campaign() error {
	return rn.raft.Step(pb.Message{Type: pb.MsgHup, From: rn.raft.id})
}

// Propose proposes to append data to the log. data is kept and must not change. A nil error means
// accepted, not committed.
func (rn *RawNode) Propose(data []byte) error {
	return rn.proposeEntry(pb.Entry{Data: data})
}

// ProposeConfChange proposes a change of configuration. A change that is not possible now becomes
// an empty entry.
func (rn *RawNode) ProposeConfChange(cc pb.ConfChangeI) error {
	e, err := confChangeEntry(cc)
	if err != nil {
		return err
	}
	return rn.proposeEntry(e)
}

func (rn *RawNode) proposeEntry(e pb.Entry) error {
	rn.proposal[0] = e
	err := rn.raft.Step(pb.Message{Type: pb.MsgProp, From: rn.raft.id, Entries: rn.proposal[:]})
	rn.proposal[0] = pb.Entry{}
	return err
}

// confChangeEntry encodes a change; a version 1 value as etcd 3.3 expects it.
func confChangeEntry(cc pb.ConfChangeI) (e pb.Entry, err error) {
	e.Type, e.Data, err = pb.MarshalConfChange(cc)
	if err != nil {
		return pb.Entry{}, fmt.Errorf("encode the configuration change: %w", err)
	}
	return e, nil
}

// ApplyConfChange puts a committed change in force and returns the new configuration, for the next
// snapshot. If the application refuses a change, it calls ApplyConfChange with NodeID 0.
func (rn *RawNode) ApplyConfChange(cc pb.ConfChangeI) *pb.ConfState {
	cs := rn.raft.applyConfChange(cc.AsV2())
	return &cs
}

// Step handles a message from another node.
func (rn *RawNode) Step(m pb.Message) error {
	if IsLocalMsg(m.Type) {
		return ErrStepLocalMsg
	}
	if IsResponseMsg(m.Type) && rn.raft.prs.Progress[m.From] == nil {
		return ErrStepPeerNotFound
	}
	return rn.raft.Step(m)
}

// HasReady reports whether Ready would return anything.
func (rn *RawNode) HasReady() bool {
	r := rn.raft
	l := r.raftLog
	return len(l.unstable.nextEntries()) > 0 || l.hasNextEnts() || l.unstable.snapshot != nil ||
		len(r.msgs) > 0 || len(r.msgsAfterAppend) > 0 || len(r.readStates) > 0 ||
		r.hardState() != rn.prevHardSt || r.softState() != rn.prevSoftSt
}

// Ready returns what the application has to do. Advance MUST be called before the next Ready.
func (rn *RawNode) Ready() Ready {
	rd := rn.newReady()
	rn.acceptReady(rd)
	return rd
}

// newReady returns the next Ready without handing it out.
func (rn *RawNode) newReady() Ready {
	r := rn.raft
	rd := Ready{
		SoftState:        rn.newSoftState(),
		Entries:          r.raftLog.unstable.nextEntries(),
		CommittedEntries: r.raftLog.nextEnts(),
		Messages:         r.msgs,
		ReadStates:       r.readStates,
	}
	hs := r.hardState()
	if hs != rn.prevHardSt {
		rd.HardState = hs
	}
	if s := r.raftLog.unstable.snapshot; s != nil {
		rd.Snapshot = *s
	}
	rd.MustSync = MustSync(hs, rn.prevHardSt, len(rd.Entries))
	return rd
}

// newSoftState returns nil if it has not changed.
func (rn *RawNode) newSoftState() *SoftState {
	if rn.raft.softState() == rn.prevSoftSt {
		return nil
	}
	ss := rn.raft.softState() // allocates, so only if it has changed
	return &ss
}

// acceptReady records that the application is handling rd.
func (rn *RawNode) acceptReady(rd Ready) {
	if rn.handedOut {
		rn.raft.logger.Panicf("invariant N1: raft %x was asked for a Ready before the previous one was advanced",
			rn.raft.id)
	}
	rn.handedOut = true
	if rd.SoftState != nil {
		rn.prevSoftSt = *rd.SoftState
	}
	if !IsEmptyHardState(rd.HardState) {
		rn.prevHardSt = rd.HardState
	}
	r := rn.raft
	r.raftLog.unstable.acceptInProgress()
	r.raftLog.acceptApplying(rd.CommittedEntries)
	r.msgs, rn.spareMsgs = rn.spareMsgs, rd.Messages
	r.readStates = nil
	r.writing = true
	rn.out = rd
}

// Advance says that the last Ready was handled: its Entries are in Storage, its CommittedEntries
// count as applied. The argument is ignored; it exists for callers of etcd's function.
func (rn *RawNode) Advance(Ready) {
	r := rn.raft
	if !rn.handedOut {
		r.logger.Panicf("invariant N1: raft %x: Advance was called without a Ready", r.id)
	}
	rd := rn.out
	rn.handedOut, rn.out = false, Ready{}
	switch n := len(rd.CommittedEntries); {
	case n > 0:
		r.reduceUncommittedSize(rd.CommittedEntries)
		r.raftLog.appliedTo(rd.CommittedEntries[n-1].Index)
	case !IsEmptySnap(rd.Snapshot):
		r.raftLog.appliedTo(rd.Snapshot.Metadata.Index)
	}
	if n := len(rd.Entries); n > 0 {
		last := rd.Entries[n-1]
		r.raftLog.unstable.stableTo(last.Index, last.Term)
		r.raftLog.checkStored()
	}
	if !IsEmptySnap(rd.Snapshot) {
		r.raftLog.unstable.stableSnapTo(rd.Snapshot.Metadata.Index)
	}
	clear(rn.spareMsgs)
	rn.spareMsgs = rn.spareMsgs[:0]
	r.writing = false
	r.releaseMessages()
	if r.state == StateLeader {
		r.acknowledgeOwnEntries()
	}
	r.leaveJointIfDue()
	r.handleWaitingSnapshot()
	r.check()
}

// ReadIndex requests a ReadState with rctx, which must be unique to this attempt. The request may
// be lost; then the caller tries again with another rctx.
func (rn *RawNode) ReadIndex(rctx []byte) {
	_ = rn.raft.Step(readIndexRequest(rctx)) // never fails: a read that cannot be served is dropped
}

func readIndexRequest(rctx []byte) pb.Message {
	return pb.Message{Type: pb.MsgReadIndex, Entries: []pb.Entry{{Data: rctx}}}
}

// TransferLeader requests that transferee, a voter, becomes the leader. If transferee is the
// leader, a current transfer ends.
func (rn *RawNode) TransferLeader(transferee uint64) {
	_ = rn.raft.Step(pb.Message{Type: pb.MsgTransferLeader, From: transferee})
}

// ReportUnreachable reports that the last message to id was not delivered.
func (rn *RawNode) ReportUnreachable(id uint64) {
	_ = rn.raft.Step(pb.Message{Type: pb.MsgUnreachable, From: id})
}

// ReportSnapshot reports how sending a snapshot to id ended.
func (rn *RawNode) ReportSnapshot(id uint64, status SnapshotStatus) {
	_ = rn.raft.Step(pb.Message{Type: pb.MsgSnapStatus, From: id, Reject: status == SnapshotFailure})
}

// Status returns the state of the node; it allocates.
func (rn *RawNode) Status() Status { return rn.raft.getStatus() }

// BasicStatus returns the state of the node without configuration and progress.
func (rn *RawNode) BasicStatus() BasicStatus { return rn.raft.basicStatus() }
