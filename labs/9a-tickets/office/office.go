// Package office sells numbered seats. Many ticket offices run concurrently, and the only thing that they
// share is an etcd cluster.
package office

import (
	"context"
	"strconv"

	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch08-client/clientv3"
)

// Office is one ticket office.
type Office struct{ KV clientv3.KV }

// Order is a request for one seat. A customer who gets no response repeats the order, possibly at a
// different office. Neither field contains a slash.
type Order struct{ Customer, ID string }

// Key returns the etcd key under which the order's seat number is stored, in decimal.
func (o Order) Key() string { return "orders/" + o.Customer + "/" + o.ID }

// lastKey is the etcd key that stores the number of the most recently sold seat.
const lastKey = "last"

// Seat returns the number of the seat that was sold for an order, or 0 if there is none.
func (o Office) Seat(ctx context.Context, order Order) (int, error) {
	found, err := o.KV.Get(ctx, order.Key())
	if err != nil {
		return 0, err
	}
	seat, _ := number(found.Kvs)
	return seat, nil
}

// Sell assigns the next free seat to an order and returns the seat number. If the order already has a seat,
// Sell returns that seat. If the cluster returns an error, the seat may or may not have been sold.
func (o Office) Sell(ctx context.Context, order Order) (int, error) {
	for {
		// Every sale changes lastKey, so read that key first. If the transaction below finds lastKey
		// unchanged, then everything else that was read in between is still valid too.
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

// number returns the integer stored in the first key of a Get response, and the revision at which that
// key was last modified. Both are 0 if the response contains no key.
func number(found []*mvccpb.KeyValue) (n int, modRevision int64) {
	if len(found) == 0 {
		return 0, 0
	}
	n, _ = strconv.Atoi(string(found[0].Value)) // offices write only numbers
	return n, found[0].ModRevision
}
