package model

import (
	"bytes"
	"cmp"
	"slices"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
)

// Range reads the keys in an interval as of one revision, or as of now if the revision is 0 or
// less. The response header always holds the store's current revision. Count is the number of keys
// in the interval before any filter or limit is applied.
//
// Range finds the keys, filters them, sorts them and applies the limit, in that order. For a keys-only
// request, it then drops the values.
func (s *Store) Range(r *pb.RangeRequest) (*pb.RangeResponse, error) {
	if err := checkRange(r); err != nil {
		return nil, err
	}
	if r.Revision > 0 {
		if err := s.checkRevision(r.Revision); err != nil {
			return nil, err
		}
	}
	return s.read(r), nil
}

// checkRevision rejects a revision that is in the future or has been compacted.
func (s *Store) checkRevision(rev int64) error {
	switch {
	case rev > s.Rev():
		return ErrFutureRev
	case rev < s.compacted:
		return ErrCompacted
	}
	return nil
}

// read executes a validated range request.
func (s *Store) read(r *pb.RangeRequest) *pb.RangeResponse {
	rev := r.Revision
	if rev <= 0 {
		rev = s.Rev()
	}
	found := s.find(r.Key, r.RangeEnd, rev)
	resp := &pb.RangeResponse{Header: s.header(), Count: int64(len(found))}
	if r.CountOnly {
		return resp
	}

	found = sorted(filtered(head(found, r), r), r)
	resp.More = r.Limit > 0 && int64(len(found)) > r.Limit
	if resp.More {
		found = found[:r.Limit]
	}
	for _, kv := range found {
		kv = kv.CloneVT() // the caller must not be able to modify the history (invariant 1)
		if r.KeysOnly {
			kv.Value = nil
		}
		resp.Kvs = append(resp.Kvs, kv)
	}
	return resp
}

func (s *Store) header() *pb.ResponseHeader { return &pb.ResponseHeader{Revision: s.Rev()} }

// head returns the prefix of kvs that etcd would read. It reproduces an optimization that clients can
// observe: if a request has no filters and no sort order, etcd reads only Limit keys, plus one to find
// out whether there are more. If such a request has a sort target, only those keys are sorted.
func head(kvs []*mvccpb.KeyValue, r *pb.RangeRequest) []*mvccpb.KeyValue {
	isFiltered := r.MinModRevision != 0 || r.MaxModRevision != 0 || r.MinCreateRevision != 0 || r.MaxCreateRevision != 0
	if r.Limit <= 0 || r.Limit >= int64(len(kvs)) || isFiltered || r.SortOrder != pb.RangeRequest_NONE {
		return kvs
	}
	return kvs[:r.Limit+1]
}

// filtered removes the key-values whose revisions are outside the request's bounds. A bound of 0 is
// ignored.
func filtered(kvs []*mvccpb.KeyValue, r *pb.RangeRequest) []*mvccpb.KeyValue {
	within := func(rev, low, high int64) bool {
		return rev >= low && (high == 0 || rev <= high)
	}
	return slices.DeleteFunc(kvs, func(kv *mvccpb.KeyValue) bool {
		return !within(kv.ModRevision, r.MinModRevision, r.MaxModRevision) ||
			!within(kv.CreateRevision, r.MinCreateRevision, r.MaxCreateRevision)
	})
}

// sorted sorts kvs in place as r specifies, and returns kvs. The sort is stable, so equal elements
// stay in key order. If r has no sort order, the sort is ascending.
func sorted(kvs []*mvccpb.KeyValue, r *pb.RangeRequest) []*mvccpb.KeyValue {
	compare := func(a, b *mvccpb.KeyValue) int {
		switch r.SortTarget {
		case pb.RangeRequest_VERSION:
			return cmp.Compare(a.Version, b.Version)
		case pb.RangeRequest_CREATE:
			return cmp.Compare(a.CreateRevision, b.CreateRevision)
		case pb.RangeRequest_MOD:
			return cmp.Compare(a.ModRevision, b.ModRevision)
		case pb.RangeRequest_VALUE:
			return bytes.Compare(a.Value, b.Value)
		}
		return bytes.Compare(a.Key, b.Key)
	}
	slices.SortStableFunc(kvs, func(a, b *mvccpb.KeyValue) int {
		if r.SortOrder == pb.RangeRequest_DESCEND {
			return compare(b, a)
		}
		return compare(a, b)
	})
	return kvs
}
