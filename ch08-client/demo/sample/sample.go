// Package sample has one request of each kind, for programs that trace a request.
package sample

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"insideetcd/ch08-client/clientv3"
)

// Request is complete when it returns, except that its lease expires later.
type Request func(ctx context.Context, c *clientv3.Client, key, value string) error

// Requests has a request of each kind. The watch is canceled as soon as the server has created it.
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
	"put": put,
	"watch": func(ctx context.Context, c *clientv3.Client, key, _ string) error {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		created := <-c.Watch(ctx, key, clientv3.WithCreatedNotify())
		return cmp.Or(created.Err(), ctx.Err())
	},
}

// WatchAndPut watches a key, writes it, and waits for the event. The put has a context of its own, so that a trace
// shows only the steps of the watch.
func WatchAndPut(ctx context.Context, c *clientv3.Client, key, value string) error {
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

// Kinds returns the names of the requests.
func Kinds() string { return strings.Join(slices.Sorted(maps.Keys(Requests)), ", ") }
