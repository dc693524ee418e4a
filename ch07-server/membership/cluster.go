package membership

import (
	"cmp"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch01-intro/version"
	"insideetcd/ch06-storage/backend"
	"insideetcd/ch06-storage/v2store"
)

// RaftCluster is the membership of one cluster, as this member has applied it (book §7.2). All
// methods are safe for concurrent use; when the apply loop runs, only it may change the cluster.
//
// Invariants, whenever mu is free
//  1. No ID is both in members and in removed.
//  2. No peer URL belongs to two members.
//  3. If store and backend are set, memory, the v2 tree and the buckets have the same members with
//     the same RaftAttributes, the same removed IDs and the same version. Attributes are in the
//     tree after their publication; before it, memory and buckets can have the name from the
//     initial configuration.
type RaftCluster struct {
	lg    *slog.Logger
	token string

	mu      sync.RWMutex
	localID ids.ID
	cid     ids.ID
	store   v2store.Store
	be      backend.Backend  // nil: buckets are not written
	version *version.Version // nil until the leader has decided one
	members map[ids.ID]*Member
	removed map[ids.ID]bool // never shrinks: an ID is never used again
}

// NewCluster returns a cluster without members. A nil lg means slog.Default().
func NewCluster(lg *slog.Logger, token string) *RaftCluster {
	if lg == nil {
		lg = slog.Default()
	}
	return &RaftCluster{
		lg:      lg,
		token:   token,
		members: make(map[ids.ID]*Member),
		removed: make(map[ids.ID]bool),
	}
}

// NewClusterFromURLsMap returns the cluster of --initial-cluster: member name → its
// peer URLs. Members that are given the same map and token compute the same IDs.
func NewClusterFromURLsMap(lg *slog.Logger, token string, peerURLs map[string][]string) (*RaftCluster, error) {
	c := NewCluster(lg, token)
	for _, name := range slices.Sorted(maps.Keys(peerURLs)) {
		m := NewMember(name, peerURLs[name], token, nil)
		if other := c.members[m.ID]; other != nil {
			return nil, fmt.Errorf("membership: members %q and %q have the same peer URLs %v: give each member its own",
				other.Name, name, m.PeerURLs)
		}
		if m.ID == 0 {
			return nil, fmt.Errorf("membership: member %q has the reserved ID 0: change its peer URLs or the cluster token", name)
		}
		c.members[m.ID] = m
	}
	c.cid = genID(slices.Collect(maps.Keys(c.members)))
	return c, nil
}

// ID returns the cluster's ID.
func (c *RaftCluster) ID() ids.ID {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.cid
}

// SetID sets the IDs of the cluster and of the member that this process is.
func (c *RaftCluster) SetID(localID, cid ids.ID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.localID, c.cid = localID, cid
}

// SetStore sets the v2 tree of the cluster.
func (c *RaftCluster) SetStore(st v2store.Store) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.store = st
}

// SetBackend sets the backend of the cluster and creates the buckets in it.
func (c *RaftCluster) SetBackend(be backend.Backend) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.be = be
	buckets{be}.create()
}

// Members returns copies of all members, by ascending ID.
func (c *RaftCluster) Members() []*Member {
	return c.collect(func(*Member) bool { return true })
}

// VotingMembers returns copies of the members that are not learners.
func (c *RaftCluster) VotingMembers() []*Member {
	return c.collect(func(m *Member) bool { return !m.IsLearner })
}

// IsSoleVoter reports whether id is the only member with a vote.
func (c *RaftCluster) IsSoleVoter(id ids.ID) bool {
	c.mu.RLock()
	defer c.mu.RUnlock()
	for _, m := range c.members {
		if m.ID != id && !m.IsLearner {
			return false
		}
	}
	return c.members[id] != nil && !c.members[id].IsLearner
}

func (c *RaftCluster) collect(keep func(*Member) bool) []*Member {
	c.mu.RLock()
	defer c.mu.RUnlock()
	var out []*Member
	for _, m := range c.members {
		if keep(m) {
			out = append(out, m.Clone())
		}
	}
	slices.SortFunc(out, func(a, b *Member) int { return cmp.Compare(a.ID, b.ID) })
	return out
}

// Member returns a copy of the member with this ID, or nil.
func (c *RaftCluster) Member(id ids.ID) *Member {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.members[id].Clone()
}

// MemberByName returns a copy of the member with this name, nil if there is none; of several, the
// one with the lowest ID. Names need not be unique.
func (c *RaftCluster) MemberByName(name string) *Member {
	for _, m := range c.Members() {
		if m.Name == name {
			return m
		}
	}
	return nil
}

// IsLocalMemberLearner reports whether the local member is a learner.
func (c *RaftCluster) IsLocalMemberLearner() bool {
	c.mu.RLock()
	defer c.mu.RUnlock()
	m := c.members[c.localID]
	return m != nil && m.IsLearner
}

// IsIDRemoved reports whether the member with this ID was removed; the ID
// cannot be used again.
func (c *RaftCluster) IsIDRemoved(id ids.ID) bool {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.removed[id]
}

// Version returns the cluster version, nil while it is not decided.
func (c *RaftCluster) Version() *version.Version {
	c.mu.RLock()
	defer c.mu.RUnlock()
	if c.version == nil {
		return nil
	}
	v := *c.version
	return &v
}

// stores are the places, besides memory, to which changes are written.
type stores struct {
	tree    v2Tree
	buckets buckets
}

// stores returns the places to which changes are written. Without a tree
// changes can neither be validated nor made.
func (c *RaftCluster) stores() stores {
	c.mu.RLock()
	defer c.mu.RUnlock()
	if c.store == nil {
		panic("membership: SetStore must be called before the first change or recovery")
	}
	return stores{v2Tree{c.store}, buckets{c.be}}
}
