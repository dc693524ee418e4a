package v3rpc

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/v3rpc/rpctypes"
	"insideetcd/ch08-client/v3rpc/stub"
)

// withShortTokens runs fn with a cluster whose signed tokens expire after 4 seconds. The user al may read and write
// the keys under s/.
func withShortTokens(t *testing.T, fn func(t *testing.T, c *cluster, a *accounts)) {
	secret := filepath.Join(t.TempDir(), "secret")
	require.NoError(t, os.WriteFile(secret, []byte("a secret that the members share"), 0o600))

	inClusterWithTokens(t, "jwt,sign-method=HS256,ttl=4s,priv-key="+secret, 0, 0, func(t *testing.T, c *cluster) {
		a := newAccounts(t, c)
		// Every change to users or roles invalidates the signed tokens, so root signs in again after each one.
		a.add("al")
		a.root = a.signIn("root")
		a.permit("s/", "s0")
		a.root = a.signIn("root")
		a.grant("al", "r")
		a.root = a.signIn("root")
		fn(t, c, a)
	})
}

// A stream keeps the token with which it was opened. Once that token is no longer valid, the stream gets no new
// watchers, but its existing watchers and renewals continue.
func TestANewWatcherNeedsAValidToken(t *testing.T) {
	for _, row := range []struct {
		name       string
		invalidate func(a *accounts)
		want       error
	}{
		{"the token expires", func(*accounts) { time.Sleep(7 * time.Second) }, rpctypes.ErrGRPCInvalidAuthToken},
		{"the user gets another role", func(a *accounts) { a.grant("al", "root") }, rpctypes.ErrGRPCAuthOldRevision},
	} {
		t.Run(row.name, func(t *testing.T) {
			withShortTokens(t, func(t *testing.T, _ *cluster, a *accounts) {
				a.put("s/leased", 7)
				al := with(t.Context(), a.signIn("al"))
				renewals, err := stub.NewLeaseClient(a.keys).LeaseKeepAlive(al)
				require.NoError(t, err)
				watch, err := stub.NewWatchClient(a.keys).Watch(al)
				require.NoError(t, err)
				next := func() *pb.WatchResponse {
					r, err := watch.Recv()
					require.NoError(t, err)
					return r
				}
				request := create(&pb.WatchCreateRequest{Key: []byte("s/a")})
				require.NoError(t, watch.Send(request))
				require.False(t, next().Canceled)
				time.Sleep(time.Millisecond) // the stream of renewals has been opened too

				row.invalidate(a)
				require.NoError(t, watch.Send(request))
				require.Equal(t, row.want.Error(), next().CancelReason, "a new watcher must be refused")

				// A change to the users makes the member check the existing watcher again.
				a.root = a.signIn("root")
				a.add("bo")
				a.root = a.signIn("root")
				a.put("s/a", 0)
				require.Contains(t, format(next()), "PUT s/a", "an existing watcher continues")
				require.NoError(t, renewals.Send(&pb.LeaseKeepAliveRequest{ID: 7}))
				_, err = renewals.Recv()
				require.NoError(t, err, "renewals continue")
			})
		})
	}
}

// The client's watches share one stream. When the member refuses a new watch because that stream's token has expired,
// the client signs in again and moves all of its watches to a new stream.
func TestTheClientCanAddAWatchAfterItsTokenHasExpired(t *testing.T) {
	withShortTokens(t, func(t *testing.T, c *cluster, a *accounts) {
		client, err := clientv3.New(clientv3.Config{
			Endpoints:   []string{"m0:2379"},
			DialOptions: []grpc.DialOption{c.dialers[0]},
			Username:    "al",
			Password:    "al",
		})
		require.NoError(t, err)
		defer client.Close()

		first := client.Watch(t.Context(), "s/", clientv3.WithPrefix())
		time.Sleep(7 * time.Second)
		a.root = a.signIn("root")
		a.put("s/before", 0)
		second := client.Watch(t.Context(), "s/after")
		a.put("s/after", 0)

		// A watch that catches up on the new stream may get several events in one response.
		receivedKeys := func(watch clientv3.WatchChan) (keys []string) {
			for !slices.Contains(keys, "s/after") {
				r := <-watch
				require.NoError(t, r.Err())
				require.NotEmpty(t, r.Events)
				for _, event := range r.Events {
					keys = append(keys, string(event.Kv.Key))
				}
			}
			return keys
		}
		require.Equal(t, []string{"s/after"}, receivedKeys(second))
		require.Equal(t, []string{"s/before", "s/after"}, receivedKeys(first),
			"the first watch must neither repeat nor miss an event")
	})
}
