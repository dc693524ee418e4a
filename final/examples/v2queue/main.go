// V2queue shows the v2 client, by keeping a queue of jobs in a directory.
//
//	go run ./final/examples/v2queue                                     use a temporary cluster
//	go run ./final/examples/v2queue --endpoints=http://127.0.0.1:2379   use yours, if it has --enable-v2
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"strings"

	"insideetcd/ch08-client/clientv2"
	"insideetcd/final/examples/playground"
)

const queue = "/examples/v2queue"

// take removes the oldest job from the queue and prints it. If the queue is empty, take waits for a job.
// A job is taken at most once, so it is lost if its worker crashes.
func take(ctx context.Context, keys clientv2.KeysAPI) error {
	for {
		// The first response lists the directory in sorted order, and the next one reports a change.
		follower := clientv2.Follow(keys, queue, true)
		list, err := follower.Next(ctx)
		if err != nil {
			return err
		}
		if list.Node == nil || len(list.Node.Nodes) == 0 {
			if _, err := follower.Next(ctx); err != nil {
				return err
			}
			continue
		}

		job := list.Node.Nodes[0]
		_, err = keys.Delete(ctx, job.Key, nil)
		if clientv2.IsKeyNotFound(err) {
			continue // another worker was faster
		}
		if err != nil {
			return err
		}
		fmt.Println("   the worker takes", job.Value)
		return nil
	}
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

	client, err := clientv2.New(clientv2.Config{Endpoints: urls})
	if err != nil {
		return err
	}
	keys := clientv2.NewKeysAPI(client)

	fmt.Println("1. A worker asks for a job, and a producer adds two.")
	taken := make(chan error, 1)
	go func() { taken <- take(ctx, keys) }()
	for _, job := range []string{"build", "deploy"} {
		if _, err := keys.CreateInOrder(ctx, queue, job, nil); err != nil {
			return err
		}
	}
	if err := <-taken; err != nil {
		return err
	}

	fmt.Println("2. The cluster's leader stops. The second job is still in the queue.")
	if err := stopLeader(); err != nil {
		return err
	}
	return take(ctx, keys)
}

func main() {
	endpoints := flag.String("endpoints", "", "comma-separated client URLs (default: use a temporary cluster)")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	if err := run(ctx, *endpoints); err != nil {
		fmt.Fprintln(os.Stderr, "v2queue:", err)
		os.Exit(1)
	}
}
