//go:build ignore

// This is an alternative solution to lab 7C, which `go run ./labs verify` uses to prove that the tests
// accept more than one correct answer.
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
