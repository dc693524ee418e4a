package leases

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch06-storage/lease"
	"insideetcd/labs/internal/explain"
	"insideetcd/labs/internal/seeds"

	"github.com/stretchr/testify/require"
)

// TestChangingLeaders is the lab's checkpoint. While the leader keeps changing, no lease may expire before the
// time that its client was promised, and every lease must expire once the renewals stop.
func TestChangingLeaders(t *testing.T) {
	// The seeds earn no points unless the lab's central rules hold, so check those first.
	TestANewLeaderGivesTheWholeTTL(t)
	TestANewLeaderUsesACheckpoint(t)
	TestAnOfferIsRepeated(t)
	TestKeysAndLeaseAreDeletedTogether(t)
	TestRevokeSeesChangesBeforeItsTransaction(t)
	TestAFailedRevocationChangesNothing(t)
	TestRefusedRenewals(t)
	TestARenewalClearsTheCheckpoint(t)
	TestALeaderWithoutAQuorumStopsRenewing(t)

	play(t, renewWhileRevoking)
	seeds.Each(20, 10, func(seed uint64, _ int) {
		play(t, func(first *member) {
			c := &clients{
				cluster:  first.cluster,
				rnd:      rand.New(rand.NewPCG(seed, 64)),
				promised: map[lease.ID]time.Duration{},
			}
			c.Tell("%s", seeds.Replay(seed))
			for _, m := range []*member{first, c.addMember(), c.addMember()} {
				m.useConfirmations()
				if seed%3 > 0 {
					m.useCheckpoints()
				}
			}

			first.promote()
			for range 100 {
				c.step()
				c.tick(c.rnd.IntN(3) == 0)
			}

			c.now += time.Minute
			c.tick(false)
			for _, m := range c.members {
				label := explain.Sprintf(lang.Text{EN: "leases left at %s", ZH: "%s上剩下的租約數"}, m.name)
				expect(c, ruleRetry, label, 0, len(m.Leases()))
				label = explain.Sprintf(lang.Text{EN: "keys deleted at %s", ZH: "%s上刪除的鍵"}, m.name)
				expect(c, ruleTogether, label, c.deleted, m.disk.keys)
			}
		})
	})
}

// renewWhileRevoking checks the cases that need the functions of several tasks.
func renewWhileRevoking(m *member) {
	m.useCheckpoints()
	m.promote()
	m.grant(1, 10)

	// A lease that has been offered stays expired, and a refused renewal does not move its next offer.
	m.expectOffers(ruleExpired, 10, 1)
	m.at(11)
	expect(m, ruleRefuse, resultLabel, waits, m.renew(1))
	m.expectOffers(ruleRefuse, 12)

	// The revocation wakes up a renewal that is waiting for it.
	result := make(chan string, 1)
	go func() { result <- m.renew(1) }()
	synctest.Wait()
	expect(m, ruleTogether, errorLabel, nil, m.revoke(1))
	label := lang.Text{EN: "result of the waiting renewal", ZH: "正在等待的續約得到的結果"}
	expect(m, ruleTogether, label, lease.ErrLeaseNotFound, <-result)
}

// clients grants and renews leases at random, and remembers how long each lease was promised to last.
type clients struct {
	*cluster
	rnd      *rand.Rand
	promised map[lease.ID]time.Duration
	deleted  [][]string
}

func ttlOf(id lease.ID) int64     { return int64(id) * 7 }
func keysOf(id lease.ID) []string { return []string{fmt.Sprint("a", id), fmt.Sprint("b", id)} }

// wait advances the clock by a random time of less than three seconds.
func (c *clients) wait() { c.now += time.Duration(c.rnd.IntN(12)) * time.Second / 4 }

// promise records that a lease must last for a whole TTL from now.
func (c *clients) promise(id lease.ID) { c.promised[id] = c.now + time.Duration(ttlOf(id))*time.Second }

// renewAt asks m to renew a lease, and records the promise if m does so.
func (c *clients) renewAt(m *member, id lease.ID) {
	result := m.renew(id)
	c.tell(lang.Text{EN: "result: %s", ZH: "結果：%s"}, result)
	if result == fmt.Sprint("TTL ", ttlOf(id)) {
		c.promise(id)
	}
}

// step lets some time pass and picks a lease. If the lease does not exist, step grants it. Otherwise it
// sometimes renews the lease, and sometimes also changes the leader. The old leader gets one more renewal
// before it notices the change.
func (c *clients) step() {
	c.wait()
	id := lease.ID(1 + c.rnd.IntN(4))
	old := c.leader
	next := c.members[c.rnd.IntN(3)]

	switch draw := c.rnd.IntN(10); {
	case old.Lookup(id) == nil:
		c.grant(id, ttlOf(id), keysOf(id)...)
		c.promise(id)
	case draw < 2:
		c.renewAt(old, id)
	case draw < 3 && next != old:
		c.renewAt(old, id)
		next.promote()
		c.wait()
		c.renewAt(old, id)
		old.demote()
	}
}

// tick lets the leader propose checkpoints and revocations. If lost is true, the revocations are lost.
func (c *clients) tick(lost bool) {
	require.NoError(c.T, c.leader.propose(c.leader.DueCheckpoints()))
	for _, id := range c.leader.offers() {
		what := explain.Sprintf(lang.Text{
			EN: "lease %d is offered before %gs",
			ZH: "租約%d還沒到承諾的第%g秒就被上報了",
		}, id, c.promised[id].Seconds())
		expect(c, ruleMinimum, what, false, c.now < c.promised[id])

		if lost {
			c.tell(lang.Text{EN: "the proposal to revoke lease %d is lost", ZH: "撤銷租約%d的提案丟了"}, id)
			continue
		}
		for _, m := range c.members {
			expect(c, ruleTogether, errorLabel, nil, m.revoke(id))
		}
		c.deleted = append(c.deleted, keysOf(id))
	}
}
