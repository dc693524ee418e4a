package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/lang"
	"insideetcd/ch06-storage/demostore"
	"insideetcd/ch06-storage/lease"
)

const (
	leaseID         = 7
	electionTimeout = time.Second
)

// cluster has two of the three members of the scene "lessor", and takes the place of Raft: it knows
// which member has a quorum, and applies each entry to both.
type cluster struct {
	story          lang.Story
	clock          clock
	s1, s2, leader *member
}

type member struct {
	*demostore.Storage
	cluster *cluster
}

// ConfirmLeadership implements lease.Leadership.
func (m *member) ConfirmLeadership(context.Context) error {
	if m != m.cluster.leader {
		return errors.New("no quorum")
	}
	return nil
}

func newCluster(story lang.Story) *cluster {
	c := &cluster{story: story}
	c.s1, c.s2 = c.newMember(), c.newMember()
	c.elect(c.s1)
	return c
}

func (c *cluster) newMember() *member {
	m := &member{demostore.Open(demostore.Config{Manual: true, Now: c.clock.now}), c}
	m.Lessor.SetLeadership(m)
	return m
}

func (c *cluster) remove() {
	c.s1.Remove()
	c.s2.Remove()
}

// at sets the clock.
func (c *cluster) at(now clock) *cluster {
	c.clock = now
	return c
}

// elect does not demote the old leader, which learns of the election only later.
func (c *cluster) elect(m *member) {
	c.leader = m
	m.Lessor.Promote(electionTimeout)
}

// grant applies two entries: the lease, and a key that is attached to it.
func (c *cluster) grant(ttlSeconds int64) error {
	for _, m := range []*member{c.s1, c.s2} {
		if _, err := m.Lessor.Grant(leaseID, ttlSeconds); err != nil {
			return err
		}
		m.Apply("lock", "A", leaseID)
	}
	c.show(fmt.Sprintf("log: grant TTL %d, put lock", ttlSeconds))
	return nil
}

// checkpoint is a lease.Checkpointer.
func (c *cluster) checkpoint(_ context.Context, r *pb.LeaseCheckpointRequest) error {
	for _, cp := range r.Checkpoints {
		id, left := lease.ID(cp.ID), cp.Remaining_TTL
		if err := errors.Join(c.s1.Lessor.Checkpoint(id, left), c.s2.Lessor.Checkpoint(id, left)); err != nil {
			return err
		}
		c.show(fmt.Sprintf("log: checkpoint, %ds left", left))
	}
	return nil
}

func (c *cluster) show(step string) {
	c.story.Show("%-6s  %-30s  S1 %-6s  S2 %s", fmt.Sprintf("%.1fs", c.clock), step, c.expiry(c.s1), c.expiry(c.s2))
}

func (c *cluster) expiry(m *member) string {
	switch l := m.Lessor.Lookup(leaseID); {
	case l == nil:
		return "gone"
	case l.Remaining == lease.Forever:
		return "never"
	default:
		return fmt.Sprintf("%.1fs", float64(c.clock)+l.Remaining.Seconds())
	}
}
