package raft

import (
	"errors"
	"fmt"

	pb "insideetcd/ch03-etcdraft/raftpb"
)

// Errors returned by Node and RawNode.
var (
	// ErrStopped is returned by a Node's methods after Stop.
	ErrStopped = errors.New("raft: stopped")

	// ErrProposalDropped means that a proposal was not appended to the log and never will be, so it
	// is safe to retry. This happens, for example, when there is no leader, during a leadership
	// transfer, or when the leader holds too much uncommitted data.
	ErrProposalDropped = errors.New("raft proposal dropped")

	// ErrStepLocalMsg is returned by RawNode.Step for a type of message that is internal to a node.
	ErrStepLocalMsg = errors.New("raft: this type of message must not come from a peer")

	// ErrStepPeerNotFound is returned by RawNode.Step for a response from a node that is not a member.
	ErrStepPeerNotFound = errors.New("raft: the sender of the response is not a member")
)

// A Peer is one of the initial members of a new cluster.
type Peer struct {
	ID      uint64
	Context []byte // application data for the ConfChange that adds this member
}

// SnapshotStatus is the outcome of sending a snapshot.
type SnapshotStatus int

// The values that can be passed to ReportSnapshot.
const (
	SnapshotFinish  SnapshotStatus = 1
	SnapshotFailure SnapshotStatus = 2
)

// A RawNode is a member of a cluster that runs entirely on the caller's goroutine. It is not safe for
// concurrent use. If several goroutines need access, use a [Node] instead.
//
// Invariants:
//
//	N1. Each Ready is followed by its Advance before the next Ready is handed out.
//	N2. A Ready contains only what has changed since the previous one.
type RawNode struct {
	raft       *raft
	prevSoftSt SoftState
	prevHardSt pb.HardState
	handedOut  bool  // whether a Ready is waiting for its Advance (N1)
	out        Ready // the Ready that is waiting, if any
}

// NewRawNode returns a node whose state is loaded from config.Storage. If the storage is empty, the
// node belongs to no cluster until Bootstrap is called or a leader sends it the log.
//
// NewRawNode panics if config is invalid. The error is always nil, and exists only for compatibility
// with etcd.
func NewRawNode(config *Config) (*RawNode, error) {
	c := *config // a copy, because defaults are filled in
	r := newRaft(&c)
	return &RawNode{raft: r, prevSoftSt: r.softState(), prevHardSt: r.hardState()}, nil
}

// Bootstrap initializes the log of a new cluster. It appends one configuration change per peer and
// commits these entries in term 1, without an election. Every initial member must be given the same
// peers, so that all logs start with the same entries. Bootstrap fails if the node already has a log.
//
// The configuration takes effect immediately. The changes also appear in the first Ready, and applying
// them a second time is harmless.
func (rn *RawNode) Bootstrap(peers []Peer) error {
	if len(peers) == 0 {
		return errors.New("a new cluster needs at least one member")
	}
	r := rn.raft
	if r.raftLog.lastIndex() != 0 {
		return errors.New("the Storage already has a log, so this is not a new cluster")
	}

	var ents []pb.Entry
	for i, peer := range peers {
		cc := pb.ConfChange{Type: pb.ConfChangeAddNode, NodeID: peer.ID, Context: peer.Context}
		data, err := cc.Marshal()
		if err != nil {
			return fmt.Errorf("encode the bootstrap change for member %x: %w", peer.ID, err)
		}
		ents = append(ents, pb.Entry{Type: pb.EntryConfChange, Term: 1, Index: uint64(i) + 1, Data: data})
	}

	r.becomeFollower(1, None)
	r.raftLog.append(ents)
	r.raftLog.commitTo(uint64(len(ents)))
	for _, peer := range peers {
		r.applyConfChange(pb.ConfChange{Type: pb.ConfChangeAddNode, NodeID: peer.ID}.AsV2())
	}
	return nil
}

// Tick advances the logical clock by one tick. The election timer is paused while a vote is being
// written to disk, because the vote request or response cannot be sent until that write finishes.
func (rn *RawNode) Tick() {
	if r := rn.raft; rn.out.MustSync && r.Vote != None && r.lead == None {
		r.voteTicks++
		return
	}
	rn.raft.tick()
}

// TickQuiesced advances only the election timer, and never starts an election.
func (rn *RawNode) TickQuiesced() { rn.raft.electionElapsed++ }

// Campaign makes the node start an election now.
func (rn *RawNode) Campaign() error {
	return rn.raft.Step(pb.Message{Type: pb.MsgHup, From: rn.raft.id})
}

// Propose proposes that data be appended to the log. The caller must not modify data afterward. A nil
// error means only that the proposal was accepted; it may still never be committed.
func (rn *RawNode) Propose(data []byte) error {
	return rn.proposeEntry(pb.Entry{Data: data})
}

// ProposeConfChange proposes a configuration change. If the change is invalid, or an earlier one has
// not been applied yet, the leader appends an empty entry in its place.
func (rn *RawNode) ProposeConfChange(cc pb.ConfChangeI) error {
	e, err := confChangeEntry(cc)
	if err != nil {
		return err
	}
	return rn.proposeEntry(e)
}

func (rn *RawNode) proposeEntry(e pb.Entry) error {
	return rn.raft.Step(pb.Message{Type: pb.MsgProp, From: rn.raft.id, Entries: []pb.Entry{e}})
}

// confChangeEntry encodes cc as a log entry. A ConfChange is not converted to a ConfChangeV2, so that
// etcd 3.3 can still read the entry.
func confChangeEntry(cc pb.ConfChangeI) (e pb.Entry, err error) {
	e.Type, e.Data, err = pb.MarshalConfChange(cc)
	if err != nil {
		return pb.Entry{}, fmt.Errorf("encode the configuration change: %w", err)
	}
	return e, nil
}

// ApplyConfChange makes a committed configuration change take effect. It returns the new membership,
// which the application should record in its next snapshot. To reject a committed change, the
// application sets the change's NodeID to 0 before calling ApplyConfChange.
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

// Ready returns the work that the application has to do next. The application must call Advance
// before it calls Ready again.
func (rn *RawNode) Ready() Ready {
	rd := rn.newReady()
	rn.acceptReady(rd)
	return rd
}

// newReady builds the next Ready without changing any state. If the Ready is then delivered to the
// application, the caller must pass it to acceptReady.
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

// newSoftState returns the current SoftState, or nil if the application has already seen it.
func (rn *RawNode) newSoftState() *SoftState {
	if rn.raft.softState() == rn.prevSoftSt {
		return nil
	}
	ss := rn.raft.softState() // declared after the check because it escapes to the heap
	return &ss
}

// acceptReady records that the application has received rd, so that its contents are not handed out
// again.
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
	r.msgs = nil
	r.readStates = nil
	r.writing = true
	rn.out = rd
}

// Advance tells the node that the application has finished with the last Ready. That Ready's Entries
// must already be in Storage, and its CommittedEntries count as applied from now on. The argument is
// ignored, and exists only for compatibility with etcd.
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

	r.writing = false
	r.releaseMessages()

	if r.state == StateLeader {
		r.acknowledgeOwnEntries()
	}
	r.leaveJointIfDue()
	r.handleWaitingSnapshot()
	r.check()
}

// ReadIndex starts a linearizable read. The result appears in a later Ready, as a ReadState whose
// RequestCtx is rctx. The request may be lost, in which case the caller should retry with a new rctx.
func (rn *RawNode) ReadIndex(rctx []byte) {
	_ = rn.raft.Step(readIndexRequest(rctx)) // never fails: a read that cannot be served is dropped
}

func readIndexRequest(rctx []byte) pb.Message {
	return pb.Message{Type: pb.MsgReadIndex, Entries: []pb.Entry{{Data: rctx}}}
}

// TransferLeader asks the leader to transfer leadership to transferee, which must be a voter. If
// transferee is the leader itself, any transfer in progress is canceled.
func (rn *RawNode) TransferLeader(transferee uint64) {
	_ = rn.raft.Step(pb.Message{Type: pb.MsgTransferLeader, From: transferee})
}

// ReportUnreachable tells the node that the last message to member id was not delivered.
func (rn *RawNode) ReportUnreachable(id uint64) {
	_ = rn.raft.Step(pb.Message{Type: pb.MsgUnreachable, From: id})
}

// ReportSnapshot tells the node whether a snapshot was successfully sent to member id.
func (rn *RawNode) ReportSnapshot(id uint64, status SnapshotStatus) {
	_ = rn.raft.Step(pb.Message{Type: pb.MsgSnapStatus, From: id, Reject: status == SnapshotFailure})
}

// Status returns a copy of the node's current state.
func (rn *RawNode) Status() Status { return rn.raft.getStatus() }

// BasicStatus is like Status, but omits the configuration and progress, and so does not allocate.
func (rn *RawNode) BasicStatus() BasicStatus { return rn.raft.basicStatus() }
