//go:build ignore

// This is an alternative solution to lab 7A, which `go run ./labs verify` uses to prove that the tests
// accept more than one correct answer.
package membership

import (
	"fmt"
	"slices"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch03-etcdraft/raftpb"
)

func (c *RaftCluster) UpdateConfChange(id ids.ID, peerURLs []string) raftpb.ConfChange {
	old := c.Member(id)
	m := &Member{ID: id}
	m.PeerURLs = slices.Clone(peerURLs)
	m.IsLearner = old != nil && old.IsLearner
	slices.Sort(m.PeerURLs)
	cc := AddConfChange(m)
	cc.Type = raftpb.ConfChangeUpdateNode
	return cc
}

// validate returns an error if cc cannot be applied to the given members. This version expresses all of
// the checks as a single switch statement.
func validate(cc raftpb.ConfChange, members map[ids.ID]*Member, removed map[ids.ID]bool) error {
	ctx, err := decodeContext(cc)
	adds := cc.Type == raftpb.ConfChangeAddNode || cc.Type == raftpb.ConfChangeAddLearnerNode
	switch {
	case removed[ids.ID(cc.NodeID)]:
		return ErrIDRemoved
	case err != nil:
		return err
	case adds && ctx.IsPromote:
		return validatePromotion(members[ctx.ID])
	case adds:
		return validateAddition(&ctx.Member, members)
	case cc.Type != raftpb.ConfChangeRemoveNode && cc.Type != raftpb.ConfChangeUpdateNode:
		return fmt.Errorf("unknown type %d", cc.Type)
	case members[ctx.ID] == nil:
		return ErrIDNotFound
	}
	return validatePeerURLs(&ctx.Member, members) // a removal has no URLs
}

func validateAddition(m *Member, members map[ids.ID]*Member) error {
	if _, exists := members[m.ID]; exists {
		return ErrIDExists
	}
	if err := validatePeerURLs(m, members); err != nil || !m.IsLearner {
		return err
	}
	free := maxLearners
	for _, other := range members {
		if other.IsLearner {
			free--
		}
	}
	if free < 1 {
		return ErrTooManyLearners
	}
	return nil
}

func validatePeerURLs(m *Member, members map[ids.ID]*Member) error {
	var taken []string
	for id, other := range members {
		if id != m.ID {
			taken = append(taken, other.PeerURLs...)
		}
	}
	if slices.ContainsFunc(m.PeerURLs, func(url string) bool { return slices.Contains(taken, url) }) {
		return ErrPeerURLexists
	}
	return nil
}

func (c *RaftCluster) Apply(cc raftpb.ConfChange) error {
	ctx, err := decodeContext(cc)
	switch {
	case err != nil:
	case cc.Type == raftpb.ConfChangeRemoveNode:
		c.RemoveMember(ctx.ID)
	case cc.Type == raftpb.ConfChangeUpdateNode:
		c.UpdateRaftAttributes(ctx.ID, ctx.RaftAttributes)
	case ctx.IsPromote:
		c.PromoteMember(ctx.ID)
	default:
		c.AddMember(&ctx.Member)
	}
	return err
}
