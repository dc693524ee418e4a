package concurrency_test

import (
	"context"
	"errors"
	"fmt"

	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/clientv3/concurrency"
	"insideetcd/ch08-client/v3rpc/v3rpctest"
)

// A write that is conditional on IsOwner fails once the lock has been lost, even if the program has not
// noticed yet. These examples get their client from v3rpctest; a real program calls clientv3.New.
func ExampleMutex() {
	v3rpctest.WithClient(func(c *clientv3.Client) error {
		ctx := context.Background()
		session, err := concurrency.NewSession(c)
		if err != nil {
			return err
		}
		defer session.Close()
		m := concurrency.NewMutex(session, "jobs")
		if err := m.Lock(ctx); err != nil {
			return err
		}
		write := func(when string) error {
			r, err := c.Txn(ctx).If(m.IsOwner()).Then(clientv3.OpPut("data", "new")).Commit()
			if err == nil {
				fmt.Printf("%s: written=%t\n", when, r.Succeeded)
			}
			return err
		}
		if err := write("with the lock"); err != nil {
			return err
		}
		if _, err := c.Revoke(ctx, session.Lease()); err != nil { // as if it had expired
			return err
		}
		return write("after losing the lease")
	})
	// Output:
	// with the lock: written=true
	// after losing the lease: written=false
}

// Locks belong to sessions, so two competitors need a session each.
func ExampleMutex_TryLock() {
	v3rpctest.WithClient(func(c *clientv3.Client) error {
		for _, name := range []string{"alice", "bob"} {
			session, err := concurrency.NewSession(c)
			if err != nil {
				return err
			}
			defer session.Close() // also releases the lock

			err = concurrency.NewMutex(session, "jobs").TryLock(context.Background())
			switch {
			case errors.Is(err, concurrency.ErrLocked):
				fmt.Println(name, "finds the lock taken")
			case err != nil:
				return err
			default:
				fmt.Println(name, "has the lock")
			}
		}
		return nil
	})
	// Output:
	// alice has the lock
	// bob finds the lock taken
}

// Campaign returns when the session is the leader. Every client can read the leader's value.
func ExampleElection() {
	v3rpctest.WithClient(func(c *clientv3.Client) error {
		ctx := context.Background()
		session, err := concurrency.NewSession(c)
		if err != nil {
			return err
		}
		defer session.Close()
		e := concurrency.NewElection(session, "scheduler")
		if err := e.Campaign(ctx, "host-a"); err != nil {
			return err
		}
		leader, err := e.Leader(ctx)
		if err != nil {
			return err
		}
		fmt.Printf("the leader is %s\n", leader.Kvs[0].Value)
		return e.Resign(ctx)
	})
	// Output:
	// the leader is host-a
}

// The function runs again if another client changes a key that it has read.
func ExampleNewSTM() {
	v3rpctest.WithClient(func(c *clientv3.Client) error {
		_, err := concurrency.NewSTM(c, func(s concurrency.STM) error {
			list := s.Get("list")
			fmt.Printf("read %q\n", list)
			if list == "" { // simulate another client that writes first
				if _, err := c.Put(context.Background(), "list", "a"); err != nil {
					return err
				}
			}
			s.Put("list", list+"b")
			return nil
		})
		return err
	})
	// Output:
	// read ""
	// read "a"
}
