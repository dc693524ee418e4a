package raftengine

import (
	"math/rand/v2"
	"slices"

	"insideetcd/ch02-raft/sim"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

// Node extends sim.Node for an application that manages the membership itself, as the etcd server does. Such
// an application uses entries of type EntryConfChange, which the engine does not apply. The application must
// call ApplyConfChange when it reaches such an entry, before it applies the next entry.
type Node interface {
	sim.Node
	ProposeConfChange(cc pb.ConfChange) error
	ApplyConfChange(cc pb.ConfChange) pb.ConfState
	// Matches returns each member's Progress.Match, or nil if this node is not the leader.
	Matches() map[uint64]uint64
}

var _ Node = (*node)(nil)

func (n *node) ProposeConfChange(cc pb.ConfChange) error { return n.rn.ProposeConfChange(cc) }

func (n *node) ApplyConfChange(cc pb.ConfChange) pb.ConfState {
	n.store.setMembers(*n.rn.ApplyConfChange(cc))
	return n.store.conf
}

func (n *node) Matches() map[uint64]uint64 {
	if !n.leads() {
		return nil
	}
	matches := map[uint64]uint64{}
	for id, pr := range n.rn.Status().Progress {
		matches[id] = pr.Match
	}
	return matches
}

// Change proposes a random membership change, using draw as the seed. The change may affect one member or
// several, and may be simple or joint. Many of these changes are invalid on purpose, to test that raft rejects
// them.
func (n *node) Change(draw uint64) error {
	rnd := rand.New(rand.NewPCG(draw, 0))
	return n.rn.ProposeConfChange(drawChange(rnd, n.servers, n.store.conf))
}

// changeTypes lists the types of change that drawChange picks from. ConfChangeAddNode appears twice, so that it
// is twice as likely as each of the other types.
var changeTypes = []pb.ConfChangeType{
	pb.ConfChangeAddNode, pb.ConfChangeAddNode, pb.ConfChangeAddLearnerNode, pb.ConfChangeRemoveNode,
}

// drawChange returns a random change to conf that involves the given servers.
func drawChange(rnd *rand.Rand, servers []uint64, conf pb.ConfState) pb.ConfChangeV2 {
	joint := len(conf.VotersOutgoing) > 0
	if joint && rnd.IntN(4) > 0 {
		return pb.ConfChangeV2{} // leaves the joint configuration
	}

	cc := pb.ConfChangeV2{Transition: pb.ConfChangeTransition(rnd.IntN(3))}
	voters := slices.Clone(conf.Voters)
	for range 1 + rnd.IntN(1+rnd.IntN(3)) {
		kind := changeTypes[rnd.IntN(len(changeTypes))]
		id := servers[rnd.IntN(len(servers))]
		if kind != pb.ConfChangeAddNode {
			voters = slices.DeleteFunc(voters, func(v uint64) bool { return v == id })
		}
		if len(voters) < 2 {
			// Keep at least two voters, because a lone voter counts its vote before saving it.
			break
		}
		cc.Changes = append(cc.Changes, pb.ConfChangeSingle{Type: kind, NodeID: id})
	}
	if len(cc.Changes) == 0 {
		cc.Changes = []pb.ConfChangeSingle{{Type: pb.ConfChangeUpdateNode, NodeID: servers[0]}}
	}
	return cc
}

// members returns all members of a configuration, sorted.
func members(conf pb.ConfState) []uint64 {
	all := slices.Concat(conf.Voters, conf.VotersOutgoing, conf.Learners)
	slices.Sort(all)
	return slices.Compact(all)
}
