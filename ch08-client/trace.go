package main

import (
	"context"
	"fmt"
	"os"

	"insideetcd/ch01-intro/hop/trail"
	"insideetcd/ch07-server/etcdserver"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/local"
	"insideetcd/ch08-client/sample"
)

// trace shows the steps of one request, from the client's call to its return.
func trace(kind string) error {
	request := sample.Requests[kind]
	if request == nil {
		return fmt.Errorf("-trace %q: there are %s", kind, sample.Kinds())
	}
	member, client := &trail.Recorder{Member: "m1"}, &trail.Recorder{Member: "client"}
	return local.Serve(member.Hook, func(_ *etcdserver.EtcdServer, addr string) error {
		c, err := clientv3.New(clientv3.Config{Endpoints: []string{addr}, Hop: client.Hook})
		if err != nil {
			return err
		}
		defer c.Close()
		if _, err := c.Get(context.Background(), "k"); err != nil { // connects
			return err
		}
		const call = 1
		hops, err := trail.Record(func() error { return request(clientv3.WithCallNumber(context.Background(), call), c, "hello", "world") }, member, client)
		if err != nil {
			return err
		}
		story.Scene(traceScene, kind)
		trail.Print(os.Stdout, story.In, trail.Follow(hops, call))
		return nil
	})
}
