package quota

import (
	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch06-storage/interval"
	"insideetcd/ch06-storage/mvcc"
)

const (
	// kvOverheadBytes is charged for each put in addition to its key and value. It covers the 17-byte
	// database key, up to 90 bytes of tags, lengths and numbers in the encoded KeyValue, and the
	// record's slot in the page.
	kvOverheadBytes = 256

	// leaseCostBytes is charged for a lease, which has an 8-byte key and a record of up to 33 bytes.
	leaseCostBytes = 64
)

// A StoredValue returns the length in bytes of a key's current value, or 0 if the key does not exist.
type StoredValue func(key []byte) int64

// StoredIn returns a StoredValue that reads from view.
func StoredIn(view mvcc.ReadView) StoredValue {
	return func(key []byte) int64 {
		found, err := view.Range(interval.Point(key), mvcc.RangeOptions{})
		if err != nil || len(found.KVs) == 0 {
			return 0
		}
		return int64(len(found.KVs[0].Value()))
	}
}

// Cost returns an upper bound on the number of bytes that the puts or the lease grant in r will add
// to the database. For a transaction, it counts the more expensive branch. Tombstones are not
// counted.
//
// A put with ignore_value is charged for the key's current value, although another put could change
// that value before r is applied.
func Cost(r *pb.InternalRaftRequest, stored StoredValue) int64 {
	switch {
	case r.Put != nil:
		return putCost(r.Put, stored)
	case r.Txn != nil:
		return txnCost(r.Txn, func(op *pb.RequestOp) int64 { return opCost(op, stored) })
	case r.LeaseGrant != nil:
		return leaseCostBytes
	}
	return 0
}

// ApplyCost returns the cost of r in bytes as etcd 3.4 computes it, which ignores the puts in nested
// transactions. While the NOSPACE alarm is active, an entry is rejected for lack of space if and
// only if its ApplyCost is positive.
func ApplyCost(r *pb.InternalRaftRequest) int64 {
	switch {
	case r.Put != nil:
		return putCost(r.Put, nil)
	case r.Txn != nil:
		return txnCost(r.Txn, func(op *pb.RequestOp) int64 { return putCost(op.GetRequestPut(), nil) })
	case r.LeaseGrant != nil:
		return leaseCostBytes
	}
	return 0
}

func putCost(r *pb.PutRequest, stored StoredValue) int64 {
	if r == nil {
		return 0
	}
	value := int64(len(r.Value))
	if r.IgnoreValue && stored != nil {
		value = stored(r.Key)
	}
	return kvOverheadBytes + int64(len(r.Key)) + value
}

// txnCost returns the total cost of the more expensive branch of r, since only one branch will run.
func txnCost(r *pb.TxnRequest, cost func(*pb.RequestOp) int64) int64 {
	sum := func(ops []*pb.RequestOp) (total int64) {
		for _, op := range ops {
			total += cost(op)
		}
		return total
	}
	return max(sum(r.Success), sum(r.Failure))
}

func opCost(op *pb.RequestOp, stored StoredValue) int64 {
	if nested := op.GetRequestTxn(); nested != nil {
		return txnCost(nested, func(op *pb.RequestOp) int64 { return opCost(op, stored) })
	}
	return putCost(op.GetRequestPut(), stored)
}
