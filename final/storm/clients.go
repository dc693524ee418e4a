package storm

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch01-intro/api/v3lockpb"
	"insideetcd/ch08-client/v3rpc/stub"
)

const (
	leaseTTL = 2 // seconds
	lockName = "lock"
	register = "register" // only the owner of the lock writes it: its token, and a unique value
)

// kinds has what a client of each kind does again and again, and how many of them each member has. Writers and readers
// are apart, so that a member that cannot commit is still asked to read.
var kinds = map[string]struct {
	act   func(*client, context.Context)
	count int
}{
	"put": {(*client).put, 2}, "txn": {(*client).txn, 2}, "get": {(*client).get, 1}, "watch": {(*client).watch, 1},
	"lease": {(*client).lease, 3}, "lock": {(*client).lock, 1}, "v2": {(*client).v2, 1},
}

// ClientNames are the kinds of clients.
var ClientNames = slices.Sorted(maps.Keys(kinds))

type client struct {
	*storm
	*rand.Rand
	id   int
	home *member
}

func (s *storm) startClients(ctx context.Context, seed uint64) (stop func()) {
	var all []func(context.Context)
	for _, name := range s.Clients {
		for i := range kinds[name].count * len(s.members) {
			c := &client{s, rand.New(rand.NewPCG(seed, uint64(len(all)))), len(all) + 1, s.members[i%len(s.members)]}
			all = append(all, func(ctx context.Context) { kinds[name].act(c, ctx); sleep(ctx, c.upTo(3*time.Millisecond)) })
		}
	}
	return repeat(ctx, all)
}

func (s *storm) unique() []byte                      { return fmt.Append(nil, s.serial.Add(1)) }
func (c *client) upTo(d time.Duration) time.Duration { return time.Duration(c.Int64N(int64(d))) }
func (c *client) key() []byte                        { return fmt.Appendf(nil, "key/%d", c.IntN(10)) }

// do sends a request once, and records it.
func (s *storm) do(ctx context.Context, client int, m *member, request any) (any, error) {
	op := &operation{client: client, member: m.Name, request: request, call: s.history.now()}
	response, err := m.send(ctx, request)
	if op.end = s.history.now(); err == nil {
		op.response = response
	}
	s.history.with(func() { s.history.operations = append(s.history.operations, op) })
	return op.response, err
}

func (m *member) send(ctx context.Context, request any) (any, error) {
	kv, leases := stub.NewKVClient(m.conn), stub.NewLeaseClient(m.conn)
	switch r := request.(type) {
	case *pb.RangeRequest:
		return kv.Range(ctx, r)
	case *pb.PutRequest:
		return kv.Put(ctx, r)
	case *pb.DeleteRangeRequest:
		return kv.DeleteRange(ctx, r)
	case *pb.TxnRequest:
		return kv.Txn(ctx, r)
	case *pb.LeaseGrantRequest:
		return leases.LeaseGrant(ctx, r)
	case *pb.LeaseRevokeRequest:
		return leases.LeaseRevoke(ctx, r)
	case *v3lockpb.LockRequest:
		return stub.NewLockClient(m.conn).Lock(ctx, r)
	}
	stream, err := leases.LeaseKeepAlive(ctx)
	if err != nil {
		return nil, err
	}
	_ = stream.Send(request.(*pb.LeaseKeepAliveRequest)) // Recv has the reason
	return stream.Recv()
}

// ask is do for a client. Some requests are given up at once, so that outcomes are unknown also without a fault.
func (c *client) ask(ctx context.Context, m *member, request any) (any, error) {
	timeout := 700 * time.Millisecond
	if c.IntN(100) == 0 {
		timeout = c.upTo(2 * time.Millisecond)
	}
	once, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	response, err := c.do(once, c.id, m, request)
	if err != nil {
		sleep(ctx, 30*time.Millisecond)
	}
	return response, err
}

func (c *client) put(ctx context.Context) {
	if c.IntN(5) == 0 {
		c.ask(ctx, c.home, &pb.DeleteRangeRequest{Key: c.key(), PrevKv: true})
	} else {
		c.ask(ctx, c.home, &pb.PutRequest{Key: c.key(), Value: c.unique(), PrevKv: c.IntN(2) == 0})
	}
}

// txn reads a key. If nobody has written it since, it puts that key and deletes the next two.
func (c *client) txn(ctx context.Context) {
	key := c.key()
	seen := first(c.ask(ctx, c.home, &pb.RangeRequest{Key: key})).GetModRevision()
	next := func(n byte) []byte { return append(slices.Clone(key[:len(key)-1]), key[len(key)-1]+n) }
	c.ask(ctx, c.home, &pb.TxnRequest{
		Compare: []*pb.Compare{{Key: key, Target: pb.Compare_MOD, TargetUnion: &pb.Compare_ModRevision{ModRevision: seen}}},
		Success: []*pb.RequestOp{putOp(key, c.unique()), {Request: &pb.RequestOp_RequestDeleteRange{RequestDeleteRange: &pb.DeleteRangeRequest{Key: next(1), RangeEnd: next(3)}}}},
		Failure: []*pb.RequestOp{{Request: &pb.RequestOp_RequestRange{RequestRange: &pb.RangeRequest{Key: key}}}},
	})
}

func putOp(key, value []byte) *pb.RequestOp {
	return &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: key, Value: value}}}
}

// first returns the first key of a response to a Range; nil if there is none.
func first(response any, _ error) *mvccpb.KeyValue {
	if r, _ := response.(*pb.RangeResponse); len(r.GetKvs()) > 0 {
		return r.Kvs[0]
	}
	return nil
}

// get reads one key or all; linearizable or serializable; now or in the past.
func (c *client) get(ctx context.Context) {
	r := &pb.RangeRequest{Key: c.key(), Serializable: c.IntN(3) == 0}
	if c.IntN(3) == 0 {
		r.Key, r.RangeEnd = []byte("key/"), []byte("key0")
	}
	if c.IntN(4) == 0 {
		r.Revision = c.pastRevision()
	}
	_, err := c.ask(ctx, c.home, r)
	if compacted, _ := c.history.revisions(); err != nil && strings.Contains(err.Error(), "compacted") && (r.Revision == 0 || r.Revision >= compacted) {
		c.history.report(Violation{Rule: "linearizable", Member: c.home.Name, Detail: fmt.Sprintf("%v: %v, but only up to %d", r, err, compacted), revision: r.Revision})
	}
}

// pastRevision is a recent one, or that of the last compaction: there a store is most easily wrong.
func (c *client) pastRevision() int64 {
	compacted, head := c.history.revisions()
	if c.IntN(2) == 0 && compacted > max(0, head-3000) {
		return compacted
	}
	return max(1, head-c.Int64N(500))
}

// lease attaches a key to a lease, renews that for a while at any member, and then revokes it or leaves it to end.
func (c *client) lease(ctx context.Context) {
	id := c.serial.Add(1)
	if _, err := c.ask(ctx, c.home, &pb.LeaseGrantRequest{ID: id, TTL: leaseTTL}); err != nil {
		return
	}
	c.ask(ctx, c.home, &pb.PutRequest{Key: fmt.Append(nil, "lease/", id), Value: c.unique(), Lease: id})
	for n := c.IntN(30); n > 0 && ctx.Err() == nil; n-- {
		sleep(ctx, c.upTo(400*time.Millisecond))
		c.ask(ctx, c.members[c.IntN(len(c.members))], &pb.LeaseKeepAliveRequest{ID: id})
	}
	if c.IntN(2) == 0 {
		c.ask(ctx, c.home, &pb.LeaseRevokeRequest{ID: id})
	}
}

func (s *storm) leasesHaveEnded(ctx context.Context, m *member) error {
	if !s.isOver {
		return nil
	}
	r, err := stub.NewKVClient(m.conn).Range(ctx, &pb.RangeRequest{Key: []byte("l"), RangeEnd: []byte("m")}) // of leases and locks
	if kv := first(r, err); kv != nil {
		return fmt.Errorf("%s is still there, though nobody renews its lease of %d s", kv.Key, leaseTTL)
	}
	return err
}

// lock takes the lock, and writes the register if it is still the owner. Sometimes it stalls until its lease has ended.
func (c *client) lock(ctx context.Context) {
	id := c.serial.Add(1)
	if _, err := c.ask(ctx, c.home, &pb.LeaseGrantRequest{ID: id, TTL: leaseTTL}); err != nil {
		return
	}
	defer c.ask(ctx, c.home, &pb.LeaseRevokeRequest{ID: id})
	owned, err := c.ask(ctx, c.home, &v3lockpb.LockRequest{Name: []byte(lockName), Lease: id})
	if err != nil {
		return
	}
	key := owned.(*v3lockpb.LockResponse).Key
	token := first(c.ask(ctx, c.home, &pb.RangeRequest{Key: key})).GetCreateRevision()
	for n := 0; n < 3 && token != 0; n++ {
		if sleep(ctx, c.upTo(10*time.Millisecond)); c.IntN(200) == 0 {
			sleep(ctx, (leaseTTL+1)*time.Second)
		}
		c.ask(ctx, c.home, &pb.TxnRequest{
			Compare: []*pb.Compare{{Key: key, Target: pb.Compare_CREATE, TargetUnion: &pb.Compare_CreateRevision{CreateRevision: token}}},
			Success: []*pb.RequestOp{putOp([]byte(register), fmt.Appendf(nil, "%d %s", token, c.unique()))},
		})
	}
}

type nodeV2 struct {
	Value         string
	ModifiedIndex uint64
}

// v2 sets one key of the other store, or reads it with a quorum. Its index never goes back, and names one value.
func (c *client) v2(ctx context.Context) {
	sleep(ctx, c.upTo(20*time.Millisecond))
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	method, before := []string{"GET", "PUT"}[c.IntN(2)], c.lastV2.Load()
	request, _ := http.NewRequestWithContext(ctx, method, fmt.Sprintf("%s/v2/keys/storm?quorum=true&value=%s", c.home.ClientURL, c.unique()), nil)
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return
	}
	var said struct {
		Node      nodeV2
		ErrorCode int
	}
	const keyNotFound = 100
	if errors.Join(json.NewDecoder(response.Body).Decode(&said), response.Body.Close()) != nil || response.StatusCode >= 300 && said.ErrorCode != keyNotFound {
		return
	}
	if before != nil && said.Node.ModifiedIndex <= before.ModifiedIndex && (method == "PUT" || said.Node != *before) {
		c.history.report(Violation{Rule: "v2", Member: c.home.Name, Detail: fmt.Sprintf("%s returns %+v, after a client was told %+v", method, said.Node, *before)})
	} else {
		c.lastV2.CompareAndSwap(before, &said.Node) // if another client was faster, its node is as good a witness
	}
}
