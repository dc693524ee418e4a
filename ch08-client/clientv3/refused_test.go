package clientv3_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"

	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch07-server/auth"
	"insideetcd/ch08-client/clientv3"
)

// tenant is a member with authentication on, and a client of the user "app". That user may read and write
// the keys under "kept/" and "lost/".
type tenant struct {
	t         *testing.T
	root, app *clientv3.Client
	streams   atomic.Int64 // how many streams app has opened
}

func startTenant(t *testing.T) *tenant { return startTenantWithTokens(t, "simple") }

// startTenantWithTokens is like startTenant, with the given value for the flag --auth-token.
func startTenantWithTokens(t *testing.T, tokens string) *tenant {
	c := newTestCluster(t)
	cfg := c.Config(t.TempDir(), "m1", "m1")
	cfg.BcryptCost = auth.MinBcryptCost
	cfg.TokenProvider = must(auth.NewTokenProvider(tokens, 0))
	<-c.serve(cfg).ReadyNotify()
	return newTenant(t, "m1:2379", c.connect)
}

func newTenant(t *testing.T, endpoint string, connect func(clientv3.Config) *clientv3.Client) *tenant {
	ctx, endpoints := t.Context(), []string{endpoint}
	n := &tenant{t: t, root: connect(clientv3.Config{Endpoints: endpoints})}
	for _, name := range []string{"root", "app"} {
		must(n.root.UserAdd(ctx, name, "secret"))
		must(n.root.RoleAdd(ctx, name))
		must(n.root.UserGrantRole(ctx, name, name))
	}
	n.grant("kept/")
	n.grant("lost/")
	must(n.root.AuthEnable(ctx))

	count := grpc.WithChainStreamInterceptor(func(
		ctx context.Context, desc *grpc.StreamDesc, conn *grpc.ClientConn,
		method string, open grpc.Streamer, options ...grpc.CallOption,
	) (grpc.ClientStream, error) {
		n.streams.Add(1)
		return open(ctx, desc, conn, method, options...)
	})
	n.root = connect(clientv3.Config{Endpoints: endpoints, Username: "root", Password: "secret"})
	n.app = connect(clientv3.Config{
		Endpoints: endpoints, Username: "app", Password: "secret", DialOptions: []grpc.DialOption{count},
	})
	return n
}

func (n *tenant) grant(prefix string) {
	readWrite := clientv3.PermissionType(clientv3.PermReadWrite)
	must(n.root.RoleGrantPermission(n.t.Context(), "app", prefix, clientv3.GetPrefixRangeEnd(prefix), readWrite))
}

func (n *tenant) revoke(prefix string) {
	must(n.root.RoleRevokePermission(n.t.Context(), "app", prefix, clientv3.GetPrefixRangeEnd(prefix)))
}

// register puts count keys under prefix, each with a lease of 6 s that is kept alive.
func (n *tenant) register(prefix string, count int) (channels []<-chan *clientv3.LeaseKeepAliveResponse) {
	for i := range count {
		lease, renewed := keepAlive(n.t, n.app, 6)
		must(n.app.Put(n.t.Context(), fmt.Sprint(prefix, i), "", clientv3.WithLease(lease)))
		channels = append(channels, renewed)
	}
	return channels
}

func (n *tenant) count(prefix string) int {
	return int(must(n.root.Get(n.t.Context(), prefix, clientv3.WithPrefix())).Count)
}

// A member refuses a renewal by ending the stream that all leases share. The other leases must survive, even if
// so many are refused ahead of them that a pause after each stream would take longer than the TTL.
func TestRefusedLeasesDoNotStarveTheOthers(t *testing.T) {
	for _, refused := range []int{1, 30} {
		synctest.Test(t, func(t *testing.T) {
			n := startTenant(t)
			lost := n.register("lost/", refused)
			time.Sleep(10 * time.Millisecond) // so that these leases are always the most urgent ones
			kept := n.register("kept/", 20)

			n.revoke("lost/")
			time.Sleep(20 * time.Second)
			require.Equal(t, 20, n.count("kept/"), "K4: %d refused leases do not hold up the others", refused)
			require.Zero(t, n.count("lost/"))
			for _, renewed := range kept {
				require.False(t, isClosed(renewed))
			}
			for _, renewed := range lost {
				require.True(t, isClosed(renewed), "K2: a refused lease is abandoned at its deadline")
			}
			require.LessOrEqual(t, int(n.streams.Load()), 1+11*refused, "at most two attempts per second, for 5 s")
		})
	}
}

// The permission is missing from second 0 to second 4, so the renewal at second 2 is refused.
func TestARefusedLeaseSurvivesIfThePermissionReturnsInTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := startTenant(t)
		renewed := n.register("lost/", 1)[0]
		n.revoke("lost/")
		time.Sleep(4 * time.Second)
		n.grant("lost/")
		time.Sleep(20 * time.Second)
		require.Equal(t, 1, n.count("lost/"))
		require.False(t, isClosed(renewed))
	})
}

// A lease that is refused from the start has no known TTL. The responses for other leases must not make the
// client wait for it forever (invariant K3 in keepalive_core.go).
func TestALeaseThatIsAlwaysRefusedIsAbandoned(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := startTenant(t)
		n.register("kept/", 1)
		foreign := must(n.root.Grant(t.Context(), 3600)).ID
		must(n.root.Put(t.Context(), "foreign", "", clientv3.WithLease(foreign)))

		renewed := must(n.app.KeepAlive(t.Context(), foreign))
		time.Sleep(10 * time.Second)
		require.True(t, isClosed(renewed))
		require.Equal(t, 1, n.count("kept/"))
	})
}

// The member refuses a watch because of its key, and later another one because the client's token is no longer
// valid and its password has changed. Neither refusal ends the watch that is already running on the same stream.
func TestRefusedWatchesDoNotEndTheOthers(t *testing.T) {
	t.Run("our server", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) { refuseWatches(t, startTenant(t)) })
	})
	t.Run("Debian's etcd", func(t *testing.T) {
		server := testenv.StartReference(t, t.TempDir(), "--bcrypt-cost=4")
		connectTo := func(cfg clientv3.Config) *clientv3.Client { return connect(t, cfg) }
		refuseWatches(t, newTenant(t, server.ClientAddr, connectTo))
	})
}

func refuseWatches(t *testing.T, n *tenant) {
	ctx := t.Context()
	running := n.app.Watch(ctx, "kept/a")
	requireRunning := func() {
		t.Helper()
		must(n.root.Put(ctx, "kept/a", ""))
		r := <-running
		require.NoError(t, r.Err())
		require.Len(t, r.Events, 1)
	}

	refusal := <-n.app.Watch(ctx, "foreign")
	require.ErrorContains(t, refusal.Err(), "permission denied")
	requireRunning()

	must(n.root.UserChangePassword(ctx, "app", "another"))
	refusal = <-n.app.Watch(ctx, "kept/b")
	require.ErrorContains(t, refusal.Err(), "invalid auth token")
	requireRunning()
}

// Any change to users or roles makes a signed token outdated, so the next watch needs a new stream. The first
// watch has been idle since before a compaction, and would not survive a move to that stream.
func TestOpeningAWatchEndsNoOtherWatch(t *testing.T) {
	secret := filepath.Join(t.TempDir(), "secret")
	require.NoError(t, os.WriteFile(secret, []byte("secret"), 0o600))

	synctest.Test(t, func(t *testing.T) {
		n, ctx := startTenantWithTokens(t, "jwt,sign-method=HS256,priv-key="+secret), t.Context()
		watches := []clientv3.WatchChan{n.app.Watch(ctx, "kept/a")}
		must(n.root.Put(ctx, "other", ""))
		must(n.root.Compact(ctx, must(n.root.Put(ctx, "other", "")).Header.Revision))
		must(n.root.RoleAdd(ctx, "unrelated"))

		for range 10 {
			watches = append(watches, n.app.Watch(ctx, "kept/a"))
		}
		require.LessOrEqual(t, n.streams.Load(), int64(3), "the new watches share a stream")

		time.Sleep(time.Second)
		must(n.root.Put(ctx, "kept/a", ""))
		for _, watch := range watches {
			r := <-watch
			require.NoError(t, r.Err())
			require.Len(t, r.Events, 1)
		}

		require.NoError(t, n.app.RequestProgress(ctx))
		for _, watch := range watches {
			r := <-watch
			require.True(t, r.IsProgressNotify(), "the request reaches both streams")
		}
	})
}

// Each watch outlives its token, and so keeps a stream open. At the limit of 16 streams, a new watch fails as it
// does in etcd's client, until one of the streams is no longer needed.
func TestOutdatedTokensLeaveFewStreamsBehind(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := startTenant(t)
		watch := func(ctx context.Context) error {
			r := <-n.app.Watch(ctx, "kept/a", clientv3.WithCreatedNotify())
			time.Sleep(auth.DefaultTokenTTL + 2*time.Second)
			return r.Err()
		}

		first, cancelFirst := context.WithCancel(t.Context())
		require.NoError(t, watch(first))
		for range 15 {
			require.NoError(t, watch(t.Context()))
		}
		require.ErrorContains(t, watch(t.Context()), "invalid auth token")

		cancelFirst()
		synctest.Wait()
		require.NoError(t, watch(t.Context()))
	})
}
