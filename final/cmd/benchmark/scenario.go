package main

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"math/rand/v2"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch08-client/v3rpc/stub"
)

// An operation sends the requests of operation number n as client c.
type operation func(ctx context.Context, c *client, n int) error

// A scenario defines one operation, and what must exist before the first one.
type scenario struct {
	name    string
	operate operation

	// readsKeys is true if all keys must be put before the load.
	readsKeys bool
	// weight is the work of one operation, in puts; 0 = 1.
	weight float64
	// clients limits the number of clients; 0 = no limit.
	clients int
	// valueSize is the size of values in bytes; 0 = that of the options.
	valueSize int
	// watched opens options.watchers watchers of all keys, whose deliveries are counted.
	watched bool
	// ownKeys gives each key one watcher instead, so that a put has one delivery.
	ownKeys bool
}

// adapted returns the options of a load of this scenario. Scenarios with expensive operations have
// fewer of them, so that all scenarios take about the same time.
func (s scenario) adapted(o options) *options {
	o.valueSize = cmp.Or(s.valueSize, o.valueSize)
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
	if s.watched && !s.ownKeys {
		return o.watchers
	}
	return 1
}

var scenarios = []scenario{
	{name: "put", operate: put},
	{name: "put-1", operate: put, weight: 8, clients: 1},
	{name: "put-16k", operate: put, weight: 5, valueSize: 16 << 10},
	{name: "get", operate: get, readsKeys: true},
	{name: "txn-cas", operate: compareAndSwap},
	{name: "mixed", operate: mixed, readsKeys: true},
	{name: "list", operate: list, readsKeys: true, weight: 200, clients: 4, valueSize: 1024},
	{name: "list-keys", operate: listKeys, readsKeys: true, weight: 100, clients: 4, valueSize: 1024},
	{name: "watch", operate: putAndAwait, weight: 60, clients: 4, watched: true},
	{name: "watch-own", operate: putAndAwait, weight: 1.5, watched: true, ownKeys: true},
	{name: "lease-grant", operate: grant},
	{name: "keep-alive", operate: keepAlive, weight: 0.25},
}

// client is one client of a load. Only one goroutine uses it.
type client struct {
	// Like etcd's client, it sends its requests to all members in turn. Otherwise the result of
	// one client would depend on whether its member leads.
	members []stub.KVClient
	kv      stub.KVClient // of this operation

	o      *options
	number int // from 0
	random *rand.Rand
	value  []byte

	seen     map[int]int64 // txn-cas: mod revisions of the keys that only this client changes
	watchers *watcherSet   // watch: all watchers of the load

	leases   stub.LeaseClient
	renewals stub.Lease_LeaseKeepAliveClient // keep-alive
	lease    int64                           // the last one granted
}

func (l *load) newClient(number int) *client {
	o := l.options
	conn := l.conns[number%len(l.conns)]
	c := &client{o: o, number: number, seen: map[int]int64{}, leases: stub.NewLeaseClient(conn)}
	members := max(1, l.members)
	for i := range members {
		c.members = append(c.members, stub.NewKVClient(l.conns[(number*members+i)%len(l.conns)]))
	}
	c.random = rand.New(rand.NewPCG(seed, uint64(number)))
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

func get(ctx context.Context, c *client, _ int) error {
	request := &pb.RangeRequest{Key: c.randomKey()}
	response, err := c.kv.Range(ctx, request)
	if err == nil && len(response.Kvs) != 1 {
		return fmt.Errorf("key %s does not exist", request.Key)
	}
	return err
}

// compareAndSwap chooses one of the keys that only this client changes (number, number+clients, …),
// so that at most the first attempt at a key fails.
func compareAndSwap(ctx context.Context, c *client, _ int) error {
	own := max(1, c.o.keySpaceSize/c.o.clients)
	i := c.number + c.random.IntN(own)*c.o.clients
	k := key(i)

	unchanged := &pb.Compare{
		Key:         k,
		Target:      pb.Compare_MOD,
		Result:      pb.Compare_EQUAL,
		TargetUnion: &pb.Compare_ModRevision{ModRevision: c.seen[i]},
	}
	read := &pb.RequestOp{Request: &pb.RequestOp_RequestRange{RequestRange: &pb.RangeRequest{Key: k}}}
	response, err := c.kv.Txn(ctx, &pb.TxnRequest{
		Compare: []*pb.Compare{unchanged},
		Success: []*pb.RequestOp{putOp(k, c.value)},
		Failure: []*pb.RequestOp{read},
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

func list(ctx context.Context, c *client, _ int) error {
	return c.list(ctx, &pb.RangeRequest{})
}

func listKeys(ctx context.Context, c *client, _ int) error {
	return c.list(ctx, &pb.RangeRequest{KeysOnly: true})
}

func (c *client) list(ctx context.Context, request *pb.RangeRequest) error {
	request.Key, request.RangeEnd = prefix, prefixEnd
	response, err := c.kv.Range(ctx, request)
	if err == nil && len(response.Kvs) != c.o.keySpaceSize {
		return fmt.Errorf("listed %d keys, want %d", len(response.Kvs), c.o.keySpaceSize)
	}
	return err
}

// leaseSeconds is longer than any load, because the clients do not renew their leases.
const leaseSeconds = 3600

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
	if c.renewals == nil || c.renewals.Context().Err() != nil {
		c.renewals, err = c.leases.LeaseKeepAlive(ctx)
		if err != nil {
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
		return fmt.Errorf("lease %x no longer exists", c.lease)
	}
	return nil
}
