package main

import (
	"context"
	"errors"
	"fmt"

	"insideetcd/ch01-intro/lang"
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
		EN: "The same with checkpoints:",
		ZH: "同樣的過程，但是開啟checkpoint：",
	}
)

func playLessor(story lang.Story) error {
	story.Scene(lessorChange)
	if err := showChangeOfLeader(story); err != nil {
		return err
	}
	story.Scene(lessorLong)
	if err := showLongLease(story, false); err != nil {
		return err
	}
	story.Scene(lessorCheckpoints)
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
	c.show("S2 is promoted")
	c.at(6.9).renewAtS1()
	c.at(8).renewAtS1()
	c.at(9).s1.Lessor.Demote()
	c.show("S1 is back, and demoted")
	return errors.Join(c.at(17).expireAtS2(), c.at(17.5).expireAtS2())
}

func showLongLease(story lang.Story, checkpoints bool) error {
	c := newCluster(story)
	defer c.remove()
	if checkpoints {
		c.s1.Lessor.SetCheckpointer(c.checkpoint)
		c.s2.Lessor.SetCheckpointer(c.checkpoint)
	}
	if err := c.grant(600); err != nil {
		return err
	}
	if due := c.at(300).s1.Lessor.DueCheckpoints(); due != nil {
		if err := c.checkpoint(context.Background(), due); err != nil {
			return err
		}
	}
	c.s1.Lessor.Demote()
	c.elect(c.s2)
	c.show("S2 is promoted")
	return nil
}

func (c *cluster) renewAtS1() {
	if ttl, err := c.s1.Lessor.Renew(context.Background(), leaseID); err != nil {
		c.show(fmt.Sprint("renew at S1: ", err))
	} else {
		c.show(fmt.Sprint("renew at S1: ok, TTL ", ttl))
	}
}

// expireAtS2 does what the server of a leader does with expired leases.
func (c *cluster) expireAtS2() error {
	offered := c.s2.Lessor.Expired()
	c.show(fmt.Sprintf("S2 finds %d expired, lock=%q", len(offered), c.s2.Value("lock", 0)))
	for _, l := range offered {
		if expired, err := c.s2.Lessor.ConfirmExpired(context.Background(), l.ID); !expired {
			return err
		}
		if err := errors.Join(c.s1.Lessor.Revoke(l.ID), c.s2.Lessor.Revoke(l.ID)); err != nil {
			return err
		}
		c.show(fmt.Sprintf("log: revoke, lock=%q", c.s2.Value("lock", 0)))
	}
	return nil
}
