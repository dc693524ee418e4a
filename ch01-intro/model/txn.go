package model

import (
	"bytes"
	"cmp"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
)

// Txn executes a transaction. If all of its compares hold, it runs the Success operations, and
// otherwise the Failure operations. An operation may itself be a transaction. These rules apply:
//
//  1. All compares, including those in nested transactions, see the state before the transaction. The
//     choice of operations is therefore made before any of them runs.
//  2. All the chosen operations are checked before the first one runs, so a transaction takes effect
//     either completely or not at all.
//  3. The operations run in order, and a read sees the writes that precede it.
//  4. All changes share one new revision, within which they are numbered from 0 (the sub revision).
//     If there are no changes, the revision stays the same.
func (s *Store) Txn(r *pb.TxnRequest) (*pb.TxnResponse, error) {
	if err := checkTxn(r); err != nil {
		return nil, err
	}

	before := new(*s) // a shallow copy is enough, because the history is append-only
	if err := before.checkOps(before.willRun(r)); err != nil {
		return nil, err
	}

	resp := s.execute(r, before, s.Rev()+1)
	resp.Header = s.header()
	return resp, nil
}

// branch evaluates r's compares against s, and returns the operations that they select.
func (s *Store) branch(r *pb.TxnRequest) (ops []*pb.RequestOp, succeeded bool) {
	for _, c := range r.Compare {
		if !s.holds(c) {
			return r.Failure, false
		}
	}
	return r.Success, true
}

// holds reports whether a compare is true for every key in its interval. If the interval has no
// keys, the revisions, the version and the lease are taken to be 0. A missing key has no value at
// all, however, so every comparison of its value is false, even a comparison with the empty value.
func (s *Store) holds(c *pb.Compare) bool {
	found := s.find(c.Key, c.RangeEnd, s.Rev())
	if len(found) == 0 {
		return c.Target != pb.Compare_VALUE && holdsFor(c, &mvccpb.KeyValue{})
	}
	for _, kv := range found {
		if !holdsFor(c, kv) {
			return false
		}
	}
	return true
}

func holdsFor(c *pb.Compare, kv *mvccpb.KeyValue) bool {
	var order int
	switch c.Target {
	case pb.Compare_VERSION:
		order = cmp.Compare(kv.Version, c.GetVersion())
	case pb.Compare_CREATE:
		order = cmp.Compare(kv.CreateRevision, c.GetCreateRevision())
	case pb.Compare_MOD:
		order = cmp.Compare(kv.ModRevision, c.GetModRevision())
	case pb.Compare_VALUE:
		order = bytes.Compare(kv.Value, c.GetValue())
	case pb.Compare_LEASE:
		order = cmp.Compare(kv.Lease, c.GetLease())
	}

	switch c.Result {
	case pb.Compare_EQUAL:
		return order == 0
	case pb.Compare_NOT_EQUAL:
		return order != 0
	case pb.Compare_GREATER:
		return order > 0
	case pb.Compare_LESS:
		return order < 0
	}
	return true // like etcd, treat an unknown operator as true
}

// willRun returns the operations that r and its nested transactions will execute.
func (s *Store) willRun(r *pb.TxnRequest) (ops []*pb.RequestOp) {
	chosen, _ := s.branch(r)
	for _, op := range chosen {
		if inner := op.GetRequestTxn(); inner != nil {
			ops = append(ops, s.willRun(inner)...)
		} else {
			ops = append(ops, op)
		}
	}
	return ops
}

// checkOps returns an error if any of the operations cannot be executed on s. Puts are checked before
// ranges, so if both would fail, the put's error is returned.
//
// A negative revision means "now" in a standalone Range. In a transaction, a negative revision is
// checked like any other, so the range fails if its revision is less than the compacted revision.
func (s *Store) checkOps(ops []*pb.RequestOp) error {
	for _, op := range ops {
		if put := op.GetRequestPut(); put != nil {
			if err := s.checkKeeps(put); err != nil {
				return err
			}
			if err := s.checkLease(put); err != nil {
				return err
			}
		}
	}

	for _, op := range ops {
		if rev := op.GetRequestRange().GetRevision(); rev != 0 {
			if err := s.checkRevision(rev); err != nil {
				return err
			}
		}
	}
	return nil
}

// execute runs r, making its changes at revision rev. The before argument is the store as it was when
// the outermost transaction began, and all compares are evaluated against it.
func (s *Store) execute(r *pb.TxnRequest, before *Store, rev int64) *pb.TxnResponse {
	ops, succeeded := before.branch(r)
	resp := &pb.TxnResponse{Header: &pb.ResponseHeader{}, Succeeded: succeeded}
	for _, op := range ops {
		out := &pb.ResponseOp{}
		switch {
		case op.GetRequestRange() != nil:
			out.Response = &pb.ResponseOp_ResponseRange{ResponseRange: s.read(op.GetRequestRange())}
		case op.GetRequestPut() != nil:
			out.Response = &pb.ResponseOp_ResponsePut{ResponsePut: s.put(op.GetRequestPut(), rev)}
		case op.GetRequestDeleteRange() != nil:
			deleted := s.deleteRange(op.GetRequestDeleteRange(), rev)
			out.Response = &pb.ResponseOp_ResponseDeleteRange{ResponseDeleteRange: deleted}
		case op.GetRequestTxn() != nil:
			out.Response = &pb.ResponseOp_ResponseTxn{ResponseTxn: s.execute(op.GetRequestTxn(), before, rev)}
		}
		resp.Responses = append(resp.Responses, out)
	}
	return resp
}
