// Package sample provides an example of each kind of request, for programs that trace requests.
package sample

import (
	"context"

	"insideetcd/ch08-client/clientv3"
)

// Request makes one request through c and waits for it to complete. If the request grants a lease, that
// lease is left to expire.
type Request func(ctx context.Context, c *clientv3.Client, key, value string) error

// Requests maps each kind of request to an example.
var Requests = map[string]Request{
	"del": func(ctx context.Context, c *clientv3.Client, key, _ string) error {
		_, err := c.Delete(ctx, key)
		return err
	},
	"get": func(ctx context.Context, c *clientv3.Client, key, _ string) error {
		_, err := c.Get(ctx, key)
		return err
	},
	"lease": func(ctx context.Context, c *clientv3.Client, _, _ string) error {
		granted, err := c.Grant(ctx, 10)
		if err != nil {
			return err
		}
		_, err = c.KeepAliveOnce(ctx, granted.ID)
		return err
	},
	"put":   put,
	"watch": watchAndPut,
}

// watchAndPut watches a key, writes it, and waits for the event. The put uses a separate context, so that
// its steps do not appear in the trace of the watch.
func watchAndPut(ctx context.Context, c *clientv3.Client, key, value string) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	events := c.Watch(ctx, key)
	if err := put(context.Background(), c, key, value); err != nil {
		return err
	}
	event := <-events
	return event.Err()
}

func put(ctx context.Context, c *clientv3.Client, key, value string) error {
	_, err := c.Put(ctx, key, value)
	return err
}
