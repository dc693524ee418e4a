package clientv3_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/clientv3/concurrency"
	"insideetcd/ch08-client/clientv3/naming/endpoints"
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

// Two KeepAlive calls renew the same lease through a member that is then cut off. Only the call that uses
// WithRequireLeader has its channel closed. The other one continues when the member is back.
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

// A member that is cut off can still list a service's endpoints, because that read is serializable. With
// WithRequireLeader, Get and Lock return ErrNoLeader and Observe closes its channel, instead of retrying until
// the context expires.
func TestWhatStillWorksAtAMemberWithoutALeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, _, followers := startThree(t)
		client := c.client(followers[0] + ":2379")
		session, err := concurrency.NewSession(client)
		require.NoError(t, err)
		orders, err := endpoints.NewManager(client, "orders")
		require.NoError(t, err)
		require.NoError(t, orders.AddEndpoint(t.Context(), "orders/1", endpoints.Endpoint{Addr: "a:1"}))

		c.Cut(followers[0])
		time.Sleep(5 * time.Second)
		ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
		defer cancel()
		listed, err := orders.List(ctx)
		require.NoError(t, err)
		require.Len(t, listed, 1)

		needsLeader := clientv3.WithRequireLeader(ctx)
		_, err = client.Get(needsLeader, "a")
		require.Equal(t, rpctypes.ErrNoLeader, err)
		require.Equal(t, rpctypes.ErrNoLeader, concurrency.NewMutex(session, "lock").Lock(needsLeader))
		_, open := <-concurrency.NewElection(session, "election").Observe(needsLeader)
		require.False(t, open)
		require.NoError(t, ctx.Err(), "each call gives up by itself")
	})
}

func TestALeaseIsGrantedAndRevokedAlthoughTheConnectionBreaks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, leader, _ := startThree(t)
		client := c.client(leader + ":2379")
		lease, _ := keepAlive(t, client, 60)
		breakConnectionDuring := func(call func() error) error {
			c.Network().Cut("client", leader)
			time.AfterFunc(time.Second, func() {
				c.Network().Reset("client", leader)
				c.Network().Heal("client", leader)
			})
			return call()
		}

		require.NoError(t, breakConnectionDuring(func() error {
			_, err := client.Grant(t.Context(), 60)
			return err
		}))
		require.NoError(t, breakConnectionDuring(func() error {
			_, err := client.Revoke(t.Context(), lease)
			return err
		}))
	})
}

// A slow reader gets every event, even though the server has long compacted them.
func TestAWatchThatIsNotReadLosesNoEvents(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTestCluster(t)
		<-c.serve(c.Config(t.TempDir(), "m1", "m1")).ReadyNotify()
		client := c.client("m1:2379")
		changes := client.Watch(t.Context(), "a")

		const writes = 20
		for range writes {
			r, err := client.Put(t.Context(), "a", strings.Repeat("x", 1<<20))
			require.NoError(t, err)
			time.Sleep(time.Second)
			_, err = client.Compact(t.Context(), r.Header.Revision)
			require.NoError(t, err)
		}
		for range writes {
			require.Len(t, (<-changes).Events, 1)
		}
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
func keepAlive(
	t *testing.T, client *clientv3.Client, ttl int64,
) (clientv3.LeaseID, <-chan *clientv3.LeaseKeepAliveResponse) {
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
