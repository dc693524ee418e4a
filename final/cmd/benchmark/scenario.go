package main

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"sync/atomic"

	"google.golang.org/grpc"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/clientv3/concurrency"
	"insideetcd/ch08-client/v3rpc/stub"
)

// A scenario defines one operation, and the keys that must exist before the first one.
type scenario struct {
	name, does string
	// keys returns how many keys must exist before the load; nil = none.
	keys func(o *options) int
	// operate does operation number n (from 0, warm-up included) as client c.
	operate func(ctx context.Context, c *client, n int) error

	// weight is the work of one operation, in puts; 0 = 1.
	weight float64
	// clients limits the number of clients; 0 = no limit.
	clients int
	// valueSize is the default size of values in bytes; 0 = 256.
	valueSize int
	// watch opens options.watchers watchers of all keys, whose deliveries are counted; nil = none.
	watch func(ctx context.Context, fail context.CancelCauseFunc, l *load) (*watcherSet, error)
	// ownKeys gives each key one watcher instead, so that a put has one delivery.
	ownKeys bool
	// echo tells whether the echo (echo.go) can answer the operations.
	echo bool
	// fill puts the keys from first to last, excluding last, before the load; nil = with the v3
	// API.
	fill func(ctx context.Context, c *client, first, last int) error
	// flags are those of servers that are started for it, besides benchmarkFlags.
	flags []string
}

// adapted returns the options of a load of this scenario. Scenarios with expensive operations have
// fewer of them, so that all scenarios take about the same time.
func (s scenario) adapted(o options) *options {
	if o.valueSize == ownValueSize {
		o.valueSize = cmp.Or(s.valueSize, 256)
	}
	weight := cmp.Or(s.weight, 1)
	o.total = max(1, int(float64(o.total)/weight))
	o.warmup = int(math.Ceil(float64(o.warmup) / weight))
	if s.clients > 0 {
		o.clients = min(o.clients, s.clients)
	}
	return &o
}

// counted returns how much one operation counts: with watchers, the number of deliveries.
func (s scenario) counted(o *options) int {
	if s.watch != nil && !s.ownKeys {
		return o.watchers
	}
	return 1
}

var scenarios = []scenario{
	{name: "put", does: "put values under random keys", operate: put, echo: true},
	{name: "put-1", does: "the same, with one client", operate: put, weight: 8, clients: 1, echo: true},
	{name: "put-16k", does: "put values of 16 KiB", operate: put, weight: 5, valueSize: 16 << 10, echo: true},
	{name: "put-compact", does: "put, with a compaction every 5000 puts", keys: keySpace, operate: putAndCompact},
	{name: "get", does: "read random keys, linearizable", keys: keySpace, operate: get, echo: true},
	{name: "get-serializable", does: "read random keys, serializable", keys: keySpace, operate: getSerializable, echo: true},
	{name: "delete", does: "delete keys that exist, each once", keys: everyOperation, operate: deleteOne},
	{name: "txn-cas", does: "compare-and-swap: put if the key is as last seen, else read it", operate: compareAndSwap},
	{name: "mixed", does: "80% get, 20% put", keys: keySpace, operate: mixed},
	{name: "list", does: "read all keys in one answer", keys: keySpace, operate: list, weight: 200, clients: 4, valueSize: 1024},
	{name: "list-pages", does: "read all keys in pages of 500, at one revision", keys: keySpace, operate: listPages, weight: 200, clients: 4, valueSize: 1024},
	{name: "list-keys", does: "read all keys without their values in one answer", keys: keySpace, operate: listKeys, weight: 100, clients: 4, valueSize: 1024},
	{name: "list-count", does: "count all keys", keys: keySpace, operate: listCount, weight: 20, clients: 4, valueSize: 1024},
	{name: "watch", does: "put, and wait until every watcher of the prefix has the event; deliveries are counted", operate: putAndAwait, weight: 60, clients: 4, watch: watch},
	{name: "watch-own", does: "put, and wait for the event; each key has one watcher", operate: putAndAwait, weight: 1.5, watch: watch, ownKeys: true},
	{name: "lock", does: "all clients lock and unlock one lock", operate: lockAndUnlock, weight: 10},
	{name: "lease", does: "grant a lease, renew it once, revoke it", operate: grantRenewRevoke, weight: 2},
	{name: "lease-grant", does: "grant leases", operate: grant},
	{name: "keep-alive", does: "each client renews its lease, on its own stream", operate: keepAlive, weight: 0.25},
	{name: "v2-set", does: "set values under random keys, by the v2 API", operate: setV2, flags: enableV2},
	{name: "v2-get", does: "read random keys of the member's own tree, by the v2 API", keys: keySpace, fill: fillV2, operate: getV2, flags: enableV2},
	{name: "v2-watch", does: "watch, by the v2 API: each watcher is a connection", operate: setAndAwaitV2, weight: 100, clients: 4, watch: watchV2, flags: enableV2},
}

var enableV2 = []string{"--enable-v2"}

func keySpace(o *options) int       { return o.keySpaceSize }
func everyOperation(o *options) int { return o.warmup + o.total }

// client is one client of a load. Only one goroutine uses it.
type client struct {
	// Like etcd's client, it sends its requests to all members in turn. Otherwise the result of
	// one client would depend on whether its member leads.
	members []stub.KVClient
	kv      stub.KVClient // of this operation

	v2     *v2Client
	o      *options
	number int // from 0
	random *rand.Rand
	value  []byte

	seen     map[int]int64 // txn-cas: mod revisions of the keys that only this client changes
	watchers *watcherSet   // watch: all watchers of the load

	leases   stub.LeaseClient
	watch    stub.WatchClient
	lock     *concurrency.Mutex              // lock: the client's mutex
	requests *int64                          // lock: of all clients
	renewals stub.Lease_LeaseKeepAliveClient // lease, keep-alive
	lease    int64                           // the last one granted
}

func (l *load) newClient(number int) *client {
	o := l.options
	conn := l.conns[number%len(l.conns)]
	c := &client{v2: l.v2(number), o: o, number: number, seen: map[int]int64{},
		leases: stub.NewLeaseClient(conn), watch: stub.NewWatchClient(conn), requests: &l.requests}
	members := max(1, l.members)
	for i := range members {
		c.members = append(c.members, stub.NewKVClient(l.conns[(number*members+i)%len(l.conns)]))
	}
	c.random = rand.New(rand.NewPCG(o.seed, uint64(number)))
	c.value = make([]byte, o.valueSize)
	for i := range c.value {
		c.value[i] = byte(c.random.Uint32()) // random, so that it cannot be compressed
	}
	return c
}

// key returns key number i, which has 16 bytes.
func key(i int) []byte { return fmt.Appendf(nil, "benchmk/%08d", i) }

func (c *client) randomKey() []byte { return key(c.random.IntN(c.o.keySpaceSize)) }

func put(ctx context.Context, c *client, _ int) error {
	_, err := c.kv.Put(ctx, &pb.PutRequest{Key: c.randomKey(), Value: c.value})
	return err
}

// compactEvery is the number of puts between two compactions.
const compactEvery = 5000

// putAndCompact puts, and regularly compacts. A compaction is answered before it is complete, and
// continues during the puts of all clients.
func putAndCompact(ctx context.Context, c *client, n int) error {
	response, err := c.kv.Put(ctx, &pb.PutRequest{Key: c.randomKey(), Value: c.value})
	if err == nil && n%compactEvery == 0 {
		_, err = c.kv.Compact(ctx, &pb.CompactionRequest{Revision: response.Header.Revision})
	}
	return err
}

func get(ctx context.Context, c *client, _ int) error {
	return c.get(ctx, &pb.RangeRequest{Key: c.randomKey()})
}

func getSerializable(ctx context.Context, c *client, _ int) error {
	return c.get(ctx, &pb.RangeRequest{Key: c.randomKey(), Serializable: true})
}

func (c *client) get(ctx context.Context, request *pb.RangeRequest) error {
	response, err := c.kv.Range(ctx, request)
	if err == nil && len(response.Kvs) != 1 {
		return fmt.Errorf("key %s is not there", request.Key)
	}
	return err
}

func deleteOne(ctx context.Context, c *client, n int) error {
	response, err := c.kv.DeleteRange(ctx, &pb.DeleteRangeRequest{Key: key(n)})
	if err == nil && response.Deleted != 1 {
		return fmt.Errorf("key %s was not there", key(n))
	}
	return err
}

// compareAndSwap chooses one of the keys that only this client changes (number, number+clients, …),
// so that at most the first attempt at a key fails.
func compareAndSwap(ctx context.Context, c *client, _ int) error {
	own := max(1, c.o.keySpaceSize/c.o.clients)
	i := c.number + c.random.IntN(own)*c.o.clients
	response, err := c.kv.Txn(ctx, &pb.TxnRequest{
		Compare: []*pb.Compare{{Key: key(i), Target: pb.Compare_MOD, Result: pb.Compare_EQUAL,
			TargetUnion: &pb.Compare_ModRevision{ModRevision: c.seen[i]}}},
		Success: []*pb.RequestOp{{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: key(i), Value: c.value}}}},
		Failure: []*pb.RequestOp{{Request: &pb.RequestOp_RequestRange{RequestRange: &pb.RangeRequest{Key: key(i)}}}},
	})
	if err != nil {
		return err
	}
	if response.Succeeded {
		c.seen[i] = response.Header.Revision
		return nil
	}
	c.seen[i] = 0
	for _, found := range response.Responses[0].GetResponseRange().GetKvs() {
		c.seen[i] = found.ModRevision
	}
	return nil
}

func mixed(ctx context.Context, c *client, n int) error {
	if c.random.IntN(100) < 80 {
		return get(ctx, c, n)
	}
	return put(ctx, c, n)
}

// prefix is the prefix of all keys; prefixEnd is the end of their range.
var prefix, prefixEnd = []byte("benchmk/"), []byte("benchmk0")

// pageSize is the number of keys of a page, as in Kubernetes.
const pageSize = 500

func list(ctx context.Context, c *client, _ int) error {
	return c.list(ctx, &pb.RangeRequest{})
}

func listKeys(ctx context.Context, c *client, _ int) error {
	return c.list(ctx, &pb.RangeRequest{KeysOnly: true})
}

func listCount(ctx context.Context, c *client, _ int) error {
	response, err := c.kv.Range(ctx, &pb.RangeRequest{Key: prefix, RangeEnd: prefixEnd, CountOnly: true})
	if err != nil {
		return err
	}
	return c.all(int(response.Count))
}

func (c *client) list(ctx context.Context, request *pb.RangeRequest) error {
	request.Key, request.RangeEnd = prefix, prefixEnd
	response, err := c.kv.Range(ctx, request)
	if err != nil {
		return err
	}
	return c.all(len(response.Kvs))
}

// listPages reads each page from the last key of the one before, at the revision of the first page.
func listPages(ctx context.Context, c *client, _ int) error {
	found := 0
	request := &pb.RangeRequest{Key: prefix, RangeEnd: prefixEnd, Limit: pageSize}
	for {
		page, err := c.kv.Range(ctx, request)
		if err != nil {
			return err
		}
		found += len(page.Kvs)
		if !page.More || len(page.Kvs) == 0 {
			return c.all(found)
		}
		last := page.Kvs[len(page.Kvs)-1].Key
		request.Key = append(append([]byte(nil), last...), 0)
		request.Revision = page.Header.Revision
	}
}

func (c *client) all(found int) error {
	if found != c.o.keySpaceSize {
		return fmt.Errorf("the list has %d keys, but there are %d", found, c.o.keySpaceSize)
	}
	return nil
}

// leaseSeconds is longer than any load, because the clients do not renew their leases.
const leaseSeconds = 3600

// lockAndUnlock waits for the lock that all clients share, and unlocks it at once.
func lockAndUnlock(ctx context.Context, c *client, _ int) error {
	if c.lock == nil {
		var err error
		if c.lock, err = newLock(c); err != nil {
			return err
		}
	}
	if err := c.lock.Lock(ctx); err != nil {
		return err
	}
	return c.lock.Unlock(ctx)
}

// newLock returns a client's mutex. It uses the connection of the load and counts its requests, but
// not its watches.
func newLock(c *client) (*concurrency.Mutex, error) {
	granted, err := c.leases.LeaseGrant(context.Background(), &pb.LeaseGrantRequest{TTL: leaseSeconds})
	if err != nil {
		return nil, fmt.Errorf("a lease for the queue: %w", err)
	}
	client := clientv3.NewCtxClient(context.Background())
	client.KV = clientv3.NewKVFromKVClient(countingKV{c.kv, c.requests})
	client.Watcher = clientv3.NewWatchFromWatchClient(c.watch, client)
	session, err := concurrency.NewSession(client, concurrency.WithLease(clientv3.LeaseID(granted.ID)), concurrency.WithoutKeepAlive())
	if err != nil {
		return nil, err
	}
	return concurrency.NewMutex(session, string(prefix)+"lock"), nil
}

// countingKV counts transactions; a lock makes no other requests.
type countingKV struct {
	stub.KVClient
	requests *int64
}

func (k countingKV) Txn(ctx context.Context, r *pb.TxnRequest, opts ...grpc.CallOption) (*pb.TxnResponse, error) {
	atomic.AddInt64(k.requests, 1)
	return k.KVClient.Txn(ctx, r, opts...)
}

func grantRenewRevoke(ctx context.Context, c *client, n int) error {
	c.lease = 0
	if err := keepAlive(ctx, c, n); err != nil {
		return err
	}
	_, err := c.leases.LeaseRevoke(ctx, &pb.LeaseRevokeRequest{ID: c.lease})
	return err
}

func grant(ctx context.Context, c *client, _ int) error {
	granted, err := c.leases.LeaseGrant(ctx, &pb.LeaseGrantRequest{TTL: leaseSeconds})
	c.lease = granted.GetID()
	return err
}

// keepAlive renews the client's lease. A client without one gets one first.
func keepAlive(ctx context.Context, c *client, n int) (err error) {
	if c.lease == 0 {
		if err := grant(ctx, c, n); err != nil {
			return err
		}
	}
	if c.renewals == nil || c.renewals.Context().Err() != nil { // the stream of the last run has ended
		if c.renewals, err = c.leases.LeaseKeepAlive(ctx); err != nil {
			return err
		}
	}
	if err := c.renewals.Send(&pb.LeaseKeepAliveRequest{ID: c.lease}); err != nil {
		return err
	}
	renewed, err := c.renewals.Recv()
	if err != nil {
		return err
	}
	if renewed.TTL <= 0 {
		return fmt.Errorf("lease %x is gone", c.lease)
	}
	return nil
}
