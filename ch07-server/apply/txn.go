package apply

import (
	"bytes"
	"cmp"
	"fmt"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch06-storage/interval"
	"insideetcd/ch06-storage/mvcc"
)

// A transaction is executed in three steps. They all happen within one store transaction, so that no
// reader sees a partial result.
//
//  1. Decide. Evaluate all comparisons, including those of nested transactions, against the state
//     before the transaction. That selects one branch at every level. These branches form a path.
//  2. Check every operation on that path, before anything is changed.
//  3. Execute the operations in order. A read sees the writes that precede it in the transaction.

// A branch is the list of operations that a transaction's comparisons have selected, along with the
// branches selected for any transactions nested in it.
type branch struct {
	succeeded bool
	ops       []*pb.RequestOp
	nested    []*branch // nested[i] is the branch for ops[i], or nil if that is not a transaction
}

// txn executes a transaction that may write. It panics if the transaction fails after passing its
// checks, because a member that continued would have different data from the others. Such a failure
// happens only if the store is damaged, or for an entry that crashes etcd 3.4 too (one that deletes
// a key and then puts it with ignore_value).
func (a *applierV3backend) txn(index uint64, r *pb.TxnRequest) (*pb.TxnResponse, error) {
	if IsTxnReadonly(r) {
		return ReadTxn(a.kv, r)
	}

	txn := a.kv.Write()
	defer txn.Abort()
	chosen := compareToPath(txn, r)
	if err := a.check(txn, chosen); err != nil {
		return nil, err
	}

	txn.SetConsistentIndex(index)
	reads := &boundedReads{TxnWrite: txn}
	resp, err := execute(reads, chosen)
	if err != nil {
		panic(fmt.Sprintf("apply: a checked transaction failed half way at raft index %d: %v", index, err))
	}
	txn.End()

	if reads.isExceeded {
		return nil, ErrResponseLost
	}
	return resp, nil
}

// ReadTxn executes a read-only transaction. All of its reads see the same revision of the store.
func ReadTxn(kv mvcc.KV, r *pb.TxnRequest) (*pb.TxnResponse, error) {
	txn := kv.Read()
	defer txn.End()
	chosen := compareToPath(txn, r)
	if err := checkRanges(txn, chosen); err != nil {
		return nil, err
	}

	reads := &boundedReads{TxnWrite: readOnlyTxn{txn}}
	resp, err := execute(reads, chosen)
	if reads.isExceeded {
		return nil, ErrTxnReadsTooMuch
	}
	return resp, err
}

// ReadsAtRevision reports whether any branch of r, at any depth, reads at a specific revision.
func ReadsAtRevision(r *pb.TxnRequest) bool {
	return anyOp(r, func(op *pb.RequestOp) bool { return op.GetRequestRange().GetRevision() != 0 })
}

// IsTxnReadonly reports whether r is free of writes, in every branch and at any depth.
func IsTxnReadonly(r *pb.TxnRequest) bool {
	return !anyOp(r, func(op *pb.RequestOp) bool {
		return op.GetRequestPut() != nil || op.GetRequestDeleteRange() != nil
	})
}

// IsTxnSerializable reports whether r consists only of serializable reads. It returns false for a
// transaction with no operations, because its comparisons need the latest state.
func IsTxnSerializable(r *pb.TxnRequest) bool {
	reads := 0
	needsLatest := anyOp(r, func(op *pb.RequestOp) bool {
		reads++
		rr := op.GetRequestRange()
		return rr == nil || !rr.Serializable
	})
	return !needsLatest && reads > 0
}

// anyOp reports whether match returns true for any operation in either branch of r. It descends into
// nested transactions instead of passing them to match.
func anyOp(r *pb.TxnRequest, match func(*pb.RequestOp) bool) bool {
	for _, ops := range [][]*pb.RequestOp{r.Success, r.Failure} {
		for _, op := range ops {
			if t := op.GetRequestTxn(); t != nil {
				if anyOp(t, match) {
					return true
				}
			} else if match(op) {
				return true
			}
		}
	}
	return false
}

// compareToPath evaluates the comparisons of r and returns the branch that they select. It does the
// same for every transaction nested in that branch. This is the first step in executing r.
func compareToPath(view mvcc.ReadView, r *pb.TxnRequest) *branch {
	b := &branch{succeeded: applyCompares(view, r.Compare), ops: r.Failure}
	if b.succeeded {
		b.ops = r.Success
	}
	for i, op := range b.ops {
		if t := op.GetRequestTxn(); t != nil {
			if b.nested == nil {
				b.nested = make([]*branch, len(b.ops))
			}
			b.nested[i] = compareToPath(view, t)
		}
	}
	return b
}

func applyCompares(view mvcc.ReadView, compares []*pb.Compare) bool {
	for _, c := range compares {
		if !applyCompare(view, c) {
			return false
		}
	}
	return true
}

// applyCompare reports whether a comparison holds for every key in its interval. If there are no such
// keys, the version, the revisions and the lease all count as 0. A missing key has no value, however,
// not even an empty one, so any comparison of its value is false.
func applyCompare(view mvcc.ReadView, c *pb.Compare) bool {
	rr, err := view.Range(interval.New(c.Key, c.RangeEnd), mvcc.RangeOptions{})
	if err != nil {
		return false
	}
	if len(rr.KVs) == 0 {
		return c.Target != pb.Compare_VALUE && compareKV(c, nil)
	}
	for _, kv := range rr.KVs {
		if !compareKV(c, kv) {
			return false
		}
	}
	return true
}

func compareKV(c *pb.Compare, kv mvccpb.RawKeyValue) bool {
	var order int
	switch c.Target {
	case pb.Compare_VALUE:
		order = bytes.Compare(kv.Value(), c.GetValue())
	case pb.Compare_VERSION:
		order = cmp.Compare(kv.Version(), c.GetVersion())
	case pb.Compare_CREATE:
		order = cmp.Compare(kv.CreateRevision(), c.GetCreateRevision())
	case pb.Compare_MOD:
		order = cmp.Compare(kv.ModRevision(), c.GetModRevision())
	case pb.Compare_LEASE:
		order = cmp.Compare(kv.Lease(), c.GetLease())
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
	return true
}

// check returns an error if any operation in b, including its nested branches, would fail. This is
// the second step in executing a transaction. Like etcd, it checks all puts before any range, so
// that a transaction with two mistakes gets the same error here as it does from etcd.
func (a *applierV3backend) check(view mvcc.ReadView, b *branch) error {
	err := b.each(func(op *pb.RequestOp) error { return a.checkPut(view, op.GetRequestPut()) })
	if err != nil {
		return err
	}
	return checkRanges(view, b)
}

func checkRanges(view mvcc.ReadView, b *branch) error {
	return b.each(func(op *pb.RequestOp) error { return checkRange(view, op.GetRequestRange()) })
}

// each calls visit for every operation in b and its nested branches, in order. It stops at the first
// error.
func (b *branch) each(visit func(*pb.RequestOp) error) error {
	for i, op := range b.ops {
		if b.nested != nil && b.nested[i] != nil {
			if err := b.nested[i].each(visit); err != nil {
				return err
			}
			continue
		}
		if err := visit(op); err != nil {
			return err
		}
	}
	return nil
}

func (a *applierV3backend) checkPut(view mvcc.ReadView, r *pb.PutRequest) error {
	if r == nil {
		return nil
	}
	if err := checkKeptFields(view, r); err != nil {
		return err
	}
	return a.checkLease(r)
}

func checkRange(view mvcc.ReadView, r *pb.RangeRequest) error {
	switch {
	case r == nil || r.Revision == 0:
		return nil
	case r.Revision > view.Rev():
		return mvcc.ErrFutureRev
	case r.Revision < view.FirstRev():
		return mvcc.ErrCompacted
	}
	return nil
}

// execute runs the operations in b, which must already have been checked. This is the third and last
// step in executing a transaction.
func execute(txn mvcc.TxnWrite, b *branch) (*pb.TxnResponse, error) {
	resp, err := applyTxn(txn, b)
	if err != nil {
		return nil, err
	}
	resp.Header.Revision = txn.Rev()
	return resp, nil
}

func applyTxn(txn mvcc.TxnWrite, b *branch) (*pb.TxnResponse, error) {
	resp := &pb.TxnResponse{
		Header:    &pb.ResponseHeader{},
		Succeeded: b.succeeded,
		Responses: make([]*pb.ResponseOp, len(b.ops)),
	}
	for i := range b.ops {
		var err error
		resp.Responses[i], err = applyOp(txn, b, i)
		if err != nil {
			return nil, err
		}
	}
	return resp, nil
}

// applyOp executes the i'th operation of b. An empty operation gets an empty response.
func applyOp(txn mvcc.TxnWrite, b *branch, i int) (*pb.ResponseOp, error) {
	switch op := b.ops[i]; {
	case op.GetRequestRange() != nil:
		return applyRange(txn, op.GetRequestRange())
	case op.GetRequestPut() != nil:
		resp, err := put(txn, op.GetRequestPut())
		return &pb.ResponseOp{Response: &pb.ResponseOp_ResponsePut{ResponsePut: resp}}, err
	case op.GetRequestDeleteRange() != nil:
		resp, err := deleteRange(txn, op.GetRequestDeleteRange())
		return &pb.ResponseOp{Response: &pb.ResponseOp_ResponseDeleteRange{ResponseDeleteRange: resp}}, err
	case op.GetRequestTxn() != nil:
		resp, err := applyTxn(txn, b.nested[i])
		return &pb.ResponseOp{Response: &pb.ResponseOp_ResponseTxn{ResponseTxn: resp}}, err
	}
	return &pb.ResponseOp{}, nil
}

// readOnlyTxn adapts a read transaction to the interface of a write transaction, so that the same
// code can execute both kinds. Its Put and DeleteRange methods panic.
type readOnlyTxn struct{ mvcc.TxnRead }

func (readOnlyTxn) Put(key, value []byte, lease int64) int64 {
	panic("apply: put in a transaction that was found to write nothing")
}

func (readOnlyTxn) DeleteRange(interval.Interval) (int64, int64) {
	panic("apply: delete in a transaction that was found to write nothing")
}

func (readOnlyTxn) SetConsistentIndex(uint64) {}
func (readOnlyTxn) Abort()                    {}
