package storm

import (
	"context"
	"encoding/json"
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
	leaseTTL = 2          // in seconds
	lockName = "lock"     // the lock for which the lock clients compete
	register = "register" // the key that only the owner of the lock may write

	// retryDelay keeps a client from spinning while its member is down.
	retryDelay = 30 * time.Millisecond
)

// kinds has what a client of each kind does again and again, and how many of them each member has. Writers and readers
// are apart, so that a member that cannot commit is still asked to read.
var keysBegin, keysEnd = []byte("key/"), []byte("key0")

// kinds describes the kinds of clients, by name. Reads have clients of their own, so that a member is
// still asked to read when all of its writers are blocked. That is when a stale read is most likely.
var kinds = map[string]struct {
	act       func(*client, context.Context) // called in a loop
	perMember int                            // the number of such clients for each member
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
		kind := kinds[name]
		for i := range kind.perMember * len(s.members) {
			c := &client{
				storm: s,
				Rand:  rand.New(rand.NewPCG(seed, uint64(len(all)))),
				id:    len(all) + 1,
				home:  s.members[i%len(s.members)],
			}
			all = append(all, func(ctx context.Context) {
				kind.act(c, ctx)
				sleep(ctx, c.upTo(3*time.Millisecond))
			})
		}
	}
	return repeat(ctx, all)
}

func (s *storm) uniqueValue() []byte { return fmt.Append(nil, s.serial.Add(1)) }

// oneIn returns true with a probability of 1/n.
func (c *client) oneIn(n int) bool { return c.IntN(n) == 0 }

// upTo returns a random duration below d.
func (c *client) upTo(d time.Duration) time.Duration { return time.Duration(c.Int64N(int64(d))) }

// do sends a request once, and records it.
func (c *client) key() []byte { return fmt.Appendf(nil, "key/%d", c.IntN(10)) }

// do sends a request once, without retrying, and records it in the history.
func (s *storm) do(ctx context.Context, client int, m *member, request any) (any, error) {
	op := &operation{client: client, member: m.Name, request: request, call: s.history.now()}
	response, err := m.send(ctx, request)
	op.end = s.history.now()
	if err == nil {
		op.response = response
	}
	s.history.locked(func() { s.history.operations = append(s.history.operations, op) })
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
	if c.oneIn(100) {
		timeout = c.upTo(2 * time.Millisecond)
	}
	attempt, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	response, err := c.do(attempt, c.id, m, request)
	if err != nil {
		sleep(ctx, retryDelay)
	}
	return response, err
}

func (c *client) read(ctx context.Context, key []byte) *mvccpb.KeyValue {
	response, _ := c.ask(ctx, c.home, &pb.RangeRequest{Key: key})
	if r, ok := response.(*pb.RangeResponse); ok && len(r.Kvs) > 0 {
		return r.Kvs[0]
	}
	return nil
}

// put writes a random key, or sometimes deletes one.
func (c *client) put(ctx context.Context) {
	if c.oneIn(5) {
		c.ask(ctx, c.home, &pb.DeleteRangeRequest{Key: c.key(), PrevKv: true})
	} else {
		c.ask(ctx, c.home, &pb.PutRequest{Key: c.key(), Value: c.uniqueValue(), PrevKv: c.oneIn(2)})
	}
}

// txn reads a key. If nobody has written it since, it puts that key and deletes the next two.
func (c *client) txn(ctx context.Context) {
	key := c.key()
	unchanged := &pb.Compare{
		Key:         key,
		Target:      pb.Compare_MOD,
		TargetUnion: &pb.Compare_ModRevision{ModRevision: c.read(ctx, key).GetModRevision()},
	}
	deleteNextTwo := &pb.RequestOp_RequestDeleteRange{
		RequestDeleteRange: &pb.DeleteRangeRequest{Key: keyAfter(key, 1), RangeEnd: keyAfter(key, 3)},
	}
	readAgain := &pb.RequestOp_RequestRange{RequestRange: &pb.RangeRequest{Key: key}}

	c.ask(ctx, c.home, &pb.TxnRequest{
		Compare: []*pb.Compare{unchanged},
		Success: []*pb.RequestOp{putOp(key, c.uniqueValue()), {Request: deleteNextTwo}},
		Failure: []*pb.RequestOp{{Request: readAgain}},
	})
}

// keyAfter returns a copy of key with n added to its last byte.
func keyAfter(key []byte, n byte) []byte {
	after := slices.Clone(key)
	after[len(after)-1] += n
	return after
}

func putOp(key, value []byte) *pb.RequestOp {
	return &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: key, Value: value}}}
}

// first returns the first key of a response to a Range; nil if there is none.
func (c *client) get(ctx context.Context) {
	r := &pb.RangeRequest{Key: c.key(), Serializable: c.oneIn(3)}
	if c.oneIn(3) {
		r.Key, r.RangeEnd = keysBegin, keysEnd
	}
	if c.oneIn(4) {
		r.Revision = c.pastRevision()
	}
	_, err := c.ask(ctx, c.home, r)
	if err == nil || !strings.Contains(err.Error(), "compacted") {
		return
	}
	if compacted, _ := c.history.revisions(); r.Revision == 0 || r.Revision >= compacted {
		c.history.report(Violation{
			Rule:     "linearizable",
			Member:   c.home.Name,
			Detail:   fmt.Sprintf("{%v} failed with %q, but the last compaction was at revision %d", r, err, compacted),
			revision: r.Revision,
		})
	}
}

// pastRevision is a recent one, or that of the last compaction: there a store is most easily wrong.
func (c *client) pastRevision() int64 {
	compacted, head := c.history.revisions()
	if c.oneIn(2) && compacted > max(0, head-3000) {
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
	c.ask(ctx, c.home, &pb.PutRequest{Key: fmt.Append(nil, "lease/", id), Value: c.uniqueValue(), Lease: id})

	for n := c.IntN(30); n > 0 && ctx.Err() == nil; n-- {
		sleep(ctx, c.upTo(400*time.Millisecond))
		c.ask(ctx, c.members[c.IntN(len(c.members))], &pb.LeaseKeepAliveRequest{ID: id})
	}
	if c.oneIn(2) {
		c.ask(ctx, c.home, &pb.LeaseRevokeRequest{ID: id})
	}
}

func checkLeasesExpired(ctx context.Context, m *member) error {
	// The keys of both the lease clients and the lock clients begin with "l".
	r, err := stub.NewKVClient(m.conn).Range(ctx, &pb.RangeRequest{Key: []byte("l"), RangeEnd: []byte("m")})
	if len(r.GetKvs()) > 0 {
		return fmt.Errorf("%s still exists, although nobody is renewing its %d s lease", r.Kvs[0].Key, leaseTTL)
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
	response, err := c.ask(ctx, c.home, &v3lockpb.LockRequest{Name: []byte(lockName), Lease: id})
	if err != nil {
		return
	}
	key := response.(*v3lockpb.LockResponse).Key
	token := c.read(ctx, key).GetCreateRevision()
	if token == 0 {
		return
	}

	stillOwner := &pb.Compare{
		Key:         key,
		Target:      pb.Compare_CREATE,
		TargetUnion: &pb.Compare_CreateRevision{CreateRevision: token},
	}
	for range 3 {
		sleep(ctx, c.upTo(10*time.Millisecond))
		if c.oneIn(200) {
			sleep(ctx, (leaseTTL+1)*time.Second)
		}
		write := putOp([]byte(register), fmt.Appendf(nil, "%d %s", token, c.uniqueValue()))
		c.ask(ctx, c.home, &pb.TxnRequest{Compare: []*pb.Compare{stillOwner}, Success: []*pb.RequestOp{write}})
	}
}

type nodeV2 struct {
	Value         string
	ModifiedIndex uint64
}

// v2 sets one key of the other store, or reads it with a quorum. Its index never goes back, and names one value.
func (c *client) v2(ctx context.Context) {
	sleep(ctx, c.upTo(20*time.Millisecond))
	method := http.MethodPut
	if c.oneIn(2) {
		method = http.MethodGet
	}

	before := c.lastV2.Load()
	got, ok := c.sendV2(ctx, method)
	if !ok {
		return
	}

	isValid := before == nil || got.ModifiedIndex > before.ModifiedIndex || (method == http.MethodGet && got == *before)
	if !isValid {
		detail := fmt.Sprintf("%s returned %+v after a client had already seen %+v", method, got, *before)
		c.history.report(Violation{Rule: "v2", Member: c.home.Name, Detail: detail})
		return
	}
	c.lastV2.CompareAndSwap(before, &got) // if another client got there first, its version serves as well
}

// sendV2 reads or sets the v2 key, and returns the key's version. It reports false if the request fails.
func (c *client) sendV2(ctx context.Context, method string) (_ nodeV2, ok bool) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	url := fmt.Sprintf("%s/v2/keys/storm?quorum=true&value=%s", c.home.ClientURL, c.uniqueValue())
	request, _ := http.NewRequestWithContext(ctx, method, url, nil) // the method and the URL are valid
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nodeV2{}, false
	}
	defer response.Body.Close()

	const keyNotFound = 100
	var body struct {
		Node      nodeV2
		ErrorCode int
	}
	err = json.NewDecoder(response.Body).Decode(&body)
	return body.Node, err == nil && (response.StatusCode < 300 || body.ErrorCode == keyNotFound)
}
