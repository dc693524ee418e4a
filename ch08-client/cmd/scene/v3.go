package main

import (
	"context"
	"time"

	"google.golang.org/grpc"

	"insideetcd/ch01-intro/hop"
	"insideetcd/ch07-server/etcdserver"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/local"
)

// patience ends a scene that waits for something that does not happen.
const patience = time.Minute

// withV3 calls play with a client of a new member. hook is that of the member, and may be nil.
func withV3(hook hop.Hook, play func(context.Context, *clientv3.Client) error, options ...grpc.DialOption) error {
	return local.Serve(hook, func(_ *etcdserver.EtcdServer, addr string) error {
		c, err := clientv3.New(clientv3.Config{Endpoints: []string{addr}, DialOptions: options})
		if err != nil {
			return err
		}
		defer c.Close()
		ctx, cancel := context.WithTimeout(context.Background(), patience)
		defer cancel()
		return play(ctx, c)
	})
}
