package v3rpc

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/v3electionpb"
	"insideetcd/ch01-intro/api/v3lockpb"
	"insideetcd/ch08-client/v3rpc/rpctypes"
	"insideetcd/ch08-client/v3rpc/stub"
)

// lockWithin calls the Lock service with the given lease, and gives up after the timeout.
func lockWithin(timeout time.Duration, conn *grpc.ClientConn, lease int64) (key []byte, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	held, err := stub.NewLockClient(conn).Lock(ctx, &v3lockpb.LockRequest{Name: []byte("job"), Lease: lease})
	return held.GetKey(), err
}

func grantLeases(t *testing.T, conn *grpc.ClientConn, ids ...int64) {
	for _, id := range ids {
		_, err := stub.NewLeaseClient(conn).LeaseGrant(t.Context(), &pb.LeaseGrantRequest{ID: id, TTL: 1000})
		require.NoError(t, err)
	}
}

// A client's Lock call fails at a follower that is cut off, and the client then gets the lock from the leader
// with the same lease. When the follower reconnects, it must not clean up after the failed call by deleting the
// client's key, or a rival could take the lock too. See L9 in final/test/REGRESSIONS.md.
func TestRegression_L9_AFailedLockCallDoesNotReleaseALaterOne(t *testing.T) {
	const previous, holder, rival = 1, 2, 3 // the leases of three clients
	for name, cutAfter := range map[string]time.Duration{
		"the member is cut off before the call":      0,
		"the member is cut off while the call waits": 10 * time.Second,
	} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, 0, 0, func(t *testing.T, c *cluster) { // Nothing is delayed, so c.late is just a follower.
				leader, follower := c.leader(), c.members[c.late].Cfg.Name
				grantLeases(t, leader, previous, holder, rival)
				previousKey, err := lockWithin(time.Second, leader, previous)
				require.NoError(t, err)

				// The first call fails at a follower that is cut off.
				time.AfterFunc(cutAfter+time.Millisecond, func() { c.network.Cut(follower) })
				time.Sleep(time.Second)
				_, err = lockWithin(20*time.Second, c.conns[c.late], holder)
				require.Error(t, err)

				// The client tries again at the leader, and gets the lock.
				_, err = stub.NewLockClient(leader).Unlock(t.Context(), &v3lockpb.UnlockRequest{Key: previousKey})
				require.NoError(t, err)
				_, err = lockWithin(time.Second, leader, holder)
				require.NoError(t, err)

				time.Sleep(10 * time.Second)
				c.network.Heal(follower)
				time.Sleep(20 * time.Second)
				_, err = lockWithin(10*time.Second, c.leader(), rival)
				require.Error(t, err, "L9: two clients hold the lock")
			})
		})
	}
}

// A member that is cut off must fail a Lock call with a timeout instead of waiting forever, so that the client
// can try another member.
func TestALockCallFailsAtAMemberWithoutAMajority(t *testing.T) {
	inCluster(t, 0, 0, func(t *testing.T, c *cluster) { // Nothing is delayed, so c.late is just a follower.
		grantLeases(t, c.leader(), 1)
		c.network.Cut(c.members[c.late].Cfg.Name)

		_, err := lockWithin(time.Minute, c.conns[c.late], 1)
		require.ErrorContains(t, err, "etcdserver: request timed out")
	})
}

// The metadata hasleader must not end a call that is already waiting. Its key would stay in the queue, so the
// client would get the lock, or win the election, without knowing it.
func TestWaitersOutlastTheLossOfTheLeader(t *testing.T) {
	const holder, waiter = 1, 2 // the leases of two clients
	for name, wait := range map[string]func(context.Context, *grpc.ClientConn, int64) error{
		"Lock": func(ctx context.Context, conn *grpc.ClientConn, lease int64) error {
			_, err := stub.NewLockClient(conn).Lock(ctx, &v3lockpb.LockRequest{Name: []byte("job"), Lease: lease})
			return err
		},
		"Campaign": func(ctx context.Context, conn *grpc.ClientConn, lease int64) error {
			request := &v3electionpb.CampaignRequest{Name: []byte("job"), Lease: lease}
			_, err := stub.NewElectionClient(conn).Campaign(ctx, request)
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, 0, 0, func(t *testing.T, c *cluster) { // Nothing is delayed, so c.late is just a follower.
				ctx := metadata.AppendToOutgoingContext(t.Context(), "hasleader", "true")
				conn, follower := c.conns[c.late], c.members[c.late].Cfg.Name
				grantLeases(t, conn, holder, waiter)
				require.NoError(t, wait(ctx, conn, holder))
				waited := make(chan error, 1)
				go func() { waited <- wait(ctx, conn, waiter) }()
				time.Sleep(time.Second)

				c.network.Cut(follower)
				time.Sleep(20 * time.Second)
				require.ErrorIs(t, wait(ctx, conn, holder), rpctypes.ErrGRPCNoLeader, "a new call is refused")
				c.network.Heal(follower)
				time.Sleep(20 * time.Second)

				_, err := stub.NewLeaseClient(conn).LeaseRevoke(ctx, &pb.LeaseRevokeRequest{ID: holder})
				require.NoError(t, err)
				require.NoError(t, <-waited)
			})
		})
	}
}
