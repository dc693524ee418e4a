package apply

import (
	"bytes"
	"cmp"
	"slices"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch06-storage/interval"
	"insideetcd/ch06-storage/mvcc"
)

// Range executes a range request on view. It reads the keys, filters and sorts them, and applies the
// limit, decoding the stored bytes only as far as those steps require. The Count in the response
// includes the keys that the filters or the limit left out.
func Range(view mvcc.ReadView, r *pb.RangeRequest) (*RangeResponse, error) {
	resp := new(RangeResponse)
	sortsByValue := r.SortTarget == pb.RangeRequest_VALUE

	// The store only lends its records, so the chosen ones are copied into the response.
	choose := func(kvs []mvccpb.RawKeyValue) {
		kvs = filter(kvs, r)
		sortKvs(kvs, r)
		kvs, resp.More = cut(kvs, r.Limit)
		if r.KeysOnly && sortsByValue {
			for i := range kvs {
				kvs[i] = kvs[i].WithoutValue()
			}
		}
		resp.kvs = encodeKvs(kvs)
	}

	rr, err := view.Range(interval.New(r.Key, r.RangeEnd), mvcc.RangeOptions{
		Limit:    readLimit(r),
		Rev:      r.Revision,
		Count:    r.CountOnly,
		KeysOnly: r.KeysOnly && !sortsByValue,
		Borrow:   choose,
	})
	if err != nil {
		return nil, err
	}
	resp.Header, resp.Count = &pb.ResponseHeader{Revision: rr.Rev}, rr.Count
	return resp, nil
}

// applyRange executes a range request that is part of a transaction. The transaction's response is a
// generated message, so the key-value pairs have to be decoded.
func applyRange(view mvcc.ReadView, r *pb.RangeRequest) (*pb.ResponseOp, error) {
	encoded, err := Range(view, r)
	if err != nil {
		return nil, err
	}
	defer encoded.Recycle()

	resp, err := encoded.Proto()
	return &pb.ResponseOp{Response: &pb.ResponseOp_ResponseRange{ResponseRange: resp}}, err
}

// readLimit returns how many key-value pairs to read from the store, where 0 means all of them.
// Normally that is one more than r's limit, to find out whether the limit cuts off any pairs. If the
// pairs have to be filtered or sorted before the limit applies, all of them are needed.
//
// Two kinds of sorting do not need all the pairs. Ascending key order is how the store returns them
// anyway. And if r has a sort target but no sort order, etcd 3.4 sorts only the first pairs it reads.
func readLimit(r *pb.RangeRequest) int64 {
	ascendingKeys := r.SortTarget == pb.RangeRequest_KEY && r.SortOrder == pb.RangeRequest_ASCEND
	reorders := r.SortOrder != pb.RangeRequest_NONE && !ascendingKeys
	if r.Limit <= 0 || reorders || filters(r) {
		return 0
	}
	return r.Limit + 1
}

func filters(r *pb.RangeRequest) bool {
	return r.MinModRevision != 0 || r.MaxModRevision != 0 || r.MinCreateRevision != 0 || r.MaxCreateRevision != 0
}

func filter(kvs []mvccpb.RawKeyValue, r *pb.RangeRequest) []mvccpb.RawKeyValue {
	if !filters(r) {
		return kvs
	}
	return slices.DeleteFunc(kvs, func(kv mvccpb.RawKeyValue) bool {
		mod, create := kv.ModRevision(), kv.CreateRevision()
		return mod < r.MinModRevision || create < r.MinCreateRevision ||
			r.MaxModRevision != 0 && mod > r.MaxModRevision ||
			r.MaxCreateRevision != 0 && create > r.MaxCreateRevision
	})
}

// sortKvs sorts kvs in the order that r asks for. The pairs must initially be in ascending key order.
// As in etcd, a sort target without a sort order means ascending.
func sortKvs(kvs []mvccpb.RawKeyValue, r *pb.RangeRequest) {
	if r.SortTarget == pb.RangeRequest_KEY {
		if r.SortOrder == pb.RangeRequest_DESCEND {
			slices.Reverse(kvs)
		}
		return
	}

	compare := comparison(r.SortTarget)
	if r.SortOrder == pb.RangeRequest_DESCEND {
		ascending := compare
		compare = func(x, y mvccpb.RawKeyValue) int { return ascending(y, x) }
	}
	slices.SortStableFunc(kvs, compare)
}

func comparison(target pb.RangeRequest_SortTarget) func(x, y mvccpb.RawKeyValue) int {
	by := func(field func(mvccpb.RawKeyValue) int64) func(x, y mvccpb.RawKeyValue) int {
		return func(x, y mvccpb.RawKeyValue) int { return cmp.Compare(field(x), field(y)) }
	}
	switch target {
	case pb.RangeRequest_VERSION:
		return by(mvccpb.RawKeyValue.Version)
	case pb.RangeRequest_CREATE:
		return by(mvccpb.RawKeyValue.CreateRevision)
	case pb.RangeRequest_MOD:
		return by(mvccpb.RawKeyValue.ModRevision)
	case pb.RangeRequest_VALUE:
		return func(x, y mvccpb.RawKeyValue) int { return bytes.Compare(x.Value(), y.Value()) }
	}

	// The gRPC layer rejects an unknown target. If one arrives in an entry from another member, the
	// pairs stay in key order.
	return func(x, y mvccpb.RawKeyValue) int { return 0 }
}

// cut truncates kvs to limit elements, if limit is positive, and reports whether it dropped any.
func cut(kvs []mvccpb.RawKeyValue, limit int64) ([]mvccpb.RawKeyValue, bool) {
	if limit <= 0 || int64(len(kvs)) <= limit {
		return kvs, false
	}
	return kvs[:limit], true
}
