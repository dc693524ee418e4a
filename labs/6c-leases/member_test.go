package leases

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch06-storage/lease"
	"insideetcd/labs/internal/explain"

	"github.com/stretchr/testify/require"
)

// expect compares a value with the expected one. If they differ, it ends the test and cites a rule.
var expect = explain.Expect

const (
	extend             = time.Second // the extra time that each promotion gives the leases
	checkpointInterval = 10 * time.Second
)

var errNoQuorum = errors.New("no quorum")

// A cluster stands in for the clock and for Raft. All members apply each entry immediately.
type cluster struct {
	*explain.Story
	members    []*member
	leader     *member // the member whose leadership a quorum would confirm
	now        time.Duration
	clockReads int // the number of calls to clock since the last call to tell

	confirmations int // the number of calls to ConfirmLeadership
	proposals     int // the number of checkpoints that have been proposed

	afterProposal func() // if not nil, it runs after the next proposal has been applied
}

// A member is a lessor that has no background goroutine, so the test decides when it does its work.
type member struct {
	lease.Lessor
	*cluster
	name string
	disk *disk
}

// play calls test with a single member, S1, in virtual time. S1 is not the primary yet, has checkpoints
// disabled, and does not confirm its leadership before a renewal.
func play(t *testing.T, test func(m *member)) {
	synctest.Test(t, func(t *testing.T) {
		c := &cluster{Story: explain.Begin(t)}
		test(c.addMember())
	})
}

func (c *cluster) addMember() *member {
	m := &member{cluster: c, name: fmt.Sprint("S", len(c.members)+1), disk: newDisk(c.Story)}
	cfg := lease.Config{Manual: true, Now: c.clock, CheckpointInterval: checkpointInterval}
	var err error
	m.Lessor, err = lease.NewLessor(nil, diskBackend{disk: m.disk}, cfg)
	require.NoError(c.T, err)
	m.SetRangeDeleter(m.disk.begin)
	c.members = append(c.members, m)
	return m
}

// clock returns the cluster's time. It also counts its calls, so that it can fail the test if Renew retries forever.
func (c *cluster) clock() time.Time {
	c.clockReads++
	if c.clockReads == 10_000 {
		label := lang.Text{EN: "Renew", ZH: "Renew的表現（應該結束，卻一直在重試）"}
		expect(c, ruleConfirm, label, "returns", "tries again without end")
	}
	return time.Unix(0, 0).Add(c.now)
}

// tell adds a line to the story, preceded by the current time.
func (c *cluster) tell(format explain.Words, args ...any) {
	c.clockReads = 0
	c.Tell(lang.Text{EN: "%gs: %s", ZH: "%g秒：%s"}, c.now.Seconds(), explain.Sprintf(format, args...))
}

// at sets the clock to the given second.
func (c *cluster) at(seconds float64) {
	c.now = time.Duration(seconds * float64(time.Second)).Round(time.Millisecond)
}

// grant grants a lease on all members, and attaches the given keys to it.
func (c *cluster) grant(id lease.ID, ttlSeconds int64, keys ...string) {
	c.tell(lang.Text{
		EN: "lease %d is granted with TTL %d and keys %v",
		ZH: "創建租約%d，TTL是%d，綁定的鍵是%v",
	}, id, ttlSeconds, keys)
	for _, m := range c.members {
		_, err := m.Grant(id, ttlSeconds)
		require.NoError(c.T, err)
		for _, key := range keys {
			require.NoError(c.T, m.Assign([]byte(key), id))
		}
	}
}

// checkpoint applies a checkpoint on all members. A remaining time of 0 clears the checkpoint.
func (c *cluster) checkpoint(id lease.ID, remainingSeconds int64) {
	c.tell(lang.Text{
		EN: "the checkpoint of lease %d becomes %d",
		ZH: "套用租約%d的checkpoint，剩餘秒數是%d（0表示清除）",
	}, id, remainingSeconds)
	for _, m := range c.members {
		require.NoError(c.T, m.Checkpoint(id, remainingSeconds))
	}
}

// promote makes m the leader. The previous leader does not notice.
func (m *member) promote() {
	m.tell(lang.Text{EN: "%s is promoted, with extend %v", ZH: "%s成為primary，extend是%v"}, m.name, extend)
	m.leader = m
	m.Promote(extend)
}

func (m *member) demote() {
	m.tell(lang.Text{EN: "%s is demoted", ZH: "%s退位"}, m.name)
	m.Demote()
}

// useCheckpoints enables checkpoints on m.
func (m *member) useCheckpoints() {
	m.tell(lang.Text{
		EN: "%s turns checkpoints on, with an interval of %v",
		ZH: "%s啟用checkpoint功能，間隔是%v",
	}, m.name, checkpointInterval)
	m.SetCheckpointer(func(_ context.Context, r *pb.LeaseCheckpointRequest) error { return m.propose(r) })
}

func (m *member) disableCheckpoints() {
	m.tell(lang.Text{EN: "%s turns checkpoints off", ZH: "%s關閉checkpoint功能"}, m.name)
	m.SetCheckpointer(nil)
}

// propose applies the checkpoints in r on all members. It fails if m is not the leader.
func (m *member) propose(r *pb.LeaseCheckpointRequest) error {
	if m.leader != m {
		return errNoQuorum
	}
	for _, c := range r.GetCheckpoints() {
		m.proposals++
		m.checkpoint(lease.ID(c.ID), c.Remaining_TTL)
	}

	if call := m.afterProposal; call != nil {
		m.afterProposal = nil
		call()
	}
	return nil
}

// useConfirmations makes m confirm its leadership when it renews leases.
func (m *member) useConfirmations() {
	m.tell(lang.Text{EN: "%s gets a Leadership", ZH: "%s啟用Leader身分確認（s.leadership不再是nil）"}, m.name)
	m.SetLeadership(m)
}

// ConfirmLeadership implements lease.Leadership.
func (m *member) ConfirmLeadership(context.Context) error {
	m.confirmations++
	if m.leader != m {
		return errNoQuorum
	}
	return nil
}

// waits is the result of a renewal that waits until the lease is revoked.
const waits = "waits (errExpired)"

// renew asks m to renew a lease. It returns a string such as "TTL 10", the constant waits, or an error message.
func (m *member) renew(id lease.ID) string {
	m.tell(lang.Text{EN: "%s is asked to renew lease %d", ZH: "%s收到租約%d的續約請求"}, m.name, id)
	ctx, cancel := context.WithTimeoutCause(context.Background(), time.Second, errors.New(waits))
	defer cancel()

	ttl, err := m.Renew(ctx, id)
	if err != nil {
		return err.Error()
	}
	return fmt.Sprint("TTL ", ttl)
}

func (m *member) revoke(id lease.ID) error {
	m.tell(lang.Text{EN: "%s revokes lease %d", ZH: "%s撤銷租約%d"}, m.name, id)
	return m.Revoke(id)
}

// offers returns the expired leases that m offers for revocation now.
func (m *member) offers() (ids []lease.ID) {
	m.tell(lang.Text{EN: "%s looks for expired leases", ZH: "%s查找該上報的租約"}, m.name)
	m.Run(lang.Text{EN: "expired panics", ZH: "expired發生panic"}, func(string) string { return ruleExpired }, func() {
		for _, l := range m.Expired() {
			ids = append(ids, l.ID)
		}
	})
	return ids
}

// expectOffers sets the clock, and checks which leases m offers for revocation.
func (m *member) expectOffers(rule string, seconds float64, want ...lease.ID) {
	m.T.Helper()
	m.at(seconds)
	expect(m, rule, lang.Text{EN: "offered leases", ZH: "上報的租約"}, want, m.offers())
}

// expectLogged checks the fields of a lease that may change only through the log.
func (m *member) expectLogged(rule string, id lease.ID, ttlSeconds, remainingSeconds int64) {
	m.T.Helper()
	l := m.Lookup(id)
	expect(m, rule, lang.Text{EN: "the lease exists", ZH: "租約還在"}, true, l != nil)
	expect(m, rule, lang.Text{EN: "l.ttl", ZH: "l.ttl的值"}, ttlSeconds, l.TTL)
	expect(m, rule, lang.Text{EN: "l.remaining", ZH: "l.remaining的值"}, remainingSeconds, l.RemainingTTL)
}

// expiry returns the second at which a lease expires on a primary.
func (m *member) expiry(id lease.ID) float64 { return (m.now + m.Lookup(id).Remaining).Seconds() }
