//go:build ignore

// Another solution of lab 1A. `go run ./labs verify` proves that it passes, too.
package model

// put begins with a copy of the old version.
func (s *Store) put(r *pb.PutRequest, rev int64) *pb.PutResponse {
	r = r.CloneVT()
	resp := &pb.PutResponse{}
	kv := s.get(r.Key, rev).CloneVT()
	if r.PrevKv {
		resp.PrevKv = kv.CloneVT()
	}
	if kv == nil {
		kv = &mvccpb.KeyValue{Key: r.Key, CreateRevision: rev}
	}
	kv.ModRevision = rev
	kv.Version++
	if !r.IgnoreValue {
		kv.Value = r.Value
	}
	if !r.IgnoreLease {
		kv.Lease = r.Lease
	}
	s.add(&mvccpb.Event{Kv: kv})
	resp.Header = s.header()
	return resp
}

// deleteRange has one loop.
func (s *Store) deleteRange(r *pb.DeleteRangeRequest, rev int64) *pb.DeleteRangeResponse {
	resp := &pb.DeleteRangeResponse{}
	for _, kv := range s.find(r.Key, r.RangeEnd, rev) {
		s.delete(kv.Key, rev)
		resp.Deleted++
		if r.PrevKv {
			resp.PrevKvs = append(resp.PrevKvs, kv.CloneVT())
		}
	}
	resp.Header = s.header()
	return resp
}
