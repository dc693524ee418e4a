package clientv3

import (
	"context"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/support/memnet"
	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch08-client/v3rpc/codec"
	"insideetcd/ch08-client/v3rpc/stub"
)

// slowLessor renews leases one after another, as a member does. Each renewal takes the duration each.
type slowLessor struct {
	stub.UnimplementedLeaseServer
	each     time.Duration
	requests atomic.Int64
}

func (s *slowLessor) LeaseKeepAlive(stream stub.Lease_LeaseKeepAliveServer) error {
	for {
		r, err := stream.Recv()
		if err != nil {
			return err
		}
		s.requests.Add(1)
		select {
		case <-time.After(s.each):
		case <-stream.Context().Done():
		}
		if err := stream.Send(&pb.LeaseKeepAliveResponse{ID: r.ID, TTL: 60}); err != nil {
			return err
		}
	}
}

// clientOf returns a client that is connected to lessor in memory, so that the test can run in virtual time.
func clientOf(t *testing.T, lessor *slowLessor) *Client {
	host := memnet.New().Host("127.0.0.1")
	l, err := host.Listen("127.0.0.1:2379")
	require.NoError(t, err)
	s := grpc.NewServer(grpc.ForceServerCodecV2(codec.Codec{}))
	stub.RegisterLeaseServer(s, lessor)
	go func() { _ = s.Serve(l) }()
	t.Cleanup(s.Stop)
	dial := func(ctx context.Context, _ string) (net.Conn, error) {
		return host.DialContext(ctx, "", l.Addr().String())
	}
	return open(t, Config{
		Endpoints:   []string{"127.0.0.1:2379"},
		DialOptions: []grpc.DialOption{grpc.WithContextDialer(dial)},
	})
}

// The client must not give up on a lease while the member is still responding to the renewals of other leases. Here
// the member needs 15 s to renew all leases once, although the client normally waits only 6 s for a first response.
// K1 and K3 are invariants in keepalive_core.go.
func TestManyLeasesAreKeptAlive(t *testing.T) {
	leases := 300
	if testenv.All() {
		leases = 20_000
	}
	synctest.Test(t, func(t *testing.T) {
		lessor := &slowLessor{each: 15 * time.Second / time.Duration(leases)}
		c := clientOf(t, lessor)
		channels := make([]<-chan *LeaseKeepAliveResponse, leases)
		for i := range channels {
			var err error
			channels[i], err = c.KeepAlive(t.Context(), LeaseID(i+1))
			require.NoError(t, err)
		}
		for round := range 4 { // Four rounds take longer than the TTL of 60 s.
			for i, responses := range channels {
				require.NotNil(t, <-responses, "K3: the channel of lease %d was closed in round %d", i+1, round)
			}
		}
		require.EqualValues(t, 4*leases, lessor.requests.Load(), "K1: one request for each response")
	})
}

// By default, the client waits 6 s for a first response (see newKeeper, and invariant K3 in keepalive_core.go).
// This member would take an hour, so the client closes the channel.
func TestLeasesAreAbandonedWhenTheMemberIsSilent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		responses, err := clientOf(t, &slowLessor{each: time.Hour}).KeepAlive(t.Context(), 1)
		require.NoError(t, err)
		require.Nil(t, <-responses)
		require.Equal(t, 6*time.Second, time.Since(start), "K3: the client gives up if no first response arrives")
	})
}
