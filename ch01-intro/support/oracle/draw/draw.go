package draw

import (
	"fmt"
	"math/rand/v2"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch01-intro/model"
)

// Options controls which kinds of requests [Request] generates.
type Options struct {
	// StoreOnly restricts the requests to those that a multi-version store supports without a
	// server. This excludes compares, IgnoreValue, sorting, filters, revoking leases and invalid
	// requests.
	StoreOnly bool

	// Accounts adds requests about users and roles. Each request is then wrapped in a model.Call.
	Accounts bool
}

// Request generates a random request that can be passed to model.Store.Do. Some of the generated
// requests fail. Use model.Check to identify the ones that would fail on any store.
func Request(random *rand.Rand, s *model.Store, o Options) any {
	d := draw{Rand: random, s: s, o: o}
	if !o.Accounts {
		return d.keysRequest()
	}
	if d.oneIn(3) {
		return d.authRequest()
	}
	return model.Call{User: d.caller(), Request: d.keysRequest()}
}

// A draw holds everything needed to generate a random request.
type draw struct {
	*rand.Rand
	s *model.Store
	o Options
}

// oneIn returns true with probability 1/n.
func (d draw) oneIn(n int) bool { return d.IntN(n) == 0 }

// serverOneIn is like oneIn, but always returns false if Options.StoreOnly is set. It is used to
// choose features that need a whole server.
func (d draw) serverOneIn(n int) bool { return !d.o.StoreOnly && d.oneIn(n) }

func pick[T any](random interface{ IntN(int) int }, from ...T) T { return from[random.IntN(len(from))] }

// Keys lists the keys that requests use. There are only a few, so that requests often touch the
// same one. "b\x00" is included because it is the very next key after "b".
var Keys = []string{"a", "b", "b\x00", "c", "d"}

func (d draw) keysRequest() any {
	switch n := d.IntN(100); {
	case n < 28:
		return d.put()
	case n < 50:
		return d.read()
	case n < 60:
		return d.deletion()
	case n < 86:
		return d.txn(2)
	case n < 89:
		return &pb.CompactionRequest{Revision: d.revision(), Physical: d.oneIn(2)}
	case n < 90:
		return &pb.CompactionRequest{Revision: d.s.Rev(), Physical: d.oneIn(2)}
	case n < 94 || d.o.StoreOnly:
		return &pb.LeaseGrantRequest{ID: 11 + d.lease(), TTL: 1_000_000 + d.Int64N(1000)}
	case n < 98:
		return d.leaseRequest()
	}
	return d.invalidRequest()
}

func (d draw) key() []byte { return []byte(Keys[d.IntN(len(Keys))]) }

func (d draw) value() []byte { return []byte(fmt.Sprint(d.IntN(6)))[:d.IntN(2)] }

// lease returns one of a few lease IDs, or 0 for no lease. The lease may not exist.
func (d draw) lease() int64 { return d.Int64N(4) * 11 }

// someLease usually returns the ID of an existing lease, and otherwise 0.
func (d draw) someLease() int64 {
	leases := d.s.LeaseLeases(&pb.LeaseLeasesRequest{}).Leases
	if len(leases) == 0 || d.oneIn(3) {
		return 0
	}
	return leases[d.IntN(len(leases))].ID
}

// interval generates a key and a range end. The range end is often omitted. If Options.Accounts is set,
// the interval is never empty, because the permissions that etcd 3.4 requires for an empty interval
// depend on the shape of etcd's internal interval tree.
func (d draw) interval() (key, end []byte) {
	key = d.key()
	switch d.IntN(6) {
	case 0:
		return key, []byte{0}
	case 1, 2:
		end = d.key()
		if d.o.Accounts && string(end) <= string(key) {
			return key, nil
		}
	case 3:
		end = []byte("z")
	}
	return key, end
}

// revision generates a revision that is close to either the current revision or the compacted
// revision. The result may already have been compacted, or may be in the future.
func (d draw) revision() int64 {
	if d.oneIn(2) {
		return d.s.Rev() + 1 - d.Int64N(8)
	}
	return max(d.s.Compacted(), 0) - 2 + d.Int64N(6)
}

func (d draw) put() *pb.PutRequest {
	r := &pb.PutRequest{Key: d.key(), Value: d.value(), PrevKv: d.serverOneIn(3)}
	if d.oneIn(4) {
		r.Lease = d.someLease()
	}
	if d.serverOneIn(10) {
		r.Lease = d.lease()
	}
	if d.serverOneIn(8) {
		r.IgnoreValue, r.Value = true, nil
	}
	if d.serverOneIn(8) {
		r.IgnoreLease, r.Lease = true, 0
	}
	return r
}

func (d draw) read() *pb.RangeRequest {
	r := &pb.RangeRequest{}
	r.Key, r.RangeEnd = d.interval()
	if d.oneIn(5) {
		r.Key, r.RangeEnd = []byte{0}, []byte{0}
	}
	if d.oneIn(3) {
		r.Revision = d.revision()
	}
	if d.oneIn(3) {
		r.Limit = d.Int64N(4)
	}
	r.CountOnly = d.oneIn(10)

	if d.serverOneIn(3) {
		r.SortOrder = pb.RangeRequest_SortOrder(d.IntN(3))
		r.SortTarget = pb.RangeRequest_SortTarget(d.IntN(5))
	}
	if d.serverOneIn(4) {
		bounds := []*int64{&r.MinModRevision, &r.MaxModRevision, &r.MinCreateRevision, &r.MaxCreateRevision}
		for _, bound := range bounds {
			if d.oneIn(3) {
				*bound = d.revision()
			}
		}
	}
	r.KeysOnly = d.serverOneIn(8)
	r.Serializable = d.serverOneIn(4)
	return r
}

func (d draw) deletion() *pb.DeleteRangeRequest {
	r := &pb.DeleteRangeRequest{PrevKv: d.serverOneIn(3)}
	r.Key, r.RangeEnd = d.interval()
	return r
}

// txn generates a transaction that may contain up to depth levels of nested transactions.
func (d draw) txn(depth int) *pb.TxnRequest {
	r := &pb.TxnRequest{Success: d.ops(depth)}
	if d.o.StoreOnly {
		return r
	}
	r.Failure = d.ops(depth)
	for range d.IntN(3) {
		r.Compare = append(r.Compare, d.compare())
	}
	return r
}

func (d draw) ops(depth int) (ops []*pb.RequestOp) {
	for range d.IntN(4) {
		op := &pb.RequestOp{}
		switch n := d.IntN(8); {
		case n < 3:
			op.Request = &pb.RequestOp_RequestPut{RequestPut: d.put()}
		case n < 6:
			op.Request = &pb.RequestOp_RequestRange{RequestRange: d.read()}
		case n == 6 || depth == 0 || d.o.StoreOnly:
			op.Request = &pb.RequestOp_RequestDeleteRange{RequestDeleteRange: d.deletion()}
		default:
			op.Request = &pb.RequestOp_RequestTxn{RequestTxn: d.txn(depth - 1)}
		}
		ops = append(ops, op)
	}
	return ops
}

// compare generates a condition for a transaction. The condition's operand is often taken from an
// existing key, so that the condition has a good chance of being true.
func (d draw) compare() *pb.Compare {
	c := &pb.Compare{
		Key:    d.key(),
		Target: pb.Compare_CompareTarget(d.IntN(5)),
		Result: pb.Compare_CompareResult(d.IntN(4)),
	}
	if d.oneIn(4) {
		c.Key, c.RangeEnd = d.interval()
	}

	kv := &mvccpb.KeyValue{
		Version:        1,
		CreateRevision: d.s.Rev(),
		ModRevision:    d.s.Rev(),
		Value:          d.value(),
		Lease:          d.lease(),
	}
	if got, err := d.s.Range(&pb.RangeRequest{Key: c.Key}); err == nil && len(got.Kvs) > 0 && !d.oneIn(4) {
		kv = got.Kvs[0]
	}

	switch c.Target {
	case pb.Compare_VERSION:
		c.TargetUnion = &pb.Compare_Version{Version: kv.Version}
	case pb.Compare_CREATE:
		c.TargetUnion = &pb.Compare_CreateRevision{CreateRevision: kv.CreateRevision}
	case pb.Compare_MOD:
		c.TargetUnion = &pb.Compare_ModRevision{ModRevision: kv.ModRevision}
	case pb.Compare_VALUE:
		c.TargetUnion = &pb.Compare_Value{Value: kv.Value}
	case pb.Compare_LEASE:
		c.TargetUnion = &pb.Compare_Lease{Lease: kv.Lease}
	}
	return c
}

// Watch generates a watch request, whose start revision may be in the past or in the future.
func Watch(random *rand.Rand, s *model.Store) *pb.WatchCreateRequest {
	d := draw{Rand: random, s: s}
	r := &pb.WatchCreateRequest{PrevKv: d.oneIn(2)}
	r.Key, r.RangeEnd = d.interval()
	if d.oneIn(3) {
		r.Key, r.RangeEnd = []byte{0}, []byte{0}
	}
	if !d.oneIn(3) {
		r.StartRevision = max(0, d.revision())
	}
	if d.oneIn(4) {
		r.StartRevision = d.Int64N(d.s.Rev() + 4)
	}
	if d.oneIn(4) { // the first revision that is still available
		r.StartRevision = max(0, d.s.Compacted())
	}
	if d.oneIn(5) {
		r.Filters = []pb.WatchCreateRequest_FilterType{pb.WatchCreateRequest_FilterType(d.IntN(2))}
	}
	return r
}

func (d draw) leaseRequest() any {
	id := d.someLease()
	if d.oneIn(3) {
		id = d.lease()
	}
	switch d.IntN(4) {
	case 0:
		return &pb.LeaseRevokeRequest{ID: id}
	case 1:
		return &pb.LeaseKeepAliveRequest{ID: id}
	case 2:
		return &pb.LeaseTimeToLiveRequest{ID: id, Keys: d.oneIn(2)}
	}
	return &pb.LeaseLeasesRequest{}
}

// invalidRequest generates a request that is invalid or just barely valid.
func (d draw) invalidRequest() any {
	bad := &pb.RequestOp{}
	switch d.IntN(9) {
	case 0:
		return &pb.RangeRequest{RangeEnd: []byte("z")}
	case 1:
		return &pb.DeleteRangeRequest{RangeEnd: []byte("z")}
	case 2:
		return &pb.PutRequest{Value: d.value()}
	case 3:
		return &pb.PutRequest{Key: d.key(), Value: []byte("v"), IgnoreValue: true}
	case 4:
		return &pb.PutRequest{Key: d.key(), Lease: 11, IgnoreLease: true}
	case 5:
		return &pb.LeaseGrantRequest{ID: 11 + d.lease(), TTL: model.MaxTTL + d.Int64N(2)}
	case 6:
		bad.Request = &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: d.key(), Lease: 1 + d.Int64N(9)}}
		return &pb.TxnRequest{Success: append(d.ops(1), bad)}
	case 7:
		return &pb.TxnRequest{Compare: []*pb.Compare{{}}, Success: d.ops(1)}
	}
	return &pb.TxnRequest{Compare: []*pb.Compare{d.compare()}, Success: append(d.ops(1), bad)}
}
