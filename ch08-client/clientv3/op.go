package clientv3

import (
	"errors"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
)

type opType int

const (
	tRange opType = iota + 1
	tPut
	tDeleteRange
	tTxn
)

// Op is one operation on keys. It is a value: it can be stored, passed to Do, or used in a Txn.
//
//	O1  Key and range end are those of the protobuf message: an empty end means the one key, "\x00"
//	    the key and all after it, else the keys in [key, end).
type Op struct {
	t   opType
	key []byte
	end []byte

	// of a range
	rev    int64 // revision at which a get reads or a watch starts
	prevKV bool  // applies to puts, deletes and watches

	// These fields apply to gets.
	limit                      int64
	sort                       *SortOption
	serializable               bool
	keysOnly, countOnly        bool
	minModRev, maxModRev       int64
	minCreateRev, maxCreateRev int64
	fragment                   bool
	progressNotify             bool
	createdNotify              bool
	filterPut, filterDelete    bool

	// These fields apply to puts.
	val                      []byte
	leaseID                  LeaseID
	ignoreValue, ignoreLease bool

	// These fields apply to transactions.
	cmps             []Cmp
	thenOps, elseOps []Op
}

// IsTxn, IsPut, IsGet and IsDelete report the type of the operation.
func (op Op) IsTxn() bool    { return op.t == tTxn }
func (op Op) IsPut() bool    { return op.t == tPut }
func (op Op) IsGet() bool    { return op.t == tRange }
func (op Op) IsDelete() bool { return op.t == tDeleteRange }

// These methods read and replace the parts of an operation, for a KV that wraps another one.
func (op Op) KeyBytes() []byte           { return op.key }
func (op Op) RangeBytes() []byte         { return op.end }
func (op Op) ValueBytes() []byte         { return op.val }
func (op Op) Rev() int64                 { return op.rev }
func (op Op) Limit() int64               { return op.limit }
func (op Op) IsSerializable() bool       { return op.serializable }
func (op Op) IsKeysOnly() bool           { return op.keysOnly }
func (op Op) IsCountOnly() bool          { return op.countOnly }
func (op Op) MinModRev() int64           { return op.minModRev }
func (op Op) MaxModRev() int64           { return op.maxModRev }
func (op Op) MinCreateRev() int64        { return op.minCreateRev }
func (op Op) MaxCreateRev() int64        { return op.maxCreateRev }
func (op Op) IsSortSet() bool            { return op.sort != nil }
func (op Op) IsPrevKV() bool             { return op.prevKV }
func (op Op) IsFragment() bool           { return op.fragment }
func (op Op) IsProgressNotify() bool     { return op.progressNotify }
func (op Op) IsCreatedNotify() bool      { return op.createdNotify }
func (op Op) IsFilterPut() bool          { return op.filterPut }
func (op Op) IsFilterDelete() bool       { return op.filterDelete }
func (op Op) Txn() ([]Cmp, []Op, []Op)   { return op.cmps, op.thenOps, op.elseOps }
func (op *Op) WithKeyBytes(key []byte)   { op.key = key }
func (op *Op) WithRangeBytes(end []byte) { op.end = end }

// OpGet reads a key or a range. Like OpDelete and OpPut, it panics if an option does not apply to it.
func (op *Op) WithValueBytes(v []byte) { op.val = v }

// OpGet returns an operation that reads a key or a range of keys. It panics if it is given an option
// that is meant for a put.
func OpGet(key string, opts ...OpOption) Op {
	op := Op{t: tRange, key: []byte(key)}
	op.apply(opts)
	if op.ignoreValue || op.ignoreLease || op.leaseID != 0 {
		panic("clientv3: WithLease, WithIgnoreValue and WithIgnoreLease apply to a put, not a get")
	}
	return op
}

// OpDelete deletes a key or a range. Its only other option is WithPrevKV.
func OpDelete(key string, opts ...OpOption) Op {
	op := Op{t: tDeleteRange, key: []byte(key)}
	op.apply(opts)
	switch {
	case op.leaseID != 0, op.ignoreValue, op.ignoreLease:
		panic("clientv3: WithLease, WithIgnoreValue and WithIgnoreLease apply to a put, not a delete")
	case op.limit != 0, op.rev != 0, op.sort != nil, op.serializable, op.countOnly,
		op.minModRev != 0, op.maxModRev != 0, op.minCreateRev != 0, op.maxCreateRev != 0:
		panic("clientv3: a delete accepts only a range of keys and WithPrevKV")
	}
	return op
}

// OpPut writes one key, never a range.
func OpPut(key, val string, opts ...OpOption) Op {
	op := Op{t: tPut, key: []byte(key), val: []byte(val)}
	op.apply(opts)
	switch {
	case op.end != nil:
		panic("clientv3: a put writes one key, not a range")
	case op.limit != 0, op.rev != 0, op.sort != nil, op.serializable, op.countOnly, op.keysOnly:
		panic("clientv3: a put accepts only WithLease, WithPrevKV, WithIgnoreValue and WithIgnoreLease")
	}
	return op
}

// OpTxn executes thenOps if all conditions hold, and else elseOps. It may be nested in another one.
func OpTxn(cmps []Cmp, thenOps, elseOps []Op) Op {
	return Op{t: tTxn, cmps: cmps, thenOps: thenOps, elseOps: elseOps}
}

// OpWatch returns the options of a Watch as an Op, for a Watcher that wraps another one. Do does not
// accept it.
func OpWatch(key string, opts ...OpOption) Op {
	op := Op{t: tRange, key: []byte(key)}
	op.apply(opts)
	if op.leaseID != 0 || op.limit != 0 || op.sort != nil || op.serializable || op.countOnly || op.keysOnly {
		panic("clientv3: a watch does not accept the options of a get or a put")
	}
	return op
}

func (op *Op) apply(opts []OpOption) {
	for _, opt := range opts {
		opt(op)
	}
}

// IsWrite reports whether the operation may change keys.
func (op Op) IsWrite() bool {
	if op.t != tTxn {
		return op.t != tRange
	}
	for _, branch := range [][]Op{op.thenOps, op.elseOps} {
		for _, o := range branch {
			if o.IsWrite() {
				return true
			}
		}
	}
	return false
}

func (op Op) toRangeRequest() *pb.RangeRequest {
	r := &pb.RangeRequest{
		Key: op.key, RangeEnd: op.end, Limit: op.limit, Revision: op.rev,
		Serializable: op.serializable, KeysOnly: op.keysOnly, CountOnly: op.countOnly,
		MinModRevision: op.minModRev, MaxModRevision: op.maxModRev,
		MinCreateRevision: op.minCreateRev, MaxCreateRevision: op.maxCreateRev,
	}
	if op.sort != nil {
		r.SortOrder = pb.RangeRequest_SortOrder(op.sort.Order)
		r.SortTarget = pb.RangeRequest_SortTarget(op.sort.Target)
	}
	return r
}

func (op Op) toPutRequest() *pb.PutRequest {
	return &pb.PutRequest{
		Key:         op.key,
		Value:       op.val,
		Lease:       int64(op.leaseID),
		PrevKv:      op.prevKV,
		IgnoreValue: op.ignoreValue,
		IgnoreLease: op.ignoreLease,
	}
}

func (op Op) toDeleteRequest() *pb.DeleteRangeRequest {
	return &pb.DeleteRangeRequest{Key: op.key, RangeEnd: op.end, PrevKv: op.prevKV}
}

func (op Op) toTxnRequest() *pb.TxnRequest {
	r := &pb.TxnRequest{}
	for _, c := range op.cmps {
		r.Compare = append(r.Compare, c.toProto())
	}
	for _, o := range op.thenOps {
		r.Success = append(r.Success, o.toRequestOp())
	}
	for _, o := range op.elseOps {
		r.Failure = append(r.Failure, o.toRequestOp())
	}
	return r
}

var errUnknownOp = errors.New("etcdclient: Op was not created by OpGet, OpPut, OpDelete or OpTxn")

// toRequestOp returns an empty request for the zero Op; the server refuses it.
func (op Op) toRequestOp() *pb.RequestOp {
	switch op.t {
	case tRange:
		return &pb.RequestOp{Request: &pb.RequestOp_RequestRange{RequestRange: op.toRangeRequest()}}
	case tPut:
		return &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: op.toPutRequest()}}
	case tDeleteRange:
		return &pb.RequestOp{Request: &pb.RequestOp_RequestDeleteRange{RequestDeleteRange: op.toDeleteRequest()}}
	case tTxn:
		return &pb.RequestOp{Request: &pb.RequestOp_RequestTxn{RequestTxn: op.toTxnRequest()}}
	}
	return &pb.RequestOp{}
}

// OpOption changes an operation or a watch.
type OpOption func(*Op)

// SortTarget and SortOrder have the values of the protobuf enums.
type SortTarget int

type SortOrder int

// These are the arguments for [WithSort].
const (
	SortNone    = SortOrder(pb.RangeRequest_NONE)
	SortAscend  = SortOrder(pb.RangeRequest_ASCEND)
	SortDescend = SortOrder(pb.RangeRequest_DESCEND)

	SortByKey            = SortTarget(pb.RangeRequest_KEY)
	SortByVersion        = SortTarget(pb.RangeRequest_VERSION)
	SortByCreateRevision = SortTarget(pb.RangeRequest_CREATE)
	SortByModRevision    = SortTarget(pb.RangeRequest_MOD)
	SortByValue          = SortTarget(pb.RangeRequest_VALUE)
)

// SortOption is the order of the keys in a response.
type SortOption struct {
	Target SortTarget
	Order  SortOrder
}

// noEnd is the range end that means: the key and all after it.
const noEnd = "\x00"

// GetPrefixRangeEnd returns the end of the range of all keys that begin with prefix. This is the
// prefix with its last byte increased by one, after bytes 0xff at the end were removed.
func GetPrefixRangeEnd(prefix string) string { return string(prefixEnd([]byte(prefix))) }

func prefixEnd(prefix []byte) []byte {
	end := append([]byte(nil), prefix...)
	for i := len(end) - 1; i >= 0; i-- {
		if end[i] < 0xff {
			end[i]++
			return end[:i+1]
		}
	}
	return []byte(noEnd) // no key lies after these
}

// WithPrefix selects all keys that begin with the key; with an empty key, all keys.
func WithPrefix() OpOption {
	return func(op *Op) {
		if len(op.key) == 0 {
			op.key, op.end = []byte{0}, []byte(noEnd)
			return
		}
		op.end = prefixEnd(op.key)
	}
}

// WithRange selects the keys in [key, endKey).
func WithRange(endKey string) OpOption { return func(op *Op) { op.end = []byte(endKey) } }

// WithFromKey selects the key and all after it; with an empty key, all keys.
func WithFromKey() OpOption {
	return func(op *Op) {
		if len(op.key) == 0 {
			op.key = []byte{0}
		}
		op.end = []byte(noEnd)
	}
}

// WithRev reads at a revision, or starts a watch there; 0 is the newest revision.
func WithRev(rev int64) OpOption { return func(op *Op) { op.rev = rev } }

// WithLimit limits the number of keys in the response; 0 is no limit.
func WithLimit(n int64) OpOption { return func(op *Op) { op.limit = n } }

// WithSort orders the response. Without it the keys are in ascending order.
func WithSort(target SortTarget, order SortOrder) OpOption {
	return func(op *Op) {
		if target == SortByKey && order == SortAscend {
			order = SortNone
		}
		op.sort = &SortOption{target, order}
	}
}

// WithSerializable reads the data of one member, which may be old.
func WithSerializable() OpOption { return func(op *Op) { op.serializable = true } }

// WithKeysOnly omits the values, WithCountOnly also the keys.
func WithKeysOnly() OpOption  { return func(op *Op) { op.keysOnly = true } }
func WithCountOnly() OpOption { return func(op *Op) { op.countOnly = true } }

// These four options limit the revisions of the keys in the response; 0 is no limit.
func WithMinModRev(rev int64) OpOption    { return func(op *Op) { op.minModRev = rev } }
func WithMaxModRev(rev int64) OpOption    { return func(op *Op) { op.maxModRev = rev } }
func WithMinCreateRev(rev int64) OpOption { return func(op *Op) { op.minCreateRev = rev } }
func WithMaxCreateRev(rev int64) OpOption { return func(op *Op) { op.maxCreateRev = rev } }

// WithFirstCreate, WithLastCreate, WithFirstKey, WithLastKey, WithFirstRev and WithLastRev select the
// first or last key with the prefix, in one of three orders.
func WithFirstCreate() []OpOption { return top(SortByCreateRevision, SortAscend) }
func WithLastCreate() []OpOption  { return top(SortByCreateRevision, SortDescend) }
func WithFirstKey() []OpOption    { return top(SortByKey, SortAscend) }
func WithLastKey() []OpOption     { return top(SortByKey, SortDescend) }
func WithFirstRev() []OpOption    { return top(SortByModRevision, SortAscend) }
func WithLastRev() []OpOption     { return top(SortByModRevision, SortDescend) }

func top(target SortTarget, order SortOrder) []OpOption {
	return []OpOption{WithPrefix(), WithSort(target, order), WithLimit(1)}
}

// WithPrevKV adds the previous key-value to the response, or to each event.
func WithPrevKV() OpOption { return func(op *Op) { op.prevKV = true } }

// WithLease attaches the key to a lease.
func WithLease(id LeaseID) OpOption { return func(op *Op) { op.leaseID = id } }

// WithIgnoreValue keeps the value of the key, WithIgnoreLease its lease. The key has to exist.
func WithIgnoreValue() OpOption { return func(op *Op) { op.ignoreValue = true } }
func WithIgnoreLease() OpOption { return func(op *Op) { op.ignoreLease = true } }

// WithProgressNotify regularly reports the revision of a watch that has no events.
func WithProgressNotify() OpOption { return func(op *Op) { op.progressNotify = true } }

// WithCreatedNotify reports the creation of the watch first.
func WithCreatedNotify() OpOption { return func(op *Op) { op.createdNotify = true } }

// WithFilterPut omits puts from a watch, WithFilterDelete deletes.
func WithFilterPut() OpOption    { return func(op *Op) { op.filterPut = true } }
func WithFilterDelete() OpOption { return func(op *Op) { op.filterDelete = true } }

// WithFragment lets the server send a large response of a watch in several messages, so that it may
// exceed gRPC's limit. The client joins them.
func WithFragment() OpOption { return func(op *Op) { op.fragment = true } }
