// Package office sells numbered seats. Many offices work at the same time, and share only an etcd cluster.
package office

import (
	"context"
	"errors"
	"strconv"

	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch08-client/clientv3"
)

// Office is one ticket office.
type Office struct{ KV clientv3.KV }

// Order asks for one seat. A customer who gets no answer repeats it, perhaps at another office.
type Order struct{ Customer, ID string }

// Key has the seat of the order, as a decimal number. Neither name contains a slash.
func (o Order) Key() string { return "orders/" + o.Customer + "/" + o.ID }

// lastKey has the seat that was sold last.
const lastKey = "last"

// ErrLimit refuses an order. Only the variant of the lab has a limit.
var ErrLimit = errors.New("office: the customer may buy no more seats")

// Seat returns the seat of an order, or 0 if it has none.
func (o Office) Seat(ctx context.Context, order Order) (int, error) {
	found, err := o.KV.Get(ctx, order.Key())
	if err != nil {
		return 0, err
	}
	seat, _ := number(found.Kvs)
	return seat, nil
}

// Sell returns the seat of an order, and sells it the next one if it has none. After an error of the cluster
// the seat may be sold or not.
func (o Office) Sell(ctx context.Context, order Order) (int, error) {
	for {
		// Every sale changes lastKey. It is read first, so comparing it protects the later reads, too.
		last, err := o.KV.Get(ctx, lastKey)
		if err != nil {
			return 0, err
		}
		sold, err := o.KV.Get(ctx, order.Key())
		if err != nil {
			return 0, err
		}
		if seat, _ := number(sold.Kvs); seat != 0 {
			return seat, nil
		}
		seat, revision := number(last.Kvs)
		seat++
		value := strconv.Itoa(seat)
		sale, err := o.KV.Txn(ctx).
			If(clientv3.Compare(clientv3.ModRevision(lastKey), "=", revision)).
			Then(clientv3.OpPut(lastKey, value), clientv3.OpPut(order.Key(), value)).Commit()
		if err != nil {
			return 0, err
		}
		if sale.Succeeded {
			return seat, nil
		}
	}
}

// number returns the value of the key that a read has found, and the revision of its last change. Both are 0
// for a missing key.
func number(found []*mvccpb.KeyValue) (n int, modRevision int64) {
	if len(found) == 0 {
		return 0, 0
	}
	n, _ = strconv.Atoi(string(found[0].Value)) // offices write only numbers
	return n, found[0].ModRevision
}
