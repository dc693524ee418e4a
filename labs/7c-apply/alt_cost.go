//go:build ignore

// Another solution of lab 7C. `go run ./labs verify` proves that it passes, too.
package quota

func txnCost(r *pb.TxnRequest, cost func(*pb.RequestOp) int64) int64 {
	var sums [2]int64
	for i, ops := range [][]*pb.RequestOp{r.Failure, r.Success} {
		for _, op := range ops {
			sums[i] += cost(op)
		}
	}
	return max(sums[0], sums[1])
}
