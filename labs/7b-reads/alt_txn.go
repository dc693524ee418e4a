//go:build ignore

// Another solution of lab 7B. `go run ./labs verify` proves that it passes, too.
package apply

// IsTxnSerializable searches twice instead of counting.
func IsTxnSerializable(r *pb.TxnRequest) bool {
	local := func(op *pb.RequestOp) bool { return op.GetRequestRange().GetSerializable() }
	return anyOp(r, local) && !anyOp(r, func(op *pb.RequestOp) bool { return !local(op) })
}
