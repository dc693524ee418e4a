package model

import (
	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
)

// Put writes one key at a new revision. With IgnoreValue or IgnoreLease, the key must already
// exist, and the new version keeps the key's current value or lease.
func (s *Store) Put(r *pb.PutRequest) (*pb.PutResponse, error) {
	if err := checkPut(r); err != nil {
		return nil, err
	}
	if err := s.checkLease(r); err != nil {
		return nil, err
	}
	if err := s.checkKeeps(r); err != nil {
		return nil, err
	}
	return s.put(r, s.Rev()+1), nil
}

// checkLease rejects a put whose lease does not exist.
func (s *Store) checkLease(r *pb.PutRequest) error {
	if r.Lease != 0 && !s.isLease(r.Lease) {
		return ErrLeaseNotFound
	}
	return nil
}

// checkKeeps rejects a put that sets IgnoreValue or IgnoreLease for a key that does not exist, since
// there is no value or lease to keep.
func (s *Store) checkKeeps(r *pb.PutRequest) error {
	if (r.IgnoreValue || r.IgnoreLease) && s.get(r.Key, s.Rev()) == nil {
		return ErrKeyNotFound
	}
	return nil
}

// put executes a validated put at revision rev. An existing key keeps its create revision, and its
// version increases by one. A new key starts at version 1.
func (s *Store) put(r *pb.PutRequest, rev int64) *pb.PutResponse {
	kv := &mvccpb.KeyValue{
		Key: r.Key, Value: r.Value, Lease: r.Lease,
		CreateRevision: rev, ModRevision: rev, Version: 1,
	}
	old := s.get(r.Key, s.Rev())
	if old != nil {
		kv.CreateRevision, kv.Version = old.CreateRevision, old.Version+1
	}
	if r.IgnoreValue {
		kv.Value = old.Value
	}
	if r.IgnoreLease {
		kv.Lease = old.Lease
	}
	s.add(&mvccpb.Event{Type: mvccpb.Event_PUT, Kv: kv.CloneVT()}) // the caller may reuse the request's bytes

	resp := &pb.PutResponse{Header: s.header()}
	if r.PrevKv {
		resp.PrevKv = old.CloneVT()
	}
	return resp
}

// DeleteRange deletes all keys in an interval at a single new revision. If there are no such keys,
// the revision does not change.
func (s *Store) DeleteRange(r *pb.DeleteRangeRequest) (*pb.DeleteRangeResponse, error) {
	if err := checkDelete(r); err != nil {
		return nil, err
	}
	return s.deleteRange(r, s.Rev()+1), nil
}

func (s *Store) deleteRange(r *pb.DeleteRangeRequest, rev int64) *pb.DeleteRangeResponse {
	found := s.find(r.Key, r.RangeEnd, s.Rev())
	for _, kv := range found {
		s.delete(kv.Key, rev)
	}

	resp := &pb.DeleteRangeResponse{Header: s.header(), Deleted: int64(len(found))}
	if r.PrevKv {
		for _, kv := range found {
			resp.PrevKvs = append(resp.PrevKvs, kv.CloneVT())
		}
	}
	return resp
}

// delete records the deletion of a key at revision rev. The event holds only the key and the revision.
func (s *Store) delete(key []byte, rev int64) {
	s.add(&mvccpb.Event{Type: mvccpb.Event_DELETE, Kv: &mvccpb.KeyValue{Key: key, ModRevision: rev}})
}

// Compact discards the history before r.Revision. This has the following effects:
//
//   - Reads at earlier revisions fail. Reads at r.Revision or later are unaffected.
//   - A watch that still needs an earlier change is canceled. A watch that starts at r.Revision or
//     later receives every change, including deletes.
//   - An event omits the key's previous value if that value would have to be read at a compacted
//     revision.
//
// The revision must exist and be greater than that of the last compaction. A real store frees the
// versions that are no longer needed, but the model only records the revision and keeps its history.
func (s *Store) Compact(r *pb.CompactionRequest) (*pb.CompactionResponse, error) {
	switch {
	case r.Revision <= s.compacted:
		return nil, ErrCompacted
	case r.Revision > s.Rev():
		return nil, ErrFutureRev
	}
	s.compacted = r.Revision
	return &pb.CompactionResponse{Header: s.header()}, nil
}
