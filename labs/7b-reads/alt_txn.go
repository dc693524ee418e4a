//go:build ignore

// This is an alternative solution to lab 7B, which `go run ./labs verify` uses to prove that the tests
// accept more than one correct answer.
package apply

// IsTxnSerializable reports whether a transaction has at least one operation and consists only of
// serializable reads. This version searches the operations twice instead of counting them.
func IsTxnSerializable(r *pb.TxnRequest) bool {
	local := func(op *pb.RequestOp) bool { return op.GetRequestRange().GetSerializable() }
	return anyOp(r, local) && !anyOp(r, func(op *pb.RequestOp) bool { return !local(op) })
}
