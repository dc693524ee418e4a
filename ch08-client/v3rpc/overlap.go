package v3rpc

import (
	"bytes"
	"slices"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch06-storage/interval"
	"insideetcd/ch08-client/v3rpc/rpctypes"
)

// A transaction must not write a key twice, because all of its writes share one revision, and a key
// can have only one value per revision. Whichever branches are taken, two rules must hold:
//
//	I1  No two operations put the same key.
//	I2  No operation puts a key that another one deletes.
//
// Two deletes may overlap, since the second one simply finds nothing. The two branches of a
// transaction may write the same keys, since only one of them runs. Seen from the outside, a nested
// transaction is a single operation that might write any of the keys in either branch. For example,
// [put a, txn{then: [put b], else: [del b]}] is valid, but [txn{then: [put b]}, del b..c] is not.
//
// etcd 3.4 misses two cases that are rejected here. First, it treats a range as empty if the range ends
// in "\x00", which means "all keys from here on". Second, it lets a nested transaction put a key that a
// later nested transaction deletes. The check in this file represents ranges with interval.Interval, as
// does the code that executes the request, so the two cannot disagree about what a range covers.

// write is a put of one key or a delete of a range of keys.
type write struct {
	span interval.Interval
	put  bool
	op   int // index of the operation in its branch
}

func checkOverlaps(r *pb.TxnRequest) error {
	for _, branch := range [2][]*pb.RequestOp{r.Success, r.Failure} {
		if _, err := branchWrites(branch); err != nil {
			return err
		}
	}
	return nil
}

// branchWrites returns every write that ops might perform. It returns an error if two operations put
// the same key (rule I1 above), or if one puts a key that another deletes (rule I2).
func branchWrites(ops []*pb.RequestOp) ([]write, error) {
	var writes []write
	writers := 0
	for i, op := range ops {
		before := len(writes)
		switch {
		case op.GetRequestPut() != nil:
			writes = append(writes, write{span: interval.Point(op.GetRequestPut().Key), put: true, op: i})
		case op.GetRequestDeleteRange() != nil:
			del := op.GetRequestDeleteRange()
			if span := interval.New(del.Key, del.RangeEnd); !span.IsEmpty() {
				writes = append(writes, write{span: span, op: i})
			}
		case op.GetRequestTxn() != nil:
			var err error
			writes, err = appendTxnWrites(writes, op.GetRequestTxn(), i)
			if err != nil {
				return nil, err
			}
		}
		if len(writes) > before {
			writers++
		}
	}

	if writers > 1 && conflict(writes) {
		return nil, rpctypes.ErrGRPCDuplicateKey
	}
	return writes, nil
}

// appendTxnWrites appends the writes in both branches of the nested transaction r. It attributes them
// all to op, which is the index of r in the enclosing branch.
func appendTxnWrites(writes []write, r *pb.TxnRequest, op int) ([]write, error) {
	for _, branch := range [2][]*pb.RequestOp{r.Success, r.Failure} {
		inner, err := branchWrites(branch)
		if err != nil {
			return nil, err
		}
		for _, w := range inner {
			w.op = op
			writes = append(writes, w)
		}
	}
	return writes, nil
}

// conflict reports whether two different operations put the same key (rule I1 above), or one puts a
// key that another deletes (rule I2). It sorts the writes by their first key and then makes a single
// pass. Comparing all pairs could take minutes, because a one-megabyte request can hold a very large
// number of small operations.
func conflict(writes []write) bool {
	slices.SortStableFunc(writes, func(a, b write) int {
		if c := bytes.Compare(a.span.Begin(), b.span.Begin()); c != 0 {
			return c
		}
		// Deletes sort first, so that a put is checked against a delete that starts at the same key.
		return boolOrder(a.put) - boolOrder(b.put)
	})

	var dels reach
	var last *write // the previous put
	for i := range writes {
		w := &writes[i]
		if !w.put {
			dels.add(w)
			continue
		}
		if dels.covers(w) {
			return true // I2
		}
		if last != nil && last.op != w.op && bytes.Equal(last.span.Begin(), w.span.Begin()) {
			return true // I1
		}
		last = w
	}
	return false
}

func boolOrder(b bool) int {
	if b {
		return 1
	}
	return 0
}

// reach tracks how far the deleted key ranges extend while [conflict] scans a transaction's writes in
// key order. A put can conflict only with a delete from a different operation, so two deletes are
// enough to remember. Each put is checked against the delete that extends farthest or, if that one
// belongs to the put's own operation, against the runner-up.
type reach struct {
	first  *write // the delete that ends last
	second *write // the delete that ends last among the operations other than first.op
}

func (r *reach) add(w *write) {
	switch {
	case r.first == nil:
		r.first = w
	case w.op == r.first.op:
		if endsAfter(w, r.first) {
			r.first = w
		}
	case endsAfter(w, r.first):
		r.first, r.second = w, r.first
	case r.second == nil || endsAfter(w, r.second):
		r.second = w
	}
}

// covers reports whether the key written by put falls in a range that a different operation deletes.
func (r *reach) covers(put *write) bool {
	d := r.first
	if d != nil && d.op == put.op {
		d = r.second
	}
	return d != nil && d.span.Contains(put.span.Begin())
}

// endsAfter reports whether the key range of a ends after the key range of b.
func endsAfter(a, b *write) bool {
	aEnd, aBounded := a.span.End()
	bEnd, bBounded := b.span.End()
	if !aBounded || !bBounded {
		return !aBounded && bBounded
	}
	return bytes.Compare(aEnd, bEnd) > 0
}
