package raftexample

import (
	"errors"
	"fmt"
	"maps"

	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

// Errors of changes of members.
var (
	ErrIDRemoved  = errors.New("raftexample: a member with this ID was removed; use an ID that was never used")
	ErrNotMember  = errors.New("raftexample: no member has this ID")
	ErrLastMember = errors.New("raftexample: the last voting member cannot be removed")
)

// applyConfChange puts a committed change in force in raft, in the store and in the Transport. A
// change that the store refuses is still applied in raft, without a member; otherwise raft would
// refuse all later changes.
func (n *raftNode) applyConfChange(e pb.Entry) (request uint64, err error) {
	var cc pb.ConfChange
	err = cc.Unmarshal(e.Data)
	if err == nil {
		err = n.kvstore.checkConfChange(cc)
	}
	if err != nil {
		n.lg.Warn("rejected a membership change", "index", e.Index, "error", err)
		cc.NodeID = raft.None
	}
	n.confState = *n.node.ApplyConfChange(cc)
	n.confIndex = e.Index
	if err == nil {
		n.kvstore.applyConfChange(cc)
		n.transport.SetPeers(n.addresses())
	}
	return cc.ID, err
}

// checkConfChange is called before a change is proposed, for an early error, and again when it is
// applied, where all members get the same result.
func (s *kvstore) checkConfChange(cc pb.ConfChange) error {
	_, member := s.members[cc.NodeID]
	switch {
	case cc.NodeID == raft.None:
		return fmt.Errorf("%w: 0", ErrNotMember)
	case s.removed[cc.NodeID]:
		return fmt.Errorf("%w: %x", ErrIDRemoved, cc.NodeID)
	case cc.Type == pb.ConfChangeRemoveNode && !member:
		return fmt.Errorf("%w: %x", ErrNotMember, cc.NodeID)
	}
	return nil
}

func (s *kvstore) applyConfChange(cc pb.ConfChange) {
	if cc.Type == pb.ConfChangeRemoveNode {
		delete(s.members, cc.NodeID)
		s.removed[cc.NodeID] = true
		return
	}
	s.members[cc.NodeID] = string(cc.Context)
}

// addresses returns the addresses of the other members: those of the command line, replaced by
// those in the log. A new member needs the former, because it has to answer its leader before it
// has applied any entry.
func (n *raftNode) addresses() map[uint64]string {
	all := maps.Clone(n.initial)
	if all == nil {
		all = map[uint64]string{}
	}
	maps.Copy(all, n.kvstore.members)
	for id := range n.kvstore.removed {
		delete(all, id)
	}
	delete(all, n.id)
	return all
}

// proposeConfChange proposes a change of members, and calls answer when it is in force.
//
// While an earlier change is not applied, the leader replaces this one by an empty entry. Then
// there is no response, and the client gets ErrTimeout.
func (n *raftNode) proposeConfChange(cc pb.ConfChange, answer func(Result, error)) {
	if err := n.kvstore.checkConfChange(cc); err != nil {
		answer(Result{}, err)
		return
	}
	voters := n.confState.Voters
	if cc.Type == pb.ConfChangeRemoveNode && len(voters) == 1 && voters[0] == cc.NodeID {
		answer(Result{}, ErrLastMember)
		return
	}
	cc.ID = n.addProposal(answer)
	n.finishProposal(cc.ID, n.node.ProposeConfChange(cc))
}
