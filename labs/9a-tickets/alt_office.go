//go:build ignore

// This is an alternative solution to lab 9A, which `go run ./labs verify` uses to prove that the tests
// accept more than one correct answer.
package office

// Sell assigns the next free seat to an order. This version uses one key per seat instead of a counter.
// It ignores the result of the transaction, and looks up the order again to see whether the sale succeeded.
func (o Office) Sell(ctx context.Context, order Order) (int, error) {
	missing := func(key string) clientv3.Cmp { return clientv3.Compare(clientv3.Version(key), "=", 0) }
	for {
		if seat, err := o.Seat(ctx, order); seat != 0 || err != nil {
			return seat, err
		}
		taken, err := o.KV.Get(ctx, "seats/", clientv3.WithPrefix(), clientv3.WithCountOnly())
		if err != nil {
			return 0, err
		}
		next := strconv.FormatInt(taken.Count+1, 10)
		_, _ = o.KV.Txn(ctx).If(missing("seats/"+next), missing(order.Key())).
			Then(clientv3.OpPut("seats/"+next, ""), clientv3.OpPut(order.Key(), next)).Commit()
	}
}
