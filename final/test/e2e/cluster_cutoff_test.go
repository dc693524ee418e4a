package e2e

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/v3electionpb"
	"insideetcd/ch01-intro/api/v3lockpb"
	"insideetcd/ch08-client/v3rpc/rpctypes"
	"insideetcd/ch08-client/v3rpc/stub"
	"insideetcd/final/localcluster"
)

func errorOf[T any](_ T, err error) error { return err }

// withAFollower runs test on a cluster of Debian's members and on one of ours, and chooses a follower for it.
func withAFollower(t *testing.T, test func(t *testing.T, c *testCluster, follower *localcluster.Member)) {
	t.Parallel()
	for _, makes := range []string{"ddd", "ooo"} {
		t.Run(makes, func(t *testing.T) {
			t.Parallel()
			c := startCluster(t, makes)
			follower := c.Members()[0]
			if follower == c.leader() {
				follower = c.Members()[1]
			}
			test(t, c, follower)
		})
	}
}

// cutOff cuts m off from its peers, and returns once m has started the given number of elections.
func (c *testCluster) cutOff(m *localcluster.Member, elections uint64) {
	before, err := m.Status(c.t.Context())
	require.NoError(c.t, err)

	c.Partition(m.Name)
	c.eventually("elections", func() error {
		now, err := m.Status(c.t.Context())
		if err == nil && (now.Leader != 0 || now.Term < before.Term+elections) {
			return fmt.Errorf("the status has changed only from %+v to %+v", before, now)
		}
		return err
	})
}

// shownTerms returns the terms that m shows to clients: in a v3 header, in its status and in a v2 header.
func (c *testCluster) shownTerms(m *localcluster.Member) []uint64 {
	status, err := c.status(m)
	require.NoError(c.t, err)

	response, err := http.Get(m.ClientURL + "/v2/keys/")
	require.NoError(c.t, err)
	defer response.Body.Close()
	v2Term, err := strconv.ParseUint(response.Header.Get("X-Raft-Term"), 10, 64)
	require.NoError(c.t, err)

	return []uint64{status.Header.RaftTerm, status.RaftTerm, v2Term}
}

// Patroni remembers the highest term that it has seen, and rejects members that report a lower one. A member
// that is cut off must therefore not show the terms of its own campaigns.
func TestTheTermOfAMemberThatIsCutOffStandsStill(t *testing.T) {
	withAFollower(t, func(t *testing.T, c *testCluster, follower *localcluster.Member) {
		c.cutOff(follower, 1)
		before := c.shownTerms(follower)
		c.cutOff(follower, 2)
		require.Equal(t, before, c.shownTerms(follower))

		c.Rejoin(follower.Name)
		c.healthy()
		for _, term := range c.shownTerms(follower) {
			require.Greater(t, term, before[0], "the member has applied entries of a new term")
		}
	})
}

// A waiter's key stays in the queue while its member has no leader. If its call ended, the waiter would later
// own the lock without knowing it.
func TestAWaitingLockOutlastsTheLossOfTheLeader(t *testing.T) {
	withAFollower(t, func(t *testing.T, c *testCluster, follower *localcluster.Member) {
		ctx, cancel := context.WithTimeout(t.Context(), clusterTimeout)
		defer cancel()
		ctx = metadata.AppendToOutgoingContext(ctx, rpctypes.MetadataRequireLeaderKey, rpctypes.MetadataHasLeader)
		conn := c.conn(follower)

		lock := func() (*v3lockpb.LockResponse, error) {
			return stub.NewLockClient(conn).Lock(ctx, &v3lockpb.LockRequest{Name: []byte("job")})
		}
		held, err := lock()
		require.NoError(t, err)
		waited := make(chan error, 1)
		go func() { waited <- errorOf(lock()) }()

		// The call is waiting once it watches the holder's key.
		c.eventually("a waiter", func() error {
			if c.metric(follower, "etcd_debugging_mvcc_watcher_total") == 0 {
				return errors.New("the member has no watcher")
			}
			return nil
		})
		c.cutOff(follower, 6) // streams that require a leader end after three election timeouts
		c.Rejoin(follower.Name)
		c.healthy()

		_, err = stub.NewLockClient(conn).Unlock(t.Context(), &v3lockpb.UnlockRequest{Key: held.Key})
		require.NoError(t, err)
		require.NoError(t, <-waited)
	})
}

// These calls end differently on the two servers if the member has no leader. See NO-LEADER in DIFFERS.md.
func TestHowCallsEndWithoutALeader(t *testing.T) {
	withAFollower(t, func(t *testing.T, c *testCluster, follower *localcluster.Member) {
		c.cutOff(follower, 1)
		ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
		defer cancel()

		const timedOut = "Unavailable desc = etcdserver: request timed out"
		var calls sync.WaitGroup
		defer calls.Wait()
		for _, row := range []struct {
			name         string
			call         func(context.Context, *grpc.ClientConn) error
			debian, ours string
		}{
			{"a write", func(ctx context.Context, conn *grpc.ClientConn) error {
				return errorOf(stub.NewKVClient(conn).Put(ctx, &pb.PutRequest{Key: []byte("a")}))
			}, "Unknown desc = context deadline exceeded", timedOut},
			{"a promotion", func(ctx context.Context, conn *grpc.ClientConn) error {
				return errorOf(stub.NewClusterClient(conn).MemberPromote(ctx, &pb.MemberPromoteRequest{ID: 1}))
			}, "Unavailable desc = etcdserver: no leader", timedOut},
			{"a comparison", func(ctx context.Context, conn *grpc.ClientConn) error {
				return errorOf(stub.NewKVClient(conn).Txn(ctx, &pb.TxnRequest{Compare: []*pb.Compare{{Key: []byte("a")}}}))
			}, "<nil>", timedOut},
			{"an observer", func(ctx context.Context, conn *grpc.ClientConn) error {
				stream, err := stub.NewElectionClient(conn).Observe(ctx, &v3electionpb.LeaderRequest{Name: []byte("e")})
				if err != nil {
					return err
				}
				return errorOf(stream.Recv())
			}, "EOF", "DeadlineExceeded"},
		} {
			want := row.ours
			if c.kindOf(follower) == debianKind {
				want = row.debian
			}
			calls.Go(func() { assert.Contains(t, fmt.Sprint(row.call(ctx, c.conn(follower))), want, row.name) })
		}
	})
}
