// Fencedlock shows that a lock alone does not protect data, and that a fencing token does.
//
//	go run ./final/examples/fencedlock                              use a temporary cluster
//	go run ./final/examples/fencedlock --endpoints=127.0.0.1:2379   use yours, under /examples/fencedlock/
//
// Two workers pay money into the same account. Each takes the lock, reads the balance, adds to it and
// writes it back. Between its read and its write, the first worker is paused for longer than its lease
// lasts, as can happen with garbage collection, swapping or Ctrl-Z. The second worker then gets the lock.
// When the first worker wakes up, it is unaware that it has lost the lock and goes ahead with its write.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"strconv"
	"strings"

	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/clientv3/concurrency"
	"insideetcd/final/examples/playground"
)

const (
	lockName = "/examples/fencedlock/lock"
	account  = "/examples/fencedlock/balance"
)

// worker is a client that holds the lock, or at least believes that it does.
type worker struct {
	client  *clientv3.Client
	session *concurrency.Session
	lock    *concurrency.Mutex
	balance int // the balance that it read after taking the lock
}

// enter creates a worker, which acquires the lock and reads the balance. The lock's lease expires two
// seconds after its last renewal.
func enter(ctx context.Context, client *clientv3.Client, name string) (*worker, error) {
	session, err := concurrency.NewSession(client, concurrency.WithTTL(2))
	if err != nil {
		return nil, err
	}
	w := &worker{client: client, session: session, lock: concurrency.NewMutex(session, lockName)}
	if err := w.lock.Lock(ctx); err != nil {
		return nil, err
	}

	r, err := client.Get(ctx, account)
	if err != nil {
		return nil, err
	}
	w.balance, err = strconv.Atoi(string(r.Kvs[0].Value))
	if err != nil {
		return nil, err
	}
	fmt.Printf("   %s has the lock, and reads %d\n", name, w.balance)
	return w, nil
}

// pay adds sum to the balance that the worker read, and writes the result. If fenced is true, the write
// succeeds only if the worker's lock key still has the same create revision, which is its fencing token.
func (w *worker) pay(ctx context.Context, sum int, fenced bool) (accepted bool, err error) {
	txn := w.client.Txn(ctx)
	if fenced {
		txn = txn.If(w.lock.IsOwner())
	}
	r, err := txn.Then(clientv3.OpPut(account, strconv.Itoa(w.balance+sum))).Commit()
	if err != nil {
		return false, err
	}
	return r.Succeeded, nil
}

// round has two workers pay 30 and 50 into an account that holds 100, and returns the final balance. The
// meanwhile callback runs while the first worker is paused.
func round(ctx context.Context, client *clientv3.Client, fenced bool, meanwhile func() error) (string, error) {
	if _, err := client.Put(ctx, account, "100"); err != nil {
		return "", err
	}

	first, err := enter(ctx, client, "the first worker")
	if err != nil {
		return "", err
	}
	fmt.Println("   … and is paused. Its lease ends.")
	first.session.Orphan() // stops renewing its lease
	if err := meanwhile(); err != nil {
		return "", err
	}

	second, err := enter(ctx, client, "the second worker")
	if err != nil {
		return "", err
	}
	accepted, err := second.pay(ctx, 50, fenced)
	if err != nil || !accepted {
		return "", fmt.Errorf("the holder of the lock could not write: %v", err)
	}
	fmt.Println("   the second worker writes 150: accepted")

	accepted, err = first.pay(ctx, 30, fenced)
	if err != nil {
		return "", err
	}
	outcome := "refused"
	if accepted {
		outcome = "accepted"
	}
	fmt.Printf("   the first worker wakes up and writes 130: %s\n", outcome)

	r, err := client.Get(ctx, account)
	if err != nil {
		return "", err
	}
	return string(r.Kvs[0].Value), second.session.Close()
}

func run(ctx context.Context, endpoints string) error {
	urls := strings.Split(endpoints, ",")
	stopLeader := func() error { return nil } // never stop a member of the user's own cluster
	if endpoints == "" {
		cluster, err := playground.Start()
		if err != nil {
			return err
		}
		defer cluster.Close()
		urls = cluster.Endpoints()
		stopLeader = cluster.StopLeader
	}

	client, err := clientv3.New(clientv3.Config{Endpoints: urls})
	if err != nil {
		return err
	}
	defer client.Close()

	fmt.Println("1. With the lock alone:")
	balance, err := round(ctx, client, false, func() error { return nil })
	if err != nil {
		return err
	}
	fmt.Printf("   The balance is %s, so the payment of 50 was lost.\n", balance)

	fmt.Println("2. With the fencing token, while the cluster loses its leader as well:")
	balance, err = round(ctx, client, true, stopLeader)
	if err != nil {
		return err
	}
	fmt.Printf("   The balance is %s. The first worker knows that it has to start again.\n", balance)
	if balance != "150" {
		return fmt.Errorf("a stale write was accepted")
	}
	return nil
}

func main() {
	endpoints := flag.String("endpoints", "", "comma-separated client URLs (default: use a temporary cluster)")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	if err := run(ctx, *endpoints); err != nil {
		fmt.Fprintln(os.Stderr, "fencedlock:", err)
		os.Exit(1)
	}
}
