package v3rpc

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch07-server/etcdserver"
	"insideetcd/ch08-client/v3rpc/stub"
)

// The tests in this file run in virtual time, where computing takes no time at all. The duration of a
// call therefore shows exactly how many round trips between the members it needs.

// A stream renews its leases one after another, so a renewal must not wait for other members. If each of the 600
// renewals here waited for a round trip of 20 ms, they would take 12 s, which is longer than the TTL. See A7 in
// final/test/REGRESSIONS.md.
func TestRegression_A7_OneStreamKeepsHundredsOfLeasesAlive(t *testing.T) {
	const leases, ttl = 600, 10
	inCluster(t, 20*time.Millisecond, 0, func(t *testing.T, c *cluster) {
		root := newAccounts(t, c).ctx()
		client := stub.NewLeaseClient(c.leader())
		granted := make(chan error)
		for id := range int64(leases) {
			go func() {
				_, err := client.LeaseGrant(root, &pb.LeaseGrantRequest{ID: id + 1, TTL: ttl})
				granted <- err
			}()
		}
		for range leases {
			require.NoError(t, <-granted)
		}

		stream, err := client.LeaseKeepAlive(root)
		require.NoError(t, err)
		for range 6 {
			time.Sleep(ttl * time.Second / 3)
			for id := range int64(leases) {
				require.NoError(t, stream.Send(&pb.LeaseKeepAliveRequest{ID: id + 1}))
				renewed, err := stream.Recv()
				require.NoError(t, err)
				require.EqualValues(t, ttl, renewed.TTL, "A7: lease %d expired while it waited for its turn", id+1)
			}
		}
	})
}

// A stream renews one lease at a time, so if each missing lease cost a round trip, the client's other leases could
// expire. Only a recent leadership transfer justifies that cost, and only for a fifth of an election timeout. See
// LEASE-MISSING in final/DIFFERS.md.
func TestRenewalsOfMissingLeasesShareARoundTrip(t *testing.T) {
	const roundTrip = 10 * time.Millisecond
	inCluster(t, roundTrip, 0, func(t *testing.T, c *cluster) {
		stream, err := stub.NewLeaseClient(c.leader()).LeaseKeepAlive(t.Context())
		require.NoError(t, err)
		roundTripsFor100 := func() float64 {
			start := time.Now()
			for id := range int64(100) {
				require.NoError(t, stream.Send(&pb.LeaseKeepAliveRequest{ID: id + 1}))
				resp, err := stream.Recv()
				require.NoError(t, err)
				require.Zero(t, resp.TTL)
			}
			return float64(time.Since(start)) / float64(roundTrip)
		}

		time.Sleep(time.Second)
		assert.InDelta(t, 1, roundTripsFor100(), 0.1, "in a healthy cluster")

		c.transferInVain(t)
		assert.InDelta(t, 20, roundTripsFor100(), 1.1, "during the transfer")

		time.Sleep(time.Minute)
		assert.InDelta(t, 1, roundTripsFor100(), 0.1, "a minute after the transfer has failed")
	})
}

// transferInVain starts a leadership transfer that never completes. The target has the whole log, so the leader
// tells it to campaign, but that message never arrives.
func (c *cluster) transferInVain(t *testing.T) {
	leader, target := c.members[slices.Index(c.conns, c.leader())], c.members[c.late]
	c.network.Cut(target.Cfg.Name)
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
	defer cancel()
	require.ErrorIs(t, leader.MoveLeader(ctx, target.ID()), etcdserver.ErrTimeoutLeaderTransfer)
}

// A lease has a second and a half left when its renewal is sent, behind those of 200 missing leases. It would expire
// if each of them waited for a round trip for as long as a transfer is recent.
func TestATransferDoesNotExpireALeaseBehindMissingOnes(t *testing.T) {
	const missing, live, ttl = 200, 201, 3
	inCluster(t, 20*time.Millisecond, 0, func(t *testing.T, c *cluster) {
		client := stub.NewLeaseClient(c.leader())
		_, err := client.LeaseGrant(t.Context(), &pb.LeaseGrantRequest{ID: live, TTL: ttl})
		require.NoError(t, err)
		stream, err := client.LeaseKeepAlive(t.Context())
		require.NoError(t, err)
		renew := func(id int64) int64 {
			require.NoError(t, stream.Send(&pb.LeaseKeepAliveRequest{ID: id}))
			resp, err := stream.Recv()
			require.NoError(t, err)
			return resp.TTL
		}

		time.Sleep(ttl * time.Second / 2)
		c.transferInVain(t)
		for id := range int64(missing) {
			require.Zero(t, renew(id+1))
		}
		require.EqualValues(t, ttl, renew(live))
	})
}

// A timedCall is a kind of call, with the number of round trips that etcd needs for it at the leader.
type timedCall struct {
	name       string
	roundTrips int
	do         func(ctx context.Context, c *grpc.ClientConn) error
}

func errorOf[Response any](_ Response, err error) error { return err }

var timedCalls = []timedCall{
	{"put", 1, func(ctx context.Context, c *grpc.ClientConn) error {
		return errorOf(stub.NewKVClient(c).Put(ctx, &pb.PutRequest{Key: []byte("k")}))
	}},
	{"get", 1, func(ctx context.Context, c *grpc.ClientConn) error {
		return errorOf(stub.NewKVClient(c).Range(ctx, &pb.RangeRequest{Key: []byte("k")}))
	}},
	{"compact", 1, func(ctx context.Context, c *grpc.ClientConn) error {
		status, err := stub.NewMaintenanceClient(c).Status(ctx, &pb.StatusRequest{})
		if err != nil {
			return err
		}
		return errorOf(stub.NewKVClient(c).Compact(ctx, &pb.CompactionRequest{Revision: status.Header.Revision}))
	}},
	{"grant a lease", 1, func(ctx context.Context, c *grpc.ClientConn) error {
		return errorOf(stub.NewLeaseClient(c).LeaseGrant(ctx, &pb.LeaseGrantRequest{TTL: 100}))
	}},
	{"ask for a lease's time to live", 0, func(ctx context.Context, c *grpc.ClientConn) error {
		return errorOf(stub.NewLeaseClient(c).LeaseTimeToLive(ctx, &pb.LeaseTimeToLiveRequest{ID: 1}))
	}},
	// This is the one exception, because etcd needs none. See LEASE-MISSING in final/DIFFERS.md.
	{"learn that a lease does not exist", 1, func(ctx context.Context, c *grpc.ClientConn) error {
		return errorOf(stub.NewLeaseClient(c).LeaseTimeToLive(ctx, &pb.LeaseTimeToLiveRequest{ID: 2}))
	}},
	{"list the leases", 0, func(ctx context.Context, c *grpc.ClientConn) error {
		return errorOf(stub.NewLeaseClient(c).LeaseLeases(ctx, &pb.LeaseLeasesRequest{}))
	}},
	{"create a watcher", 0, func(ctx context.Context, c *grpc.ClientConn) error {
		return watchOnce(ctx, c, 0)
	}},
	{"list the alarms", 1, func(ctx context.Context, c *grpc.ClientConn) error {
		return errorOf(stub.NewMaintenanceClient(c).Alarm(ctx, &pb.AlarmRequest{}))
	}},
	{"hash the keys", 0, func(ctx context.Context, c *grpc.ClientConn) error {
		return errorOf(stub.NewMaintenanceClient(c).HashKV(ctx, &pb.HashKVRequest{}))
	}},
	{"add a role", 1, func(ctx context.Context, c *grpc.ClientConn) error {
		name := fmt.Sprint("role-", time.Now().UnixNano())
		return errorOf(stub.NewAuthClient(c).RoleAdd(ctx, &pb.AuthRoleAddRequest{Name: name}))
	}},
}

// The table timedCalls lists how many round trips between members etcd needs for each call. Only those round
// trips take virtual time, so the duration of a call shows how many it made.
func TestCallsNeedNoMoreRoundTripsThanInEtcd(t *testing.T) {
	const roundTrip = 70 * time.Millisecond // the calls overlap with the heartbeats in every possible way
	inCluster(t, roundTrip, 0, func(t *testing.T, c *cluster) {
		root := newAccounts(t, c).ctx()
		_, err := stub.NewLeaseClient(c.leader()).LeaseGrant(root, &pb.LeaseGrantRequest{ID: 1, TTL: 100})
		require.NoError(t, err)

		for range 10 {
			for _, call := range timedCalls {
				start := time.Now()
				require.NoError(t, call.do(root, c.leader()), call.name)
				roundTrips := float64(time.Since(start)) / float64(roundTrip)
				require.InDelta(t, call.roundTrips, roundTrips, 0.1, "round trips to %s", call.name)
			}
		}
	})
}

// A member can reject a serializable read without permission, and a put with an expired token, from its own
// state. The members are 50 ms apart, so virtual time would pass if it asked the others first.
func TestAMemberRejectsWhatItCanWithoutAskingTheOthers(t *testing.T) {
	inCluster(t, 50*time.Millisecond, 0, func(t *testing.T, c *cluster) {
		a := newAccounts(t, c)
		a.add("al") // This user has no permissions.
		al := with(t.Context(), a.signIn("al"))
		time.Sleep(time.Second)
		kv := stub.NewKVClient(c.leader())

		start := time.Now()
		_, err := kv.Range(al, &pb.RangeRequest{Key: []byte("k"), Serializable: true})
		assert.True(t, isRefusal(err), "a serializable read without permission: %v", err)
		_, err = kv.Put(with(t.Context(), "expired.1"), &pb.PutRequest{Key: []byte("k")})
		assert.True(t, isRefusal(err), "a put with an expired token: %v", err)
		assert.Zero(t, time.Since(start))
	})
}
