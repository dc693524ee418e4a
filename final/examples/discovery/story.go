package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"insideetcd/ch08-client/clientv2"
	"insideetcd/final/examples/playground"
)

// story runs the demo. It registers a few instances, lets one of them die, and then makes the client fall
// so far behind that it has to read the list again.
func story(ctx context.Context) error {
	cluster, err := playground.Start()
	if err != nil {
		return err
	}
	defer cluster.Close()

	cfg := clientv2.Config{Endpoints: cluster.Endpoints(), HeaderTimeoutPerRequest: 2 * time.Second}
	client, err := clientv2.New(cfg)
	if err != nil {
		return err
	}
	keys := clientv2.NewKeysAPI(client)

	ctx, cancel := context.WithCancel(ctx)
	var instances sync.WaitGroup
	defer instances.Wait()
	defer cancel()
	start := func(address string) (die context.CancelFunc) {
		alive, die := context.WithCancel(ctx)
		instances.Go(func() { _ = register(alive, keys, address) })
		return die
	}

	web := newRegistry(keys)
	until := func(want ...string) error { return waitFor(ctx, web, want) }

	fmt.Println("1. A client reads the list, which does not exist yet. Two instances start.")
	if _, err := web.next(ctx); err != nil {
		return err
	}
	die := start("10.0.0.1")
	if err := until("10.0.0.1"); err != nil {
		return err
	}
	start("10.0.0.2")
	if err := until("10.0.0.1", "10.0.0.2"); err != nil {
		return err
	}

	fmt.Println("2. The cluster's leader stops. Another instance starts, and is found.")
	if err := cluster.StopLeader(); err != nil {
		return err
	}
	start("10.0.0.3")
	if err := until("10.0.0.1", "10.0.0.2", "10.0.0.3"); err != nil {
		return err
	}

	fmt.Printf("3. The first instance dies. Its key expires after %s.\n", ttl)
	die()
	if err := until("10.0.0.2", "10.0.0.3"); err != nil {
		return err
	}

	fmt.Println("4. The client is busy. An instance is added by hand, and other programs write 1,100 keys.")
	fmt.Println("   The server remembers 1,000 changes.")
	if _, err := keys.Set(ctx, directory+"/10.0.0.4", "10.0.0.4", nil); err != nil {
		return err
	}
	if err := writeOtherKeys(ctx, keys, 1100); err != nil {
		return err
	}
	return until("10.0.0.2", "10.0.0.3", "10.0.0.4")
}

// waitFor waits until the registry lists exactly the wanted instances. It then prints the instances, and
// says whether the registry learned of them from a single change or by reading the whole list again.
func waitFor(ctx context.Context, web *registry, want []string) error {
	for {
		all, err := web.next(ctx)
		if err != nil {
			return err
		}
		if !slices.Equal(web.known, want) {
			continue
		}

		how := "a change"
		if all {
			how = "read again"
		}
		fmt.Printf("   %s: %s\n", how, strings.Join(want, " "))
		return nil
	}
}

// writeOtherKeys makes count writes to unrelated keys, to push older changes out of the server's history.
func writeOtherKeys(ctx context.Context, keys clientv2.KeysAPI, count int) error {
	const writers = 50
	errs := make([]error, writers)
	var all sync.WaitGroup
	for w := range writers {
		all.Go(func() {
			for i := range count / writers {
				if _, err := keys.Set(ctx, fmt.Sprintf("/chatter/%d", w), fmt.Sprint(i), nil); err != nil {
					errs[w] = err
				}
			}
		})
	}
	all.Wait()
	return errors.Join(errs...)
}
