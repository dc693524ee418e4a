package clientv3_test

// Programs that were written for etcd's own client rely on the details that these tests check. The tests
// use only names that both clients have.

import (
	"context"
	"fmt"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"insideetcd/ch01-intro/api/authpb"
	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch01-intro/support/testenv/loopback"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/clientv3/concurrency"
	"insideetcd/ch08-client/clientv3/namespace"
	"insideetcd/ch08-client/clientv3/naming/endpoints"
	"insideetcd/ch08-client/v3rpc/rpctypes"
	"insideetcd/ch08-client/v3rpc/v3rpctest"
)

// connect returns a client for cfg. If cfg has no endpoints, connect starts a member for it.
func connect(t *testing.T, cfg clientv3.Config) *clientv3.Client {
	t.Helper()
	if cfg.Endpoints == nil {
		cfg.Endpoints = []string{v3rpctest.Start(t)}
	}
	client, err := clientv3.New(cfg)
	require.NoError(t, err)
	t.Cleanup(func() { _ = client.Close() })
	return client
}

// must returns the result of a call that is not expected to fail.
func must[T any](result T, err error) T {
	if err != nil {
		panic(err)
	}
	return result
}

func TestATimeoutIsExactlyTheErrorOfTheContext(t *testing.T) {
	unused := loopback.Free(t)
	client := connect(t, clientv3.Config{Endpoints: []string{unused}})
	for name, call := range map[string]func(context.Context) (any, error){
		"Get":           func(ctx context.Context) (any, error) { return client.Get(ctx, "a") },
		"Txn":           func(ctx context.Context) (any, error) { return client.Txn(ctx).Commit() },
		"Status":        func(ctx context.Context) (any, error) { return client.Status(ctx, unused) },
		"KeepAliveOnce": func(ctx context.Context) (any, error) { return client.KeepAliveOnce(ctx, 1) },
		"Snapshot":      func(ctx context.Context) (any, error) { return client.Snapshot(ctx) },
	} {
		ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
		_, err := call(ctx)
		cancel()
		require.Equal(t, context.DeadlineExceeded, err, name)
	}
}

func TestATransactionCanBeCommittedTwice(t *testing.T) {
	txn := connect(t, clientv3.Config{}).Txn(t.Context()).Then(clientv3.OpPut("a", "1"))
	first := must(txn.Commit())
	require.Equal(t, first.Header.Revision+1, must(txn.Commit()).Header.Revision)
}

// The client itself rejects an unknown sort target and an invalid peer URL, because either would crash etcd
// 3.4. No server is listening, so a call that tried to send its request would time out instead.
func TestRequestsThatWouldCrashAnOldServerAreNotSent(t *testing.T) {
	client := connect(t, clientv3.Config{Endpoints: []string{loopback.Free(t)}})
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	_, err := client.Get(ctx, "a", clientv3.WithSort(99, clientv3.SortAscend))
	require.Equal(t, rpctypes.ErrInvalidSortOption, err)
	_, err = client.MemberUpdate(ctx, 1, []string{"ftp://a:1"})
	require.ErrorContains(t, err, "ftp://a:1")
}

func TestRenewingAMissingLeaseReturnsAResponseToo(t *testing.T) {
	r, err := connect(t, clientv3.Config{}).KeepAliveOnce(t.Context(), 12345)
	require.Equal(t, rpctypes.ErrLeaseNotFound, err)
	require.Zero(t, r.TTL)
}

// After Close, Watch and KeepAlive return closed channels, so that a loop over them ends. A second Close
// returns context.Canceled, and Get fails with an error that IsConnCanceled recognizes.
func TestAClosedClientReturnsClosedChannels(t *testing.T) {
	client := connect(t, clientv3.Config{})
	require.NoError(t, client.Close())
	require.Equal(t, context.Canceled, client.Close())

	_, open := <-client.Watch(t.Context(), "a")
	require.False(t, open)

	renewed, err := client.KeepAlive(t.Context(), 1)
	require.Error(t, err)
	require.NotNil(t, renewed)
	_, open = <-renewed
	require.False(t, open)

	_, err = client.Get(t.Context(), "a")
	require.True(t, clientv3.IsConnCanceled(err))
	require.False(t, clientv3.IsConnCanceled(rpctypes.ErrNoLeader))
}

// Some programs put a short timeout into Config.Context, meaning it to limit only New.
func TestWatchesAndRenewalsOutliveTheContextOfTheConfig(t *testing.T) {
	parent, cancel := context.WithCancel(t.Context())
	client := connect(t, clientv3.Config{Context: parent})
	changes := client.Watch(t.Context(), "a")
	cancel()

	lease := must(client.Grant(t.Context(), 60))
	require.NotNil(t, <-must(client.KeepAlive(t.Context(), lease.ID)))
	must(client.Put(t.Context(), "a", "1"))
	require.Len(t, (<-changes).Events, 1)
	require.NoError(t, client.Close())
}

// A custom dialer must be given an address that it can dial as it is, and a stream interceptor must see the
// values in the context that was passed to Watch.
func TestDialOptionsSeeTheAddressAndTheValuesOfTheContext(t *testing.T) {
	type tenantKey struct{}
	tenants := make(chan any, 1)
	dial := func(ctx context.Context, address string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "tcp", address)
	}
	intercept := func(
		ctx context.Context, desc *grpc.StreamDesc, conn *grpc.ClientConn, method string,
		next grpc.Streamer, opts ...grpc.CallOption,
	) (grpc.ClientStream, error) {
		tenants <- ctx.Value(tenantKey{})
		return next(ctx, desc, conn, method, opts...)
	}
	client := connect(t, clientv3.Config{
		DialOptions: []grpc.DialOption{grpc.WithContextDialer(dial), grpc.WithChainStreamInterceptor(intercept)},
	})

	ctx, cancel := context.WithTimeout(context.WithValue(t.Context(), tenantKey{}, "blue"), 20*time.Second)
	defer cancel()
	require.True(t, (<-client.Watch(ctx, "a", clientv3.WithCreatedNotify())).Created)
	require.Equal(t, "blue", <-tenants)
}

// The server rejects a negative start revision with the same error as a compacted one.
func TestARejectedWatchDoesNotCountAsCreated(t *testing.T) {
	client := connect(t, clientv3.Config{})
	r := <-client.Watch(t.Context(), "a", clientv3.WithRev(-1), clientv3.WithCreatedNotify())
	require.False(t, r.Created)
	require.True(t, r.Canceled)
	require.Equal(t, rpctypes.ErrCompacted, r.Err())
}

// A user name without a password does not make New sign in, so New succeeds without a server. RejectOldCluster
// makes New ask for the version, which times out without a server and succeeds with one.
func TestNewMakesCallsOnlyIfTheConfigAsksForThem(t *testing.T) {
	nowhere := []string{loopback.Free(t)}
	connect(t, clientv3.Config{Endpoints: nowhere, Username: "without a password", DialTimeout: time.Second})

	cfg := clientv3.Config{Endpoints: nowhere, RejectOldCluster: true, DialTimeout: 20 * time.Millisecond}
	_, err := clientv3.New(cfg)
	require.Equal(t, context.DeadlineExceeded, err)
	connect(t, clientv3.Config{RejectOldCluster: true}) // Without endpoints, connect starts a server.
}

// Changing the password invalidates the client's token. The next call signs in again with the old password, and
// must return the error of that sign-in.
func TestACallReportsWhyItsTokenCouldNotBeRenewed(t *testing.T) {
	ctx := t.Context()
	admin := connect(t, clientv3.Config{Endpoints: []string{testenv.StartReference(t, t.TempDir()).ClientAddr}})
	must(admin.UserAdd(ctx, "root", "old"))
	must(admin.UserGrantRole(ctx, "root", "root"))
	must(admin.AuthEnable(ctx))

	client := connect(t, clientv3.Config{Endpoints: admin.Endpoints(), Username: "root", Password: "old"})
	must(client.UserChangePassword(ctx, "root", "new"))
	_, err := client.Get(ctx, "a")
	require.Equal(t, rpctypes.ErrAuthFailed, err)
}

// In a watch or a transaction, the empty key stands for the prefix "app/" itself. A plain Put still rejects it.
func TestTheEmptyKeyInANamespaceStandsForThePrefix(t *testing.T) {
	client := connect(t, clientv3.Config{})
	kv := namespace.NewKV(client.KV, "app/")
	changes := namespace.NewWatcher(client.Watcher, "app/").Watch(t.Context(), "", clientv3.WithPrefix())

	isEmpty := clientv3.Compare(clientv3.CreateRevision(""), "=", 0).WithPrefix()
	require.True(t, must(kv.Txn(t.Context()).If(isEmpty).Then(clientv3.OpPut("", "1")).Commit()).Succeeded)
	require.Empty(t, (<-changes).Events[0].Kv.Key)

	_, err := kv.Put(t.Context(), "", "2")
	require.Equal(t, rpctypes.ErrEmptyKey, err)
}

// The key "users/1" does not belong to the service "orders", so adding it fails with the gRPC code InvalidArgument.
func TestAnInvalidEndpointUpdateHasAStatusCode(t *testing.T) {
	orders := must(endpoints.NewManager(connect(t, clientv3.Config{}), "orders"))
	err := orders.AddEndpoint(t.Context(), "users/1", endpoints.Endpoint{Addr: "a:1"})
	require.Equal(t, codes.InvalidArgument, status.Code(err))
}

// Orphan stops renewing a session's lease, but does not revoke it, so the session can still lock. After Close
// has revoked the lease, unlocking still succeeds, but locking and closing again fail.
func TestAnOrphanedSessionCanLockWhileItsLeaseExists(t *testing.T) {
	session := must(concurrency.NewSession(connect(t, clientv3.Config{})))
	session.Orphan()
	mutex := concurrency.NewMutex(session, "lock")
	require.Empty(t, mutex.Key())
	require.NoError(t, mutex.Lock(t.Context()))
	locker := concurrency.NewLocker(session, "other")
	locker.Lock()

	require.NoError(t, session.Close())
	require.NotPanics(t, locker.Unlock)
	require.NoError(t, mutex.Unlock(t.Context()))
	require.Equal(t, "\x00", mutex.Key()) // etcd's client uses this placeholder after Unlock.
	require.Equal(t, rpctypes.ErrLeaseNotFound, mutex.Lock(t.Context()))
	require.Equal(t, rpctypes.ErrLeaseNotFound, mutex.TryLock(t.Context()))
	require.Equal(t, rpctypes.ErrLeaseNotFound, session.Close())
}

// A session that is waiting for a lock must still get it after its renewals have stopped, as long as its lease
// exists. This can happen after an outage, when the client has given up on a lease that the new leader has
// extended. The test stops the renewals by calling Session.Orphan.
func TestAWaiterKeepsItsPlaceAfterItsRenewalsHaveStopped(t *testing.T) {
	client := connect(t, clientv3.Config{})
	owner := concurrency.NewMutex(must(concurrency.NewSession(client)), "lock")
	require.NoError(t, owner.Lock(t.Context()))
	joined := client.Watch(t.Context(), "lock/", clientv3.WithPrefix())

	session := must(concurrency.NewSession(client))
	locked := make(chan error, 1)
	go func() { locked <- concurrency.NewMutex(session, "lock").Lock(t.Context()) }()
	<-joined
	session.Orphan()
	require.NoError(t, owner.Unlock(t.Context()))
	require.NoError(t, <-locked)
}

func TestASessionWhoseContextIsDoneLeavesItsLeaseToExpire(t *testing.T) {
	client := connect(t, clientv3.Config{})
	ctx, cancel := context.WithCancel(t.Context())
	session := must(concurrency.NewSession(client, concurrency.WithContext(ctx)))
	cancel()
	require.Equal(t, context.Canceled, session.Close())
	require.Positive(t, must(client.TimeToLive(t.Context(), session.Lease())).TTL)
}

func TestEventsPrintTheirContents(t *testing.T) {
	client := connect(t, clientv3.Config{})
	changes := client.Watch(t.Context(), "color")
	must(client.Put(t.Context(), "color", "red"))
	require.Regexp(t, `"color".*"red"`, fmt.Sprint((<-changes).Events))
}

// A handle from ResumeElection can do the work of the original. Proclaim and Resign each write one revision,
// which Header must then report.
func TestAResumedElectionKnowsItsLeaderAndItsLatestHeader(t *testing.T) {
	session := must(concurrency.NewSession(connect(t, clientv3.Config{})))
	first := concurrency.NewElection(session, "election")
	require.Empty(t, first.Key())
	require.NoError(t, first.Campaign(t.Context(), "a"))

	// etcd's package requires the trailing slash here, so ours has to accept it.
	resumed := concurrency.ResumeElection(session, "election/", first.Key(), first.Rev())
	require.Equal(t, first.Key(), string(must(resumed.Leader(t.Context())).Kvs[0].Key))
	require.NoError(t, resumed.Proclaim(t.Context(), "b"))
	require.Equal(t, first.Rev()+1, resumed.Header().GetRevision())
	require.NoError(t, resumed.Resign(t.Context()))
	require.Equal(t, first.Rev()+2, resumed.Header().GetRevision())
	require.Empty(t, resumed.Key())
}

// Observe first reads the current leader and then starts a watch. Between those two steps, one leader comes and
// goes, and another takes over. Observe must report both.
func TestAnObserverSeesALeaderThatResignsImmediately(t *testing.T) {
	client := connect(t, clientv3.Config{})
	election := concurrency.NewElection(must(concurrency.NewSession(client)), "election")
	client.Watcher = beforeFirstWatch{client.Watcher, sync.OnceFunc(func() {
		must(client.Put(t.Context(), "election/1", "brief"))
		must(client.Delete(t.Context(), "election/1"))
		must(client.Put(t.Context(), "election/2", "lasting"))
	})}

	leaders := election.Observe(t.Context())
	require.Equal(t, "brief", string((<-leaders).Kvs[0].Value))
	require.Equal(t, "lasting", string((<-leaders).Kvs[0].Value))
}

// beforeFirstWatch lets a test make changes between a read and the watch that follows it.
type beforeFirstWatch struct {
	clientv3.Watcher
	once func()
}

func (w beforeFirstWatch) Watch(ctx context.Context, key string, opts ...clientv3.OpOption) clientv3.WatchChan {
	w.once()
	return w.Watcher.Watch(ctx, key, opts...)
}

// Most programs were written when these constants had no prefix, and etcd 3.7 still has the old names.
func TestEnumValuesKeepTheirShortNames(t *testing.T) {
	require.Equal(t, "[PUT DELETE]", fmt.Sprint([]mvccpb.Event_EventType{mvccpb.PUT, mvccpb.DELETE}))
	permissions := []authpb.Permission_Type{authpb.READ, authpb.WRITE, authpb.READWRITE}
	require.Equal(t, "[READ WRITE READWRITE]", fmt.Sprint(permissions))
}
