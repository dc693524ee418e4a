package main

import (
	"context"
	"fmt"
	"sync"

	"insideetcd/ch08-client/clientv3"
	"insideetcd/final/examples/playground"
)

// story runs the demo with two schedulers. It first stops the etcd cluster's leader, and then stops the
// scheduler that is running the jobs.
func story(ctx context.Context) error {
	cluster, err := playground.Start()
	if err != nil {
		return err
	}
	defer cluster.Close()

	ctx, cancel := context.WithCancel(ctx)
	var all sync.WaitGroup
	defer all.Wait()
	defer cancel()

	jobs := &jobLog{ran: make(chan ran)}
	start := func(name string) (die context.CancelFunc, err error) {
		client, err := clientv3.New(clientv3.Config{Endpoints: cluster.Endpoints()})
		if err != nil {
			return nil, err
		}
		alive, die := context.WithCancel(ctx)
		all.Go(func() {
			defer client.Close()
			(&scheduler{name: name, client: client, run: jobs.writer(alive)}).work(alive)
		})
		return die, nil
	}

	fmt.Println("1. A scheduler starts, and then a second one.")
	die, err := start("anna")
	if err != nil {
		return err
	}
	if err := jobs.expect(ctx, "anna"); err != nil {
		return err
	}
	if _, err := start("ben"); err != nil {
		return err
	}

	fmt.Println("2. The leader of etcd stops. The leading scheduler does not change: it has its own election.")
	if err := cluster.StopLeader(); err != nil {
		return err
	}
	if err := jobs.expect(ctx, "anna"); err != nil {
		return err
	}

	fmt.Printf("3. The scheduler dies. Its lease ends after %d seconds, and the other continues.\n", ttlSeconds)
	die()
	if err := jobs.expect(ctx, "ben"); err != nil {
		return err
	}
	fmt.Println("No job ran twice.")
	return nil
}

// jobLog collects the jobs that the schedulers run, so that the demo can check them.
type jobLog struct {
	ran  chan ran
	last int // number of the latest job
}

type ran struct {
	by  string
	job int
}

// writer returns the function that a scheduler calls to run a job. That function adds the job to the log,
// unless alive is canceled first.
func (j *jobLog) writer(alive context.Context) func(by string, job int) {
	return func(by string, job int) {
		select {
		case j.ran <- ran{by, job}:
		case <-alive.Done():
		}
	}
}

// expect waits for three more jobs, and checks that the named scheduler ran them and that no job ran twice.
func (j *jobLog) expect(ctx context.Context, name string) error {
	for range 3 {
		var r ran
		select {
		case r = <-j.ran:
		case <-ctx.Done():
			return ctx.Err()
		}
		fmt.Printf("   %s runs job %d\n", r.by, r.job)
		if r.by != name || r.job <= j.last {
			return fmt.Errorf("%s should run a job after %d", name, j.last)
		}
		j.last = r.job
	}
	return nil
}
