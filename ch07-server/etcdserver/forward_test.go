package etcdserver_test

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch07-server/etcdserver"
	"insideetcd/ch07-server/etcdserver/servertest"
)

// A follower forwards 1,000 LeaseTimeToLive calls to the leader over at most 32 connections (maxPeerConns).
// Renewals have their own connections, so they do not queue behind those calls.
func TestAFloodOfForwardedCallsUsesFewConnectionsAndDelaysNoRenewal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const roundTrip = 20 * time.Millisecond
		c := servertest.New()
		c.Network().RoundTrip = roundTrip
		defer time.Sleep(time.Minute) // Let pending dials time out after Close.
		defer c.Close()
		follower := startFollower(t, c)
		_, err := follower.LeaseGrant(t.Context(), &pb.LeaseGrantRequest{ID: 1, TTL: 100})
		require.NoError(t, err)
		connsBefore := c.Network().Open()

		var flood sync.WaitGroup
		defer flood.Wait()
		for range 1000 {
			flood.Go(func() {
				_, err := follower.LeaseTimeToLive(t.Context(), &pb.LeaseTimeToLiveRequest{ID: 1})
				assert.NoError(t, err)
			})
		}
		time.Sleep(3 * roundTrip / 2)
		require.Less(t, c.Network().Open()-connsBefore, 50)

		// A renewal takes one round trip to connect, one to ask, and one for the leader to confirm that it
		// leads. The flood takes more than thirty.
		began := time.Now()
		_, err = follower.LeaseRenew(t.Context(), 1)
		require.NoError(t, err)
		require.Less(t, time.Since(began), 10*roundTrip)
	})
}

// A follower that forwards 1,000 concurrent renewals must use far fewer than 1,000 connections. The round trip is
// only 1 ms, so the follower keeps at most 64 renewals (maxNewRenewals) in flight.
func TestABurstOfRenewalsSharesAFewConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, conns := renewInABurst(t, time.Millisecond)
		require.Less(t, conns, 150)
	})
}

// When the leader is far away, a follower must not forward 1,000 concurrent renewals only 64 at a time. A renewal
// that has taken 25 ms (slowRenewal) therefore no longer counts toward the limit of 64 in flight.
func TestSlowRenewalsDoNotWaitForEachOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		// If only 64 renewals were in flight at a time, the burst would take at least 16 round trips.
		const roundTrip = 100 * time.Millisecond
		elapsed, _ := renewInABurst(t, roundTrip)
		require.Less(t, elapsed, 12*roundTrip)
	})
}

// renewInABurst sends 1,000 concurrent renewals through a follower. It returns how long they took, and
// how many connections they left open.
func renewInABurst(t *testing.T, roundTrip time.Duration) (elapsed time.Duration, conns int) {
	c := servertest.New()
	c.Network().RoundTrip = roundTrip
	defer time.Sleep(time.Minute) // See Close.
	defer c.Close()
	follower := startFollower(t, c)
	_, err := follower.LeaseGrant(t.Context(), &pb.LeaseGrantRequest{ID: 1, TTL: 100})
	require.NoError(t, err)
	connsBefore, began := c.Network().Open(), time.Now()

	var burst sync.WaitGroup
	for range 1000 {
		burst.Go(func() {
			_, err := follower.LeaseRenew(t.Context(), 1)
			assert.NoError(t, err)
		})
	}
	burst.Wait()
	return time.Since(began), c.Network().Open() - connsBefore
}

// startFollower starts a cluster of two members, and returns the one that does not lead.
func startFollower(t *testing.T, c *servertest.Cluster) *etcdserver.EtcdServer {
	var members []*etcdserver.EtcdServer
	for _, name := range []string{"m1", "m2"} {
		s, err := c.Start(c.Config(t.TempDir(), name, "m1", "m2"))
		require.NoError(t, err)
		members = append(members, s)
	}
	for _, s := range members {
		<-s.ReadyNotify()
	}
	if members[0].Leader() == members[0].ID() {
		return members[1]
	}
	return members[0]
}
