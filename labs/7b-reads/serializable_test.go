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
	nest := func(inner ...*pb.RequestOp) *pb.RequestOp {
		return &pb.RequestOp{Request: &pb.RequestOp_RequestTxn{RequestTxn: &pb.TxnRequest{Success: inner}}}
	}
	get := func(r *pb.RangeRequest) *pb.RequestOp {
		return &pb.RequestOp{Request: &pb.RequestOp_RequestRange{RequestRange: r}}
	}
	serializable := get(&pb.RangeRequest{Serializable: true})
	linearizable := get(&pb.RangeRequest{})
	put := &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{}}}

	for _, c := range []struct {
		branches         string
		success, failure ops
		want             bool
	}{
		{"Then(serializable)", ops{serializable}, nil, true},
		{"Then(linearizable, serializable)", ops{linearizable, serializable}, nil, false},
		{"Then(serializable) Else(linearizable)", ops{serializable}, ops{linearizable}, false},
		{"Then(serializable, put)", ops{serializable, put}, nil, false},
		{"Else(Txn(serializable))", nil, ops{nest(serializable)}, true},
		{"Then(serializable, Txn(linearizable))", ops{serializable, nest(linearizable)}, nil, false},
		{"Then(serializable, Txn())", ops{serializable, nest()}, nil, true},
		{"Then()", nil, nil, false},
		{"Then(Txn())", ops{nest()}, nil, false},
	} {
		s := explain.Begin(t)
		s.Tell(lang.Text{EN: "a transaction with one compare and %s", ZH: "交易有一個比較條件，分支是%s"}, c.branches)
		txn := &pb.TxnRequest{Compare: []*pb.Compare{{Key: []byte("k")}}, Success: c.success, Failure: c.failure}
		expect(s, ruleSerializable, "Serializable", c.want, apply.IsTxnSerializable(txn))
	}
}
