//go:build ignore

// Another solution of lab 7C. `go run ./labs verify` proves that it passes, too.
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
