//go:build ignore

// Another solution of lab 9A. `go run ./labs verify` proves that it passes, too.
package office

// Sell has a key for each seat instead of a counter, and tries again by itself after a failed transaction.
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
