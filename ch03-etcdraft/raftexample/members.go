package raftexample

import (
	"errors"
	"fmt"
	"maps"

	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

// Errors returned for membership changes.
var (
	ErrIDRemoved  = errors.New("raftexample: a member with this ID was removed; use an ID that was never used")
	ErrNotMember  = errors.New("raftexample: no member has this ID")
	ErrLastMember = errors.New("raftexample: the last voting member cannot be removed")
)

// applyConfChange applies a committed membership change to raft, the store and the Transport, and returns
// the ID of the request that proposed it. If the store rejects the change, the change is still passed to
// raft, but with NodeID set to 0, which makes it a no-op.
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

// checkConfChange returns an error if cc is not valid for the current membership. A member runs this check
// before proposing a change, to fail early, and again when applying the change. Only the second check is
// authoritative, because that is when all members have the same state and so reach the same verdict.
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

// addresses returns the addresses of the other members. It starts with the addresses in Config.Peers, and
// overrides them with any that were recorded in the log. A new member depends on Config.Peers, because it
// has to respond to its leader before it has applied any entries.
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

// proposeConfChange proposes a membership change, and calls answer once the change has taken effect or has
// failed.
//
// If an earlier change is still pending, the leader replaces cc with an empty entry. That entry has no
// request ID, so the caller gets ErrTimeout.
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
