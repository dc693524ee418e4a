package growth

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/url"
	"slices"
	"sync"
	"testing"

	"insideetcd/ch07-server/auth"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/final/embed"
)

const (
	authOff      = "auth-off" // not a user: authentication stays disabled
	root         = "root"
	ordinaryUser = "user" // may read and write the keys under app/ and jobs/
	password     = "secret"

	busyKey    = "app/busy"
	leasedKey  = "app/leased"
	watchedKey = "app/watched"
	directory  = "app/directory/"
	value      = "value"

	pageSize   = 10
	leaseTTL   = 3600 // seconds
	keysPerTxn = 20_000
)

var noPassword = &clientv3.UserAddOptions{NoPassword: true}

// A fixture is a running member, its clients, and the data that the operations need. Its methods fail
// the benchmark if a request fails.
type fixture struct {
	tb     testing.TB
	ctx    context.Context
	client *clientv3.Client // runs the operations
	admin  *clientv3.Client // changes users and roles

	firstRevision int64                // the revision at which busyKey was created
	lastRevision  int64                // the revision at which put last wrote busyKey
	watchers      []clientv3.WatchChan // the watchers of watchedKey
	lease         clientv3.LeaseID     // the lease that leasedKey is attached to
	leaseToRevoke clientv3.LeaseID
	keysPerLease  int // how many keys leaseToRevoke gets
}

// newFixture starts a member that runs until the benchmark ends, and connects to it as caller.
func newFixture(tb testing.TB, caller string) *fixture {
	f := &fixture{tb: tb, ctx: tb.Context(), keysPerLease: 1}
	endpoint := f.startMember()

	f.admin = f.connect(endpoint, authOff)
	f.addRole(ordinaryUser, "app/", "jobs/")
	for _, name := range []string{root, ordinaryUser} {
		f.must(f.admin.UserAdd(f.ctx, name, password))
		f.must(f.admin.UserGrantRole(f.ctx, name, name))
	}
	if caller != authOff {
		f.must(f.admin.AuthEnable(f.ctx))
		f.admin = f.connect(endpoint, root)
	}
	f.client = f.connect(endpoint, caller)

	put(f)
	f.firstRevision = f.lastRevision
	f.lease = f.grant()
	putWithLease(f)
	f.putKeys(numbered(directory+"last-", pageSize))
	addWatchersOfSameKey(f, 1)
	return f
}

// startMember starts a cluster of one member and returns its client endpoint.
func (f *fixture) startMember() string {
	anyPort := []url.URL{{Scheme: "http", Host: "127.0.0.1:0"}}
	cfg := embed.NewConfig()
	cfg.Dir = f.tb.TempDir()
	cfg.ListenClientUrls = anyPort
	cfg.ListenPeerUrls = anyPort
	cfg.Logger = slog.New(slog.DiscardHandler)
	cfg.UnsafeNoFsync = true
	cfg.BcryptCost = auth.MinBcryptCost
	cfg.MaxTxnOps = keysPerTxn
	cfg.ExperimentalEnableLeaseCheckpoint = true

	member, err := embed.StartEtcd(cfg)
	f.check(err)
	f.tb.Cleanup(member.Close)
	select {
	case <-member.ReadyNotify():
	case err := <-member.Err():
		f.tb.Fatal(err)
	}
	return member.Clients[0].Addr().String()
}

func (f *fixture) connect(endpoint, caller string) *clientv3.Client {
	cfg := clientv3.Config{Endpoints: []string{endpoint}}
	if caller != authOff {
		cfg.Username = caller
		cfg.Password = password
	}
	client, err := clientv3.New(cfg)
	f.check(err)
	f.tb.Cleanup(func() { _ = client.Close() })
	return client
}

// addRole adds a role that may read and write all keys with the given prefixes.
func (f *fixture) addRole(name string, prefixes ...string) {
	readWrite := clientv3.PermissionType(clientv3.PermReadWrite)
	f.must(f.admin.RoleAdd(f.ctx, name))
	for _, prefix := range prefixes {
		f.must(f.admin.RoleGrantPermission(f.ctx, name, prefix, clientv3.GetPrefixRangeEnd(prefix), readWrite))
	}
}

// putKeys writes keys in a few large transactions, which is much faster than one put for each.
func (f *fixture) putKeys(keys []string, opts ...clientv3.OpOption) {
	for chunk := range slices.Chunk(keys, keysPerTxn) {
		var puts []clientv3.Op
		for _, key := range chunk {
			puts = append(puts, clientv3.OpPut(key, value, opts...))
		}
		f.must(f.client.Txn(f.ctx).Then(puts...).Commit())
	}
}

func (f *fixture) grant() clientv3.LeaseID {
	resp, err := f.client.Grant(f.ctx, leaseTTL)
	f.check(err)
	return resp.ID
}

// watch creates a watcher, which lasts until it is canceled or ctx is done.
func (f *fixture) watch(ctx context.Context, key string, opts ...clientv3.OpOption) (clientv3.WatchChan, func()) {
	ctx, cancel := context.WithCancel(ctx)
	return f.client.Watch(ctx, key, opts...), cancel
}

// receive waits for the next response of a watcher.
func (f *fixture) receive(events clientv3.WatchChan) {
	resp, ok := <-events
	if !ok {
		f.tb.Fatal("the watch has ended")
	}
	f.check(resp.Err())
}

// concurrently sends a request n times from many goroutines, which lets the member batch them.
func (f *fixture) concurrently(n int, request func() error) {
	const workers = 100
	errs := make([]error, workers)
	var wg sync.WaitGroup
	for worker := range workers {
		wg.Go(func() {
			for i := worker; i < n && errs[worker] == nil; i += workers {
				errs[worker] = request()
			}
		})
	}
	wg.Wait()
	f.check(errors.Join(errs...))
}

// must takes the results of a request whose response is not needed.
func (f *fixture) must(_ any, err error) {
	f.check(err)
}

func (f *fixture) check(err error) {
	if err != nil {
		f.tb.Fatal(err)
	}
}

// numbered returns n names that consist of prefix and a number, in ascending order.
func numbered(prefix string, n int) []string {
	names := make([]string, n)
	for i := range names {
		names[i] = fmt.Sprintf("%s%07d", prefix, i)
	}
	return names
}
