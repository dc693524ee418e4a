package reads

import (
	"testing"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch07-server/apply"
	"insideetcd/labs/internal/explain"
)

// A transaction is serializable if it contains at least one read and nothing but serializable reads, counting
// both branches and all nested transactions.
func TestWhichTransactionsAreSerializable(t *testing.T) {
	type ops = []*pb.RequestOp
	compares := []*pb.Compare{{Key: []byte("k")}}
	asOp := func(r *pb.TxnRequest) *pb.RequestOp {
		return &pb.RequestOp{Request: &pb.RequestOp_RequestTxn{RequestTxn: r}}
	}
	nest := func(inner ...*pb.RequestOp) *pb.RequestOp {
		return asOp(&pb.TxnRequest{Compare: compares, Success: inner})
	}
	get := func(r *pb.RangeRequest) *pb.RequestOp {
		return &pb.RequestOp{Request: &pb.RequestOp_RequestRange{RequestRange: r}}
	}
	serializable := get(&pb.RangeRequest{Serializable: true})
	linearizable := get(&pb.RangeRequest{})
	old := get(&pb.RangeRequest{Revision: 2})
	put := &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{}}}
	del := &pb.RequestOp{Request: &pb.RequestOp_RequestDeleteRange{RequestDeleteRange: &pb.DeleteRangeRequest{}}}

	for _, c := range []struct {
		branches         string
		success, failure ops
		want             bool
	}{
		{"Then(serializable)", ops{serializable}, nil, true},
		{"Then(linearizable with Revision=2, serializable)", ops{old, serializable}, nil, false},
		{"Then(serializable) Else(linearizable)", ops{serializable}, ops{linearizable}, false},
		{"Then(serializable, put)", ops{serializable, put}, nil, false},
		{"Then(serializable, delete, serializable)", ops{serializable, del, serializable}, nil, false},
		{"Then(serializable, RequestOp{})", ops{serializable, {}}, nil, false},
		{"Then(serializable) Else(serializable)", ops{serializable}, ops{serializable}, true},
		{"Then(Txn(serializable), Txn(linearizable))", ops{nest(serializable), nest(linearizable)}, nil, false},
		{"Then(Txn(), serializable, Txn())", ops{nest(), serializable, nest()}, nil, true},
		{"Then()", nil, nil, false},
	} {
		s := explain.Begin(t)
		s.Tell(lang.Text{EN: "a transaction with one compare and %s", ZH: "交易有一個比較條件，分支是%s"}, c.branches)
		txn := &pb.TxnRequest{Compare: compares, Success: c.success, Failure: c.failure}
		check := func() { expect(s, ruleSerializable, "Serializable", c.want, apply.IsTxnSerializable(txn)) }
		check()

		s.Tell(lang.Text{EN: "its branches are swapped, and its compare is dropped", ZH: "對調兩個分支，並去掉比較條件"})
		txn = &pb.TxnRequest{Success: c.failure, Failure: c.success}
		check()

		for range 3 {
			s.Tell(lang.Text{
				EN: "it is nested in the Else branch of an otherwise empty transaction",
				ZH: "把它放進一個空交易的Else分支",
			})
			txn = &pb.TxnRequest{Failure: ops{asOp(txn)}}
			check()
		}
	}
}
