package clientv3_test

import (
	"context"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/version"
	"insideetcd/ch07-server/etcdserver"
	"insideetcd/ch07-server/etcdserver/servertest"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/v3rpc"
	"insideetcd/ch08-client/v3rpc/rpctypes"
	"insideetcd/ch08-client/v3rpc/stub"
)

// A learner rejects most calls before they have any effect, with a status code that depends on its
// version. A client that has another endpoint sends the call there, even if it is a write.
func TestCallsThatALearnerRejectsGoToTheNextEndpoint(t *testing.T) {
	for reported, code := range map[string]codes.Code{"3.4.45": codes.Unavailable, "3.6.0": codes.FailedPrecondition} {
		synctest.Test(t, func(t *testing.T) {
			c := startWithLearner(t, version.MustParse(reported))
			ctx := t.Context()

			alone := c.client("learner:2379")
			_, err := stub.NewKVClient(alone.ActiveConnection()).Put(ctx, &pb.PutRequest{Key: []byte("a")})
			require.Equal(t, code, status.Code(err), reported)
			_, err = alone.Put(ctx, "a", "1")
			require.ErrorIs(t, err, rpctypes.ErrNotSupportedForLearner, "there is no other endpoint to try")

			// The client alternates between the endpoints, and the last attempt of each call goes to the voter.
			// So every call after the first put tries the learner first.
			client := c.client("voter:2379", "learner:2379")
			_, err = client.Put(ctx, "a", "1")
			require.NoError(t, err, reported)
			synctest.Wait()
			_, err = client.Put(ctx, "a", "2")
			require.NoError(t, err, reported)
			lease, err := client.Grant(ctx, 60)
			require.NoError(t, err, reported)
			_, err = client.KeepAliveOnce(ctx, lease.ID)
			require.NoError(t, err, reported)
			got, err := client.Get(ctx, "a")
			require.NoError(t, err, reported)
			require.EqualValues(t, 2, got.Kvs[0].Version, "each put took effect once")
			watched := <-client.Watch(ctx, "a", clientv3.WithRev(1))
			require.NoError(t, watched.Err(), reported)
			require.NotEmpty(t, watched.Events)
		})
	}
}

// testCluster runs members and their clients on a network in memory.
type testCluster struct {
	*servertest.Cluster
	t       *testing.T
	members map[string]*etcdserver.EtcdServer
}

func newTestCluster(t *testing.T) testCluster {
	// The first call of TempDir schedules the removal of all the test's directories. Cleanups run in reverse
	// order, so this call makes sure that the members have closed their files by then.
	t.TempDir()

	c := testCluster{servertest.New(), t, map[string]*etcdserver.EtcdServer{}}
	t.Cleanup(func() {
		c.Close()
		time.Sleep(time.Minute) // lets the members' connections time out
	})
	return c
}

// startWithLearner starts the members "voter" and "learner". The learner reports the given version.
func startWithLearner(t *testing.T, reported version.Version) testCluster {
	c := newTestCluster(t)
	<-c.serve(c.Config(t.TempDir(), "voter", "voter")).ReadyNotify()
	synctest.Wait() // no member can join until the voter has set the cluster version
	_, err := c.client("voter:2379").MemberAddAsLearner(t.Context(), servertest.PeerURLs("learner"))
	require.NoError(t, err)

	cfg := c.Config(t.TempDir(), "learner", "voter", "learner")
	cfg.NewCluster = false
	cfg.EmulatedVersion = reported
	<-c.serve(cfg).ReadyNotify()
	return c
}

func (c testCluster) serve(cfg etcdserver.ServerConfig) *etcdserver.EtcdServer {
	member, err := c.Start(cfg)
	require.NoError(c.t, err)
	c.members[cfg.Name] = member

	l, err := c.Network().Host(cfg.Name).Listen(cfg.Name + ":2379")
	require.NoError(c.t, err)
	server := v3rpc.NewServer(member, v3rpc.Options{Logger: cfg.Logger})
	go func() { _ = server.Serve(l) }()
	c.t.Cleanup(server.Stop)
	return member
}

func (c testCluster) client(endpoints ...string) *clientv3.Client {
	return c.connect(clientv3.Config{Endpoints: endpoints})
}

func (c testCluster) connect(cfg clientv3.Config) *clientv3.Client {
	dial := grpc.WithContextDialer(func(ctx context.Context, addr string) (net.Conn, error) {
		return c.Network().Host("client").DialContext(ctx, "tcp", addr)
	})
	cfg.DialOptions = append(cfg.DialOptions, dial)
	client, err := clientv3.New(cfg)
	require.NoError(c.t, err)
	c.t.Cleanup(func() { _ = client.Close() })
	return client
}
