package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"strings"

	"insideetcd/ch08-client/clientv3"
	"insideetcd/final/examples/playground"
)

// story deletes some keys, and restores them after the cluster has lost its leader.
func story(ctx context.Context) error {
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt)
	defer stop()
	cluster, err := playground.Start()
	if err != nil {
		return err
	}
	defer cluster.Close()
	client, err := clientv3.NewFromURLs(cluster.Endpoints())
	if err != nil {
		return err
	}
	defer client.Close()

	fmt.Println("1. Two keys are deleted by mistake, and a client writes one of them again.")
	for _, op := range []clientv3.Op{
		clientv3.OpPut("/app/a", "old"),
		clientv3.OpPut("/app/b", "old"),
		clientv3.OpDelete("/app/", clientv3.WithPrefix()),
		clientv3.OpPut("/app/b", "new"),
	} {
		if _, err := client.Do(ctx, op); err != nil {
			return err
		}
	}

	fmt.Println("2. The program lists what it would restore.")
	endpoints := strings.Join(cluster.Endpoints(), ",")
	if err := command(ctx, os.Stdout, "--endpoints", endpoints, "--prefix", "/app/"); err != nil {
		return err
	}

	fmt.Println("3. The cluster's leader stops. The program runs again, with --write.")
	if err := cluster.StopLeader(); err != nil {
		return err
	}
	return command(ctx, os.Stdout, "--endpoints", endpoints, "--prefix", "/app/", "--write")
}
