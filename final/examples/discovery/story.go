package main

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"log"
	"maps"
	"slices"
	"time"

	"insideetcd/ch08-client/clientv3"
	"insideetcd/final/examples/playground"
)

// story runs the demo, in which a client and two instances meet one failure after another.
func story(ctx context.Context) error {
	log.SetFlags(0)
	log.SetPrefix("   ")
	cluster, err := playground.Start()
	if err != nil {
		return err
	}
	defer cluster.Close()
	client, err := clientv3.New(clientv3.Config{Endpoints: cluster.Endpoints()})
	if err != nil {
		return err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()

	// Each call of next lets follow run until its next report. In between, follow is suspended.
	next, _ := iter.Pull(func(yield func([]string) bool) {
		follow(ctx, client, service, func(instances map[string]string) { yield(slices.Sorted(maps.Values(instances))) })
	})

	fmt.Println("1. A client reads the list. Before it can watch, a and b register, and the history is compacted.")
	next()
	alive, die := context.WithCancel(ctx)
	defer die()
	go register(alive, client, service+"a", "10.0.0.1")
	go register(ctx, client, service+"b", "10.0.0.2")
	list := &clientv3.GetResponse{}
	for list.Count < 2 {
		time.Sleep(10 * time.Millisecond)
		list, err = client.Get(ctx, service, clientv3.WithPrefix())
		if err != nil {
			return err
		}
	}
	if err := cluster.Compact(ctx); err != nil {
		return err
	}
	if err := waitFor(next, "10.0.0.1", "10.0.0.2"); err != nil {
		return err
	}

	fmt.Println("2. Another instance asks for the name a, and is refused.")
	created, err := putIfUnchanged(ctx, client, service+"a", "10.0.0.3", 0)
	if err != nil {
		return err
	}
	if created {
		return errors.New("the address of a was overwritten")
	}

	fmt.Println("3. The lease of b is revoked, so b registers again.")
	if _, err := client.Revoke(ctx, clientv3.LeaseID(list.Kvs[1].Lease)); err != nil {
		return err
	}
	if err := waitFor(next, "10.0.0.1"); err != nil {
		return err
	}
	if err := waitFor(next, "10.0.0.1", "10.0.0.2"); err != nil {
		return err
	}

	fmt.Println("4. The cluster's leader stops. Then a dies, and its lease expires.")
	if err := cluster.StopLeader(); err != nil {
		return err
	}
	die()
	return waitFor(next, "10.0.0.2")
}

// waitFor calls next until it returns the wanted addresses, and then prints them.
func waitFor(next func() ([]string, bool), want ...string) error {
	for {
		addresses, ok := next()
		if !ok {
			return fmt.Errorf("the client never saw %s", want)
		}
		if slices.Equal(addresses, want) {
			fmt.Println("   the client sees", addresses)
			return nil
		}
	}
}
