package e2e

import (
	"context"
	"flag"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch08-client/v3rpc/stub"
)

var expiringLeases = flag.Int64("leases.expiring", 3000, "how many leases expire together")

// renew renews a lease on a stream of its own, and returns its TTL.
func renew(ctx context.Context, leases stub.LeaseClient, id int64) (ttl int64, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stream, err := leases.LeaseKeepAlive(ctx)
	if err != nil {
		return 0, err
	}
	_ = stream.Send(&pb.LeaseKeepAliveRequest{ID: id}) // Recv has the error
	resp, err := stream.Recv()
	return resp.GetTTL(), err
}

// All clients are connected to a follower, which forwards their renewals to the leader's peer port. Many
// leases expire together, and their owners then send more late renewals than that port has connections.
// A lease that is renewed on time must survive this.
func TestLateRenewalsDoNotStarveALiveLease(t *testing.T) {
	testenv.Long(t)
	reference(t)

	// The lease with the ID "kept" is the one that is renewed on time.
	const kept, lateOwners = 1 << 40, 300

	// The column "makes" has one letter for each member: o for ours, and d for Debian's. If "follower" is empty,
	// the test picks any follower.
	for _, row := range []struct {
		name, makes, follower string
		leader                rune
	}{
		{"ours", "ooo", "", oursKind},
		{"our leader, Debian's follower", "ood", "m3", oursKind},
		{"Debian's leader, our follower", "odd", "m1", debianKind},
	} {
		t.Run(row.name, func(t *testing.T) {
			t.Parallel()
			c := startCluster(t, row.makes, "--election-timeout", "2000")
			leader, follower := c.makeLeader(row.leader), c.Member(row.follower)
			for _, m := range c.Members() {
				if follower == nil && m != leader {
					follower = m
				}
			}
			leases, n := stub.NewLeaseClient(c.conn(follower)), *expiringLeases
			expiry := time.Now().Add(5*time.Second + time.Duration(n)*time.Millisecond)
			var clients sync.WaitGroup
			for client := range int64(50) {
				clients.Go(func() {
					for id := client + 1; id <= n; id += 50 {
						_, err := leases.LeaseGrant(t.Context(), &pb.LeaseGrantRequest{
							ID: id, TTL: int64(time.Until(expiry).Seconds()),
						})
						assert.NoError(t, err)
					}
				})
			}
			clients.Wait()
			time.Sleep(time.Until(expiry) + time.Second)

			_, err := leases.LeaseGrant(t.Context(), &pb.LeaseGrantRequest{ID: kept, TTL: 5})
			require.NoError(t, err)
			for owner := range int64(lateOwners) {
				clients.Go(func() { _, _ = renew(t.Context(), leases, n-owner) }) // Debian's leader lets them time out
			}
			defer clients.Wait()
			var slowest time.Duration
			for range 30 {
				time.Sleep(100 * time.Millisecond)
				began := time.Now()
				ttl, err := renew(t.Context(), leases, kept)
				require.NoError(t, err)
				require.EqualValues(t, 5, ttl, "a lease that is renewed in time must stay alive")
				slowest = max(slowest, time.Since(began))
			}
			t.Logf("the slowest renewal took %v", slowest)
		})
	}
}
