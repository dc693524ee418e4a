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

// An operation is the unit of work that a benchmark repeats. It sends one or more requests using client
// c. The parameter n is the operation's sequence number.
type operation func(ctx context.Context, c *client, n int) error

// A scenario describes an operation to measure, and the setup that it needs.
type scenario struct {
	name    string
	operate operation

	// readsKeys means that all keys have to be created before the first operation.
	readsKeys bool

	// weight is the approximate cost of one operation, relative to a put. Zero is treated as 1.
	weight float64

	// clients, if not zero, overrides the number of concurrent clients in the options.
	clients int

	// valueSize, if not zero, overrides the size of values in the options.
	valueSize int

	// watched means that the keys are being watched, and that the result counts delivered events instead
	// of operations. Unless ownKeys is set, there are options.watchers watchers, each watching all keys.
	watched bool

	// ownKeys gives each key a single watcher of its own, so that a put causes exactly one delivery.
	ownKeys bool
}

// adapted returns a copy of o that is adjusted for this scenario. A scenario with expensive operations
// runs fewer of them, and so does a cluster with several members, so that all rows take about as long.
func (s scenario) adapted(o options, members int) options {
	o.valueSize = cmp.Or(s.valueSize, o.valueSize)
	o.clients = cmp.Or(s.clients, o.clients)

	weight := cmp.Or(s.weight, 1)
	if members > 1 {
		weight *= 2
	}
	o.total = max(1, int(float64(o.total)/weight))
	o.warmup = int(math.Ceil(float64(o.warmup) / weight))
	return o
}

// counted returns how many times each operation is counted in the results. This is normally 1. If an
// operation delivers an event to many watchers, it is counted once per watcher.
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
	{name: "list", operate: list(false), readsKeys: true, weight: 200, clients: 4, valueSize: 1024},
	{name: "list-keys", operate: list(true), readsKeys: true, weight: 100, clients: 4, valueSize: 1024},
	{name: "watch", operate: putAndAwait, weight: 60, clients: 4, watched: true},
	{name: "watch-own", operate: putAndAwait, weight: 1.5, watched: true, ownKeys: true},
	{name: "lease-grant", operate: grant},
	{name: "keep-alive", operate: keepAlive, weight: 0.25},
}

// A client is one simulated user of the cluster. It is used by only one goroutine at a time.
type client struct {
	// Like etcd's own client, a client spreads its requests over all members. Otherwise, the result
	// of a scenario with a single client would depend on whether its member happened to be the leader.
	members []stub.KVClient
	kv      stub.KVClient // the member to use for the current operation

	o      *options
	number int // the client's index within the load
	random *rand.Rand
	value  []byte // the value that the client writes

	// These fields are used only by some scenarios.
	seen     map[int]int64 // for txn-cas, the last known mod revision of each key, by key number
	watchers *watcherSet   // for the watch scenarios, all the watchers of the load
	leases   stub.LeaseClient
	renewals stub.Lease_LeaseKeepAliveClient // for keep-alive, the stream that carries renewals
	lease    int64                           // the lease most recently granted to this client
}

func (l *load) newClient(number int) *client {
	o := l.options
	conn := l.conns[number%len(l.conns)]
	c := &client{o: o, number: number, seen: map[int]int64{}, leases: stub.NewLeaseClient(conn)}
	for i := range l.members {
		c.members = append(c.members, stub.NewKVClient(l.conns[(number*l.members+i)%len(l.conns)]))
	}

	c.random = rand.New(rand.NewPCG(seed, uint64(number)))
	c.value = make([]byte, o.valueSize)
	for i := range c.value {
		c.value[i] = byte(c.random.Uint32()) // random, so that it cannot be compressed
	}
	return c
}

// key returns the key with number i. Every key is 16 bytes long.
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

// compareAndSwap updates a key on the condition that it has not changed since this client last saw it.
// With N clients, each client has every Nth key to itself, so the condition never fails.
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
	if !response.Succeeded {
		return fmt.Errorf("key %s was changed by another client", k)
	}
	c.seen[i] = response.Header.Revision
	return nil
}

// mixed performs a get 80% of the time, and a put otherwise.
func mixed(ctx context.Context, c *client, n int) error {
	if c.random.IntN(100) < 80 {
		return get(ctx, c, n)
	}
	return put(ctx, c, n)
}

// All keys begin with prefix, so they lie in the range [prefix, prefixEnd).
var prefix, prefixEnd = []byte("benchmk/"), []byte("benchmk0")

// list returns an operation that reads all keys.
func list(keysOnly bool) operation {
	return func(ctx context.Context, c *client, _ int) error {
		response, err := c.kv.Range(ctx, &pb.RangeRequest{Key: prefix, RangeEnd: prefixEnd, KeysOnly: keysOnly})
		if err == nil && len(response.Kvs) != c.o.keySpaceSize {
			return fmt.Errorf("listed %d keys, want %d", len(response.Kvs), c.o.keySpaceSize)
		}
		return err
	}
}

// leaseSeconds is the TTL of every lease. It is long enough that no lease expires during a
// measurement, even if it is never renewed.
const leaseSeconds = 3600

func grant(ctx context.Context, c *client, _ int) error {
	granted, err := c.leases.LeaseGrant(ctx, &pb.LeaseGrantRequest{TTL: leaseSeconds})
	c.lease = granted.GetID()
	return err
}

// keepAlive renews the client's lease, first granting one if the client has none.
func keepAlive(ctx context.Context, c *client, n int) (err error) {
	if c.lease == 0 {
		if err := grant(ctx, c, n); err != nil {
			return err
		}
	}

	// A stream is closed at the end of the measurement that opened it, so open a new one if necessary.
	if c.renewals == nil || c.renewals.Context().Err() != nil {
		c.renewals, err = c.leases.LeaseKeepAlive(ctx)
		if err != nil {
			return err
		}
	}

	if err := c.renewals.Send(&pb.LeaseKeepAliveRequest{ID: c.lease}); err != nil {
		return err
	}
	return awaitRenewal(c.renewals)
}

// awaitRenewal waits for the next response on a stream, and checks that its lease was renewed.
func awaitRenewal(stream stub.Lease_LeaseKeepAliveClient) error {
	renewed, err := stream.Recv()
	if err == nil && renewed.TTL <= 0 {
		return fmt.Errorf("lease %x no longer exists", renewed.ID)
	}
	return err
}
