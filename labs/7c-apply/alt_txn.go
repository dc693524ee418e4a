//go:build ignore

// This is an alternative solution to lab 7C, which `go run ./labs verify` uses to prove that the tests
// accept more than one correct answer.
package apply

func compareToPath(view mvcc.ReadView, r *pb.TxnRequest) *branch {
	if r == nil {
		return nil
	}
	b := &branch{succeeded: true, ops: r.Success}
	for _, c := range r.Compare {
		if !applyCompare(view, c) {
			b = &branch{ops: r.Failure}
		}
	}
	for _, op := range b.ops {
		b.nested = append(b.nested, compareToPath(view, op.GetRequestTxn()))
	}
	return b
}
