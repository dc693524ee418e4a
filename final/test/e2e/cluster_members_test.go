package e2e

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch08-client/v3rpc/stub"
	"insideetcd/final/localcluster"
)

// In a mixed cluster, Debian's etcdctl adds one of Debian's servers and one of ours as learners, promotes them, and
// removes them again. Each promotion goes through a follower that runs a different server than the leader. After
// every step, all members must have the same member list and the same keys. A removed member must log that it was
// removed, and exit with status 0.
func TestMembersAreAddedAndRemoved(t *testing.T) {
	reference(t)
	t.Parallel()
	c := startCluster(t, "odd", "--snapshot-count", "100") // m1 is ours, and m2 and m3 are Debian's.
	own, debian := c.Member("m1"), c.Member("m2")
	c.write(300)

	c.makeLeader(oursKind)
	newMember := c.join(own, debianKind, "--learner")
	c.promote(newMember, debian)

	c.makeLeader(debianKind)
	learner := c.join(debian, oursKind, "--learner")
	c.promote(learner, own)

	for _, gone := range []*localcluster.Member{newMember, learner} {
		via := map[*localcluster.Member]*localcluster.Member{newMember: own, learner: debian}[gone]
		c.ctl(via, "member", "remove", gone.ID.String())
		select {
		case <-gone.Done():
		case <-t.Context().Done():
		}
		require.Equal(t, localcluster.Ended, gone.State())
		require.True(t, c.logContains(gone, "removed"), "%s does not log why it exits", gone.Name)
		require.Equal(t, "exit status 0", gone.ExitStatus(), "a service manager does not start a removed member again: %s", gone.Name)
		require.NoError(t, gone.Start())
		require.Equal(t, "exit status 0", gone.ExitStatus(), "a removed member also exits cleanly when it is started again: %s", gone.Name)
		c.write(100)
		c.requireSameData()
	}
	require.Len(t, strings.Split(strings.TrimSpace(c.memberList(own)), "\n"), 3)
}

// promote waits until a learner has caught up, and promotes it through another member.
func (c *testCluster) promote(learner, via *localcluster.Member) {
	c.t.Helper()
	c.eventually("the learner has caught up", func() error {
		here, err := c.status(learner)
		if err != nil {
			return err
		}
		there, err := c.status(via)
		switch {
		case err != nil:
			return err
		case !here.IsLearner:
			return errors.New("it is not a learner")
		case here.RaftAppliedIndex < there.RaftAppliedIndex:
			return fmt.Errorf("it is at %d of %d", here.RaftAppliedIndex, there.RaftAppliedIndex)
		}
		return nil
	})
	c.ctl(via, "member", "promote", learner.ID.String())
	c.healthy()
	c.write(100)
	c.requireSameData()
}

// join adds a member of the given kind through the member via, and starts it.
func (c *testCluster) join(via *localcluster.Member, kind rune, flags ...string) *localcluster.Member {
	c.t.Helper()
	m, err := c.Prepare(c.command(kind))
	require.NoError(c.t, err)
	require.NoError(c.t, c.Join(m, c.add(via, m, flags...)))
	c.connect(m)
	return m
}

// ctl runs Debian's etcdctl on one member. The cluster refuses membership changes until a majority
// has been connected for a few seconds; ctl repeats the command until then.
func (c *testCluster) ctl(m *localcluster.Member, words ...string) (said string) {
	c.t.Helper()
	c.eventually("etcdctl "+strings.Join(words, " "), func() error {
		cmd := testenv.Command(c.t.Context(), "etcdctl", append([]string{"--endpoints", m.ClientURL}, words...)...)
		cmd.Env = append(cmd.Env, "ETCDCTL_API=3")
		out, err := cmd.CombinedOutput()
		said = string(out)
		if err != nil && strings.Contains(said, "unhealthy cluster") {
			return err
		}
		require.NoErrorf(c.t, err, "etcdctl %v: %s", words, said)
		return nil
	})
	return said
}

// TestLeasesInAMixedCluster grants a lease through one member, attaches a key and reads the lease through a second,
// and renews and revokes it through a third. Debian's etcd leads first, and then ours. After the long lease is
// revoked and the short one has expired, their keys must be gone on all members.
func TestLeasesInAMixedCluster(t *testing.T) {
	reference(t)
	t.Parallel()
	c := startCluster(t, "odd") // m1 is ours, and m2 and m3 are Debian's.
	ctx, cancel := context.WithTimeout(context.Background(), 2*clusterTimeout)
	defer cancel()
	all := c.Members()
	lease := func(i int) stub.LeaseClient { return stub.NewLeaseClient(c.conn(all[i%3])) }
	for round, kind := range []rune{debianKind, oursKind} {
		leader := c.makeLeader(kind)
		t.Logf("%s leads", leader.Name)
		for i := range all {
			long, short := int64(100*round+10*i+1), int64(100*round+10*i+2)
			for id, ttl := range map[int64]int64{long: 600, short: 2} {
				_, err := lease(i).LeaseGrant(ctx, &pb.LeaseGrantRequest{ID: id, TTL: ttl})
				require.NoError(t, err)
				_, err = stub.NewKVClient(c.conn(all[(i+1)%3])).Put(ctx, &pb.PutRequest{
					Key: fmt.Appendf(nil, "of %d", id), Lease: id,
				})
				require.NoError(t, err)
			}
			kept, err := keepAlive(ctx, lease(i+2), &pb.LeaseKeepAliveRequest{ID: long})
			require.NoError(t, err)
			require.EqualValues(t, 600, kept.TTL)
			left, err := lease(i+1).LeaseTimeToLive(ctx, &pb.LeaseTimeToLiveRequest{ID: long, Keys: true})
			require.NoError(t, err)
			require.InDelta(t, 600, left.TTL, 60)
			require.Equal(t, [][]byte{fmt.Appendf(nil, "of %d", long)}, left.Keys)
			_, err = lease(i+2).LeaseRevoke(ctx, &pb.LeaseRevokeRequest{ID: long})
			require.NoError(t, err)
		}
		for _, m := range all {
			c.eventually("no key is left", func() error {
				answer, err := stub.NewKVClient(c.conn(m)).Range(ctx, &pb.RangeRequest{
					Key: []byte("of "), RangeEnd: []byte("of~"),
				})
				if err == nil && answer.Count > 0 {
					err = fmt.Errorf("%s still has %d", m.Name, answer.Count)
				}
				return err
			})
		}
		c.requireSameData()
	}
}
