package main

import (
	"context"
	"fmt"
	"sync"

	"insideetcd/ch08-client/clientv3"
	"insideetcd/final/examples/playground"
)

// story demonstrates the watcher on a cluster that loses its leader, and then compacts its history.
func story(ctx context.Context) error {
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

	reported := make(chan struct{})
	w := &watcher{client: client, report: func(s settings, err error) {
		printSettings(s, err)
		reported <- struct{}{}
	}}
	put := func(name, value string) { putUntilAnswered(ctx, client, prefix+name, value) }
	put("workers", "4")
	put("greeting", "hello")

	fmt.Println("1. The program starts, and reads its settings.")
	watching, pause := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() { _ = w.run(watching) }) // returns when it is paused
	<-reported

	fmt.Println("2. Another client puts workers=8.")
	put("workers", "8")
	<-reported

	fmt.Println("3. Another client puts workers=many. The program keeps 8.")
	put("workers", "many")
	<-reported

	fmt.Println("4. The cluster's leader stops. Another one is elected, and workers=16 arrives.")
	if err := cluster.StopLeader(); err != nil {
		return err
	}
	put("workers", "16")
	<-reported

	fmt.Println("5. The program is disconnected. Meanwhile the settings change, and the history is compacted.")
	pause()
	running.Wait()
	put("workers", "32")
	put("greeting", "welcome back")
	if err := cluster.Compact(ctx); err != nil {
		return err
	}
	watching, pause = context.WithCancel(ctx)
	defer pause()
	running.Go(func() { _ = w.run(watching) })
	<-reported
	pause()
	running.Wait()
	return nil
}

// putUntilAnswered retries a put until it succeeds. That is safe here, because there is only one writer.
func putUntilAnswered(ctx context.Context, client *clientv3.Client, key, value string) {
	for {
		if _, err := client.Put(ctx, key, value); err == nil || ctx.Err() != nil {
			return
		}
	}
}
