//go:build ignore

// This is an alternative solution to lab 1A, which `go run ./labs verify` uses to prove that the tests
// accept more than one correct answer.
package model

// put writes a key at revision rev. This solution builds the new key-value pair by modifying a copy of
// the old one.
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

// deleteRange deletes the keys in an interval at revision rev. This version deletes the keys and builds
// the response in a single loop.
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
