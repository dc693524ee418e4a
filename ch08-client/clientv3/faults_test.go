package clientv3_test

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/v3rpc/rpctypes"
)

// A client renews its lease through a follower, which is then cut off from the other members. The
// follower can no longer forward renewals to the leader, so the client has to find another member.
func TestALeaseSurvivesWhenItsMemberIsCutOff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, leader, followers := startThree(t)
		client := c.client(followers[0] + ":2379")
		lease, renewed := keepAlive(t, client, 10)

		client.SetEndpoints("m1:2379", "m2:2379", "m3:2379") // the stream stays with the follower
		c.Cut(followers[0])
		time.Sleep(time.Minute)

		const rule = "renewals need a leader: they move to a member that has one"
		left, err := c.client(leader+":2379").TimeToLive(t.Context(), lease)
		require.NoError(t, err)
		require.Positive(t, left.TTL, rule)
		require.False(t, isClosed(renewed), rule)
	})
}

func TestOnlyCallersThatRequireALeaderAreToldThatItIsLost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, _, followers := startThree(t)
		client := c.client(followers[0] + ":2379")
		lease, patient := keepAlive(t, client, 60)
		needsLeader := clientv3.WithRequireLeader(t.Context())
		impatient, err := client.KeepAlive(needsLeader, lease)
		require.NoError(t, err)

		c.Cut(followers[0])
		time.Sleep(10 * time.Second)
		require.True(t, isClosed(impatient))
		_, err = client.KeepAliveOnce(needsLeader, lease)
		require.Equal(t, rpctypes.ErrNoLeader, err)

		c.Heal(followers[0])
		time.Sleep(2 * time.Minute)
		require.False(t, isClosed(patient))
	})
}

// startThree starts the members m1, m2 and m3, and waits until they have elected a leader.
func startThree(t *testing.T) (c testCluster, leader string, followers []string) {
	c = newTestCluster(t)
	names := []string{"m1", "m2", "m3"}
	for _, name := range names {
		c.serve(c.Config(t.TempDir(), name, names...))
	}

	for name, member := range c.members {
		<-member.ReadyNotify()
		if member.Leader() == member.ID() {
			leader = name
		}
	}
	return c, leader, slices.DeleteFunc(names, func(name string) bool { return name == leader })
}

// keepAlive grants a lease, starts to renew it, and waits for the first renewal.
func keepAlive(t *testing.T, client *clientv3.Client, ttl int64) (clientv3.LeaseID, <-chan *clientv3.LeaseKeepAliveResponse) {
	lease, err := client.Grant(t.Context(), ttl)
	require.NoError(t, err)
	renewed, err := client.KeepAlive(t.Context(), lease.ID)
	require.NoError(t, err)
	require.NotNil(t, <-renewed)
	return lease.ID, renewed
}

// isClosed discards the values that are waiting in c, and reports whether c is closed.
func isClosed[T any](c <-chan T) bool {
	for {
		synctest.Wait()
		select {
		case _, open := <-c:
			if !open {
				return true
			}
		default:
			return false
		}
	}
}
