package v3rpc

import (
	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch08-client/v3rpc/rpctypes"
)

// This file validates requests before they are proposed. Like package admission, it may be stricter
// than etcd 3.4, because a rejected request never enters the log. Once an entry is in the log, every
// member has to apply it in the same way, including members that run etcd itself.
//
// A client sees only the first error, so the order of the checks is part of the API. For a
// transaction, the checks run in this order: the number of operations, the keys of the comparisons,
// the operations in the success branch, the operations in the failure branch, and finally whether any
// key is written twice.

// checkRangeRequest rejects a request that has no key, or has an unknown sort order or sort target.
// The error for an unknown sort option is the one that etcd 3.6 returns; etcd 3.4 crashes instead.
func checkRangeRequest(r *pb.RangeRequest) error {
	_, isKnownOrder := pb.RangeRequest_SortOrder_name[int32(r.SortOrder)]
	_, isKnownTarget := pb.RangeRequest_SortTarget_name[int32(r.SortTarget)]
	switch {
	case len(r.Key) == 0:
		return rpctypes.ErrGRPCEmptyKey
	case !isKnownOrder || !isKnownTarget:
		return rpctypes.ErrGRPCInvalidSortOption
	}
	return nil
}

// checkPutRequest rejects a put that has no key, or that supplies a new value or lease while also
// asking to keep the old one.
func checkPutRequest(r *pb.PutRequest) error {
	switch {
	case len(r.Key) == 0:
		return rpctypes.ErrGRPCEmptyKey
	case r.IgnoreValue && len(r.Value) != 0:
		return rpctypes.ErrGRPCValueProvided
	case r.IgnoreLease && r.Lease != 0:
		return rpctypes.ErrGRPCLeaseProvided
	}
	return nil
}

// checkDeleteRequest rejects a delete that has no key.
func checkDeleteRequest(r *pb.DeleteRangeRequest) error {
	if len(r.Key) == 0 {
		return rpctypes.ErrGRPCEmptyKey
	}
	return nil
}

// checkTxnRequest validates a transaction, including any transactions nested in it.
func checkTxnRequest(r *pb.TxnRequest, maxOps int) error {
	if err := checkTxnShape(r, maxOps); err != nil {
		return err
	}
	return checkOverlaps(r)
}

// checkTxnShape checks the size of a transaction and validates each of its operations. The size is
// the length of the longest of its three lists (Compare, Success and Failure), and must not exceed
// maxOps. A nested transaction may use whatever is left of maxOps. Every level uses up at least one
// operation, so maxOps also bounds the recursion. (A transaction that is nested too deeply for
// maxOps is not even decoded; see limit_txn.go.)
func checkTxnShape(r *pb.TxnRequest, maxOps int) error {
	n := max(len(r.Compare), len(r.Success), len(r.Failure))
	if n > maxOps {
		return rpctypes.ErrGRPCTooManyOps
	}

	for _, c := range r.Compare {
		if len(c.Key) == 0 {
			return rpctypes.ErrGRPCEmptyKey
		}
	}

	for _, branch := range [2][]*pb.RequestOp{r.Success, r.Failure} {
		for _, op := range branch {
			if err := checkRequestOp(op, maxOps-n); err != nil {
				return err
			}
		}
	}
	return nil
}

// checkRequestOp validates one operation of a transaction. For an empty or unknown operation it
// returns "key not found", because that is what etcd 3.4 does.
func checkRequestOp(op *pb.RequestOp, budget int) error {
	switch {
	case op.GetRequestRange() != nil:
		return checkRangeRequest(op.GetRequestRange())
	case op.GetRequestPut() != nil:
		return checkPutRequest(op.GetRequestPut())
	case op.GetRequestDeleteRange() != nil:
		return checkDeleteRequest(op.GetRequestDeleteRange())
	case op.GetRequestTxn() != nil:
		return checkTxnShape(op.GetRequestTxn(), budget)
	}
	return rpctypes.ErrGRPCKeyNotFound
}
