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

// keysBegin and keysEnd delimit the range that contains all keys returned by client.key.
var keysBegin, keysEnd = []byte("key/"), []byte("key0")

// kinds describes each kind of client, by name. Readers and writers are separate clients, so that a
// member keeps receiving reads even when all of its writers are blocked. That is when a stale read is
// most likely.
var kinds = map[string]struct {
	act       func(*client, context.Context) // called in a loop
	perMember int                            // the number of such clients for each member
}{
	"put":   {(*client).put, 2},
	"txn":   {(*client).txn, 2},
	"get":   {(*client).get, 1},
	"watch": {(*client).watch, 1},
	"lease": {(*client).lease, 3},
	"lock":  {(*client).lock, 1},
	"v2":    {(*client).v2, 1},
}

// ClientNames lists the kinds of clients that Config.Clients may contain.
var ClientNames = slices.Sorted(maps.Keys(kinds))

// A client sends random requests, one at a time.
type client struct {
	*storm
	*rand.Rand
	id   int     // starts at 1, because 0 stands for the storm itself
	home *member // the member to which the client sends all requests except lease renewals
}

// startClients starts the clients for one round. They run until stop is called.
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

// uniqueValue returns a value that has not been used before. The checker relies on values being unique
// to tell which put caused an event.
func (s *storm) uniqueValue() []byte { return fmt.Append(nil, s.serial.Add(1)) }

// oneIn returns true with a probability of 1/n.
func (c *client) oneIn(n int) bool { return c.IntN(n) == 0 }

// upTo returns a random duration below d.
func (c *client) upTo(d time.Duration) time.Duration { return time.Duration(c.Int64N(int64(d))) }

// key returns one of ten keys at random. The number of keys is small so that the clients' requests conflict.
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

// send calls the gRPC method that corresponds to the type of the request.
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
	_ = stream.Send(request.(*pb.LeaseKeepAliveRequest)) // if this fails, Recv returns the reason
	return stream.Recv()
}

// ask sends and records a request on behalf of the client, with a timeout. Occasionally the timeout is
// very short, so that some requests have an unknown outcome even when there is no fault.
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

// read returns the current version of a key. It returns nil if the key does not exist or the request fails.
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

// txn reads a key, and then sends a transaction that checks whether the key has changed since. If it has
// not, the transaction overwrites the key and deletes the next two keys. Otherwise it reads the key again.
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

// get reads one key or all of them. The read may be serializable, and may be for a past revision.
func (c *client) get(ctx context.Context) {
	r := &pb.RangeRequest{Key: c.key(), Serializable: c.oneIn(3)}
	if c.oneIn(3) {
		r.Key, r.RangeEnd = keysBegin, keysEnd
	}
	if c.oneIn(4) {
		r.Revision = c.pastRevision()
	}
	_, err := c.ask(ctx, c.home, r)

	// The checker ignores failed reads, so check here that a "compacted" error is justified.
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

// pastRevision returns a past revision to read at or to watch from. It is either a random recent
// revision or the exact revision of a recent compaction, a boundary that a store can easily get wrong.
func (c *client) pastRevision() int64 {
	compacted, head := c.history.revisions()
	if c.oneIn(2) && compacted > max(0, head-3000) {
		return compacted
	}
	return max(1, head-c.Int64N(500))
}

// lease attaches a key to a new lease, and keeps the lease alive for a while, sending each renewal to a
// random member. Then it either revokes the lease or lets it expire.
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

// checkLeasesExpired returns an error if a member still has a key that is attached to a lease.
func checkLeasesExpired(ctx context.Context, m *member) error {
	// The keys of both the lease clients and the lock clients begin with "l".
	r, err := stub.NewKVClient(m.conn).Range(ctx, &pb.RangeRequest{Key: []byte("l"), RangeEnd: []byte("m")})
	if len(r.GetKvs()) > 0 {
		return fmt.Errorf("%s still exists, although nobody is renewing its %d s lease", r.Kvs[0].Key, leaseTTL)
	}
	return err
}

// lock acquires the lock, and then writes a few values to the register key, which the lock guards. Each
// value begins with a fencing token. The token is the revision at which the client's lock key was
// created, so it increases from one owner to the next.
//
// Occasionally the client stalls until its lease has expired, as a real client might during a long garbage
// collection. Each write is a transaction that requires the lock key to exist, so a write that follows
// such a stall must fail.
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

// A nodeV2 is a version of a key in the v2 API. The zero value stands for a key that does not exist.
type nodeV2 struct {
	Value         string
	ModifiedIndex uint64
}

// v2 either sets a key through the v2 API, or reads that key with a quorum read. The checker's model does
// not cover v2, so the client checks the response itself. It compares the returned version of the key with
// the last version that was seen before the request was sent. A write must return a newer version, and a
// read must return the same version or a newer one.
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
	c.lastV2.CompareAndSwap(before, &got) // if another client stored a version first, that version is good enough
}

// sendV2 reads or sets the key that the v2 clients share, depending on the HTTP method, and returns the
// key's version. If the request fails, ok is false.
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
