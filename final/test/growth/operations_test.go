package growth

import (
	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/v3rpc/stub"
)

// An operation is something that a client does, and whose cost is measured.
type operation struct {
	name    string
	prepare func(f *fixture) // runs before each call of run and is not measured; may be nil
	run     func(f *fixture)
}

var operations = []operation{
	{name: "get", run: get},
	{name: "get-old-revision", run: getOldRevision},
	{name: "get-page", run: getPage},
	{name: "get-page-ascending", run: getPageAscending},
	{name: "put", run: put},
	{name: "put-with-lease", run: putWithLease},
	{name: "txn", run: txn},
	{name: "watch", run: watchAndCancel},
	{name: "watch-from-past", prepare: put, run: watchFromPast},
	{name: "event", run: deliverEvent},
	{name: "event-after-auth-change", prepare: changeAnotherUser, run: deliverEvent},
	{name: "lease-renew", run: renewLease},
	{name: "lease-time-to-live", run: timeToLive},
	{name: "lease-list", run: listLeases},
	{name: "lease-revoke", prepare: grantLeaseWithKeys, run: revokeLease},
	{name: "lease-grant", run: grantLease}, // This comes last because it leaves its leases behind.
}

func get(f *fixture) {
	f.must(f.client.Get(f.ctx, busyKey))
}

func getOldRevision(f *fixture) {
	f.must(f.client.Get(f.ctx, busyKey, clientv3.WithRev(f.firstRevision)))
}

// getPage reads the first keys of a directory. The response also counts all keys in the directory, so
// the member visits each of them in its index, even the deleted ones. The cost therefore grows, as it does in etcd.
func getPage(f *fixture) {
	f.must(f.client.Get(f.ctx, directory, clientv3.WithPrefix(), clientv3.WithLimit(pageSize)))
}

// getPageAscending is getPage with an explicit order, as clients in other languages send it. It uses the
// gRPC stub because the Go client would leave the order out.
func getPageAscending(f *fixture) {
	f.must(stub.NewKVClient(f.client.ActiveConnection()).Range(f.ctx, &pb.RangeRequest{
		Key:       []byte(directory),
		RangeEnd:  []byte(clientv3.GetPrefixRangeEnd(directory)),
		Limit:     pageSize,
		SortOrder: pb.RangeRequest_ASCEND,
	}))
}

func put(f *fixture) {
	resp, err := f.client.Put(f.ctx, busyKey, value)
	f.check(err)
	f.lastRevision = resp.Header.Revision
}

func putWithLease(f *fixture) {
	f.must(f.client.Put(f.ctx, leasedKey, value, clientv3.WithLease(f.lease)))
}

// txn compares one key, writes another one with a lease, and reads the first.
func txn(f *fixture) {
	exists := clientv3.Compare(clientv3.Version(busyKey), ">", 0)
	write := clientv3.OpPut(leasedKey, value, clientv3.WithLease(f.lease))
	f.must(f.client.Txn(f.ctx).If(exists).Then(write, clientv3.OpGet(busyKey)).Commit())
}

// watchAndCancel creates a watcher. It also cancels it, so that the number of watchers stays the same.
func watchAndCancel(f *fixture) {
	events, cancel := f.watch(f.ctx, directory, clientv3.WithPrefix(), clientv3.WithCreatedNotify())
	defer cancel()
	f.receive(events)
}

// watchFromPast creates a watcher that has missed one event, and waits for that event.
func watchFromPast(f *fixture) {
	events, cancel := f.watch(f.ctx, busyKey, clientv3.WithRev(f.lastRevision), clientv3.WithPrevKV())
	defer cancel()
	f.receive(events)
}

// deliverEvent writes a key, and waits until all of its watchers have received the event.
func deliverEvent(f *fixture) {
	f.must(f.client.Put(f.ctx, watchedKey, value))
	for _, events := range f.watchers {
		f.receive(events)
	}
}

// changeAnotherUser advances the auth revision without changing what the client may do.
func changeAnotherUser(f *fixture) {
	f.must(f.admin.UserAddWithOptions(f.ctx, "guest", "", noPassword))
	f.must(f.admin.UserDelete(f.ctx, "guest"))
}

func renewLease(f *fixture) {
	f.must(f.client.KeepAliveOnce(f.ctx, f.lease))
}

func timeToLive(f *fixture) {
	f.must(f.client.TimeToLive(f.ctx, f.lease))
}

func listLeases(f *fixture) {
	f.must(f.client.Leases(f.ctx))
}

func grantLease(f *fixture) {
	f.grant()
}

func grantLeaseWithKeys(f *fixture) {
	f.leaseToRevoke = f.grant()
	f.putKeys(numbered("app/session/", f.keysPerLease), clientv3.WithLease(f.leaseToRevoke))
}

func revokeLease(f *fixture) {
	f.must(f.client.Revoke(f.ctx, f.leaseToRevoke))
}
