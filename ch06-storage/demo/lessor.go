package demo

import (
	"context"
	"errors"
	"fmt"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch06-storage/lease"
)

var (
	lessorChange = lang.Text{
		EN: "S1 leads and is cut off after second 6. On the right: when the lease expires on each member.",
		ZH: "S1是Leader，第6秒之後被隔離。右邊是租約在各成員上的到期時間。",
	}
	lessorLong = lang.Text{
		EN: "A lease of ten minutes is never renewed. After five minutes the leader changes:",
		ZH: "十分鐘的租約一直沒有續約。五分鐘後更換Leader：",
	}
	lessorCheckpoints = lang.Text{
		EN: "The same again, with checkpoints enabled:",
		ZH: "同樣的過程，但是啟用checkpoint：",
	}
)

// playLessor shows what happens to a lease when the leader changes. It does so both with and without
// checkpoints, which record the lease's remaining time in the Raft log.
func playLessor(story lang.Story) error {
	story.Drawing("leases", leaseWords)
	story.Title(lessorChange)
	if err := showChangeOfLeader(story); err != nil {
		return err
	}

	story.Title(lessorLong)
	if err := showLongLease(story, false); err != nil {
		return err
	}

	story.Title(lessorCheckpoints)
	return showLongLease(story, true)
}

func showChangeOfLeader(story lang.Story) error {
	c := newCluster(story)
	defer c.remove()
	if err := c.grant(10); err != nil {
		return err
	}

	c.at(6).renewAtS1()
	c.at(6.5).elect(c.s2)
	c.show("promote", "S2 is promoted")
	c.at(6.9).renewAtS1()

	c.story = story.Detail() // until the lease expires
	c.at(8).renewAtS1()
	c.at(9).s1.lessor.Demote()
	c.show("demote", "S1 is back, and demoted")

	if err := c.at(17).expireAtS2(); err != nil {
		return err
	}

	c.story = story
	return c.at(17.5).expireAtS2()
}

func showLongLease(story lang.Story, checkpoints bool) error {
	c := newCluster(story)
	defer c.remove()
	c.frame.Run = "long"
	if checkpoints {
		c.frame.Run = "checkpoints"
		c.s1.lessor.SetCheckpointer(c.checkpoint)
		c.s2.lessor.SetCheckpointer(c.checkpoint)
	}

	if err := c.grant(600); err != nil {
		return err
	}
	if due := c.at(300).s1.lessor.DueCheckpoints(); due != nil {
		if err := c.checkpoint(context.Background(), due); err != nil {
			return err
		}
	}

	c.s1.lessor.Demote()
	c.elect(c.s2)
	c.show("promote", "S2 is promoted")
	return nil
}

func (c *cluster) renewAtS1() {
	ttl, err := c.s1.lessor.Renew(context.Background(), leaseID)
	if err != nil {
		c.frame.Refused = true
		c.show("renew", fmt.Sprint("renew at S1: ", err))
		return
	}
	c.frame.Promised = c.after(float64(ttl))
	c.show("renew", fmt.Sprint("renew at S1: ok, TTL ", ttl))
}

// expireAtS2 looks for expired leases on S2 and revokes them, as the leader's server would.
func (c *cluster) expireAtS2() error {
	offered := c.s2.lessor.Expired()
	step := "look"
	if len(offered) > 0 {
		step = "expire"
	}
	c.show(step, fmt.Sprintf("S2 finds %d expired, lock=%q", len(offered), c.s2.value("lock", 0)))

	for _, l := range offered {
		if expired, err := c.s2.lessor.ConfirmExpired(context.Background(), l.ID); !expired {
			return err
		}
		must(c.s1.lessor.Revoke(l.ID))
		must(c.s2.lessor.Revoke(l.ID))
		c.show("revoke", fmt.Sprintf("log: revoke, lock=%q", c.s2.value("lock", 0)))
	}
	return nil
}

const (
	leaseID         = 7
	electionTimeout = time.Second
)

// A cluster models two of the three members in the lease demo. It stands in for Raft, by deciding
// which member has a quorum and by applying each log entry to both members.
type cluster struct {
	story          lang.Story
	clock          clock
	s1, s2, leader *member
	frame          leaseFrame // the picture's state, which carries over from step to step
}

type member struct {
	*storage
	cluster *cluster
}

// ConfirmLeadership implements lease.Leadership.
func (m *member) ConfirmLeadership(context.Context) error {
	m.cluster.frame.Asked = true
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
	m := &member{storage: openStorage(c.clock.now), cluster: c}
	m.lessor.SetLeadership(m)
	return m
}

func (c *cluster) remove() {
	c.s1.remove()
	c.s2.remove()
}

// at sets the clock, and returns c so that the next step can be written on the same line.
func (c *cluster) at(now clock) *cluster {
	c.clock = now
	return c
}

// elect makes m the leader. It does not demote the old leader, which finds out about the election
// only later.
func (c *cluster) elect(m *member) {
	c.leader = m
	m.lessor.Promote(electionTimeout)
}

// grant applies two log entries to both members. The first grants the lease, and the second attaches
// the key "lock" to the lease.
func (c *cluster) grant(ttlSeconds int64) error {
	for _, m := range []*member{c.s1, c.s2} {
		if _, err := m.lessor.Grant(leaseID, ttlSeconds); err != nil {
			return err
		}
		m.apply("lock", "A", leaseID)
	}

	c.frame.TTL = ttlSeconds
	c.frame.Promised = c.after(float64(ttlSeconds))
	c.show("grant", fmt.Sprintf("log: grant TTL %d, put lock", ttlSeconds))
	return nil
}

// checkpoint is a lease.Checkpointer that applies the checkpoints to both members.
func (c *cluster) checkpoint(_ context.Context, r *pb.LeaseCheckpointRequest) error {
	for _, cp := range r.Checkpoints {
		id, left := lease.ID(cp.ID), cp.Remaining_TTL
		must(c.s1.lessor.Checkpoint(id, left))
		must(c.s2.lessor.Checkpoint(id, left))
		c.show("checkpoint", fmt.Sprintf("log: checkpoint, %ds left", left))
	}
	return nil
}

// show prints a line for one step of the demo, with the lease's expiry time on each member, and adds
// a frame to the picture.
func (c *cluster) show(step, line string) {
	c.story.Show("%-6s  %-30s  S1 %-6s  S2 %s", fmt.Sprintf("%.1fs", c.clock), line, c.expiry(c.s1), c.expiry(c.s2))
	c.draw(step)
}

// expiry describes when the lease will expire according to m.
func (c *cluster) expiry(m *member) string {
	switch l := m.lessor.Lookup(leaseID); {
	case l == nil:
		return "gone"
	case l.Remaining == lease.Forever:
		return "never"
	default:
		return fmt.Sprintf("%.1fs", float64(c.clock)+l.Remaining.Seconds())
	}
}
