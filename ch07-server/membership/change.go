package membership

import (
	"fmt"
	"slices"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch01-intro/version"
)

// Recover reloads the membership from the v2 tree, after the tree has been restored from a
// snapshot. If there is a cluster version and onSet is not nil, Recover calls onSet with the version.
// It returns ErrClusterVersionTooHigh if this server is too old for that version.
func (c *RaftCluster) Recover(onSet func(version.Version)) error {
	tree := c.stores().tree
	members, removed, err := tree.membersFromStore()
	if err != nil {
		return err
	}
	v, err := tree.version()
	if err != nil {
		return err
	}

	c.mu.Lock()
	old := c.version
	c.members, c.removed, c.version = members, removed, v
	c.mu.Unlock()

	for _, m := range c.Members() {
		c.lg.Info("recovered member", "member", m.ID, "name", m.Name, "peerURLs", m.PeerURLs, "learner", m.IsLearner)
	}
	if v == nil {
		return nil
	}

	reportVersion(old, v)
	c.lg.Info("recovered cluster version", "version", v)
	return reportClusterVersion(*v, onSet)
}

// AddMember adds a copy of m to the cluster. The change must have been validated.
func (c *RaftCluster) AddMember(m *Member) {
	to := c.stores()
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.removed[m.ID] {
		panic(fmt.Sprintf("membership: invariant 1: member %s was removed and is added again", m.ID))
	}

	m = m.Clone()
	to.tree.mustSaveMemberToStore(m)
	to.buckets.mustSaveMemberToBackend(m)
	c.members[m.ID] = m
	c.lg.Info("added member", "cluster", c.cid, "member", m.ID, "peerURLs", m.PeerURLs, "learner", m.IsLearner)
}

// RemoveMember removes a member permanently. The change must have been validated.
func (c *RaftCluster) RemoveMember(id ids.ID) {
	to := c.stores()
	c.mu.Lock()
	defer c.mu.Unlock()
	to.tree.removeMember(id)
	to.buckets.removeMember(id)
	delete(c.members, id)
	c.removed[id] = true
	c.lg.Info("removed member", "cluster", c.cid, "member", id)
}

// PromoteMember turns a learner into a voter. The change must have been validated.
func (c *RaftCluster) PromoteMember(id ids.ID) {
	c.changeRaftAttributes(id, "promoted learner", func(a *RaftAttributes) { a.IsLearner = false })
}

// UpdateRaftAttributes replaces the RaftAttributes of a member, including the learner flag.
func (c *RaftCluster) UpdateRaftAttributes(id ids.ID, attributes RaftAttributes) {
	c.changeRaftAttributes(id, "updated member", func(a *RaftAttributes) {
		a.PeerURLs = slices.Clone(attributes.PeerURLs)
		a.IsLearner = attributes.IsLearner
	})
}

func (c *RaftCluster) changeRaftAttributes(id ids.ID, what string, change func(*RaftAttributes)) {
	to := c.stores()
	c.mu.Lock()
	defer c.mu.Unlock()
	m := c.members[id]
	if m == nil {
		panic(fmt.Sprintf("membership: a validated change is for member %s, which is not in the cluster", id))
	}

	change(&m.RaftAttributes)
	to.tree.updateRaftAttributes(m)
	to.buckets.mustSaveMemberToBackend(m)
	c.lg.Info(what, "cluster", c.cid, "member", id, "peerURLs", m.PeerURLs, "learner", m.IsLearner)
}

// UpdateAttributes stores the attributes that a member has published. It does nothing if the member
// has been removed, and returns ErrIDNotFound if the member never existed.
func (c *RaftCluster) UpdateAttributes(id ids.ID, published Attributes) error {
	to := c.stores()
	c.mu.Lock()
	defer c.mu.Unlock()
	m := c.members[id]
	switch {
	case c.removed[id]:
		c.lg.Warn("ignored the attributes of a removed member", "cluster", c.cid, "member", id)
		return nil
	case m == nil:
		return fmt.Errorf("membership: attributes of member %s: %w", id, ErrIDNotFound)
	}

	m.Attributes = Attributes{Name: published.Name, ClientURLs: slices.Clone(published.ClientURLs)}
	to.tree.setAttributes(m)
	to.buckets.mustSaveMemberToBackend(m)
	c.lg.Info("published member", "cluster", c.cid, "member", id, "name", m.Name, "clientURLs", m.ClientURLs)
	return nil
}

// SetVersion stores v as the cluster version and, if onSet is not nil, calls onSet(v). It then
// returns ErrClusterVersionTooHigh if this server is too old for v.
func (c *RaftCluster) SetVersion(v version.Version, onSet func(version.Version)) error {
	to := c.stores()
	c.mu.Lock()
	old := c.version
	c.version = &v
	to.tree.setVersion(v)
	to.buckets.saveVersion(v)
	c.mu.Unlock()

	reportVersion(old, &v)
	if old == nil {
		c.lg.Info("set the cluster version", "version", v)
	} else {
		c.lg.Info("updated the cluster version", "from", old, "to", v)
	}
	return reportClusterVersion(v, onSet)
}

// reportClusterVersion calls onSet with v, and returns an error if this server does not support v.
func reportClusterVersion(v version.Version, onSet func(version.Version)) error {
	if onSet != nil {
		onSet(v)
	}
	return CheckVersion(v)
}

// CheckVersion returns ErrClusterVersionTooHigh if this server is too old for cluster version v.
func CheckVersion(v version.Version) error {
	own := version.MustParse(version.Compatible)
	if own.Major < v.Major || (own.Major == v.Major && own.Minor < v.Minor) {
		return fmt.Errorf("%w: the cluster is at version %s, but this server implements %s; start a server of version %s or newer",
			ErrClusterVersionTooHigh, v, own, v.MajorMinor())
	}
	return nil
}

var clusterVersion = promauto.NewGaugeVec(prometheus.GaugeOpts{
	Namespace: "etcd",
	Subsystem: "cluster",
	Name:      "version",
	Help:      "1 for the current cluster version (major.minor), and 0 for any earlier one.",
}, []string{"cluster_version"})

// reportVersion updates the metric after the cluster version has changed. The old version may be nil.
func reportVersion(old, now *version.Version) {
	if old != nil {
		clusterVersion.WithLabelValues(old.MajorMinor()).Set(0)
	}
	clusterVersion.WithLabelValues(now.MajorMinor()).Set(1)
}
