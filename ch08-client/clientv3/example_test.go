package clientv3_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"time"

	"insideetcd/ch07-server/etcdserver"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/v3rpc/rpctypes"
	"insideetcd/ch08-client/v3rpc/v3rpctest"
)

// A program creates one client, gives every call a deadline, and checks errors with errors.Is. Here
// v3rpctest starts a member to connect to.
func ExampleNew() {
	err := v3rpctest.Serve(nil, func(_ *etcdserver.EtcdServer, endpoint string) error {
		c, err := clientv3.New(clientv3.Config{Endpoints: []string{endpoint}})
		if err != nil {
			return err
		}
		defer c.Close()

		ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
		defer cancel()
		if _, err := c.Put(ctx, "color", "red"); err != nil {
			return err
		}

		_, err = c.Get(ctx, "color", clientv3.WithRev(100))
		if errors.Is(err, rpctypes.ErrFutureRev) {
			fmt.Println("revision 100 does not exist yet")
			return nil
		}
		return err
	})
	if err != nil {
		log.Panic(err)
	}
	// Output:
	// revision 100 does not exist yet
}

// Keys that share a prefix can be read together, much like the files in a directory.
func ExampleWithPrefix() {
	v3rpctest.WithClient(func(c *clientv3.Client) error {
		ctx := context.Background()
		for _, key := range []string{"jobs/2", "jobs/1", "users/1"} {
			if _, err := c.Put(ctx, key, "new"); err != nil {
				return err
			}
		}

		jobs, err := c.Get(ctx, "jobs/", clientv3.WithPrefix())
		if err != nil {
			return err
		}
		for _, kv := range jobs.Kvs {
			fmt.Printf("%s=%s\n", kv.Key, kv.Value)
		}
		return nil
	})
	// Output:
	// jobs/1=new
	// jobs/2=new
}

// Every write creates a revision, and older revisions can still be read. These examples get their
// client from v3rpctest, which also starts a member. A real program calls clientv3.New instead.
func Example() {
	v3rpctest.WithClient(func(c *clientv3.Client) error {
		ctx := context.Background()
		first, err := c.Put(ctx, "color", "red")
		if err != nil {
			return err
		}
		if _, err := c.Put(ctx, "color", "blue"); err != nil {
			return err
		}
		for _, rev := range []int64{0, first.Header.Revision} { // 0 is the current revision
			got, err := c.Get(ctx, "color", clientv3.WithRev(rev))
			if err != nil {
				return err
			}
			fmt.Printf("%s, written at revision %d\n", got.Kvs[0].Value, got.Kvs[0].ModRevision)
		}
		return nil
	})
	// Output:
	// blue, written at revision 3
	// red, written at revision 2
}

// A transaction creates a key only if it does not exist, and otherwise reads it.
func ExampleTxn() {
	v3rpctest.WithClient(func(c *clientv3.Client) error {
		for _, name := range []string{"alice", "bob"} {
			r, err := c.Txn(context.Background()).
				If(clientv3.Compare(clientv3.CreateRevision("owner"), "=", 0)).
				Then(clientv3.OpPut("owner", name)).
				Else(clientv3.OpGet("owner")).Commit()
			if err != nil {
				return err
			}
			if r.Succeeded {
				fmt.Println(name, "is the owner")
			} else {
				fmt.Printf("%s finds %s\n", name, r.Responses[0].GetResponseRange().Kvs[0].Value)
			}
		}
		return nil
	})
	// Output:
	// alice is the owner
	// bob finds alice
}

// A watch that starts just after the revision of a read sees every later change, even one that was made
// before the watch was created.
func ExampleWatcher() {
	v3rpctest.WithClient(func(c *clientv3.Client) error {
		ctx, cancel := context.WithCancel(context.Background())
		defer cancel() // ends the watch
		read, err := c.Get(ctx, "jobs/", clientv3.WithPrefix())
		if err != nil {
			return err
		}
		if _, err := c.Put(ctx, "jobs/1", "build"); err != nil {
			return err
		}
		changes := <-c.Watch(ctx, "jobs/", clientv3.WithPrefix(), clientv3.WithRev(read.Header.Revision+1))
		for _, e := range changes.Events {
			fmt.Printf("%s %s=%s\n", e.Type, e.Kv.Key, e.Kv.Value)
		}
		return changes.Err()
	})
	// Output:
	// PUT jobs/1=build
}

// A key that is attached to a lease is deleted when the lease expires or is revoked.
func ExampleLease() {
	v3rpctest.WithClient(func(c *clientv3.Client) error {
		ctx := context.Background()
		lease, err := c.Grant(ctx, 60)
		if err != nil {
			return err
		}
		if _, err := c.Put(ctx, "servers/a", "10.0.0.1", clientv3.WithLease(lease.ID)); err != nil {
			return err
		}
		if _, err := c.Revoke(ctx, lease.ID); err != nil {
			return err
		}
		got, err := c.Get(ctx, "servers/a")
		if err != nil {
			return err
		}
		fmt.Println(got.Count, "keys")
		return nil
	})
	// Output:
	// 0 keys
}
