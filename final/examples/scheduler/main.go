// Scheduler uses an election to run a series of jobs on only one machine at a time.
//
//	go run ./final/examples/scheduler                                          run a demo on a temporary cluster
//	go run ./final/examples/scheduler --endpoints=127.0.0.1:2379 --name=host1  run one scheduler; start several
//
// Every scheduler campaigns in the election. Before the leader runs a job, it claims the job in etcd, with
// a transaction that succeeds only if this scheduler is still the leader. A leader that was paused and
// replaced therefore cannot claim any more jobs. Each job is started at most once, and is skipped if its
// scheduler dies between claiming and running it. A job that must never be skipped has to tolerate running
// twice.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"time"

	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/clientv3/concurrency"
)

const (
	electionName = "/scheduler/leader"
	lastJob      = "/scheduler/last-job" // holds the last job's number, and the election key of its scheduler
	every        = 100 * time.Millisecond
	ttlSeconds   = 2 // how long it takes to replace a scheduler that has died
)

type scheduler struct {
	name   string
	client *clientv3.Client
	run    func(name string, job int)
	ran    int // the last job that this scheduler has run
}

// work campaigns for the leadership and runs jobs until ctx is done. Whenever the scheduler loses the
// leadership, it campaigns again.
func (s *scheduler) work(ctx context.Context) {
	for ctx.Err() == nil {
		if err := s.serve(ctx); err != nil && ctx.Err() == nil {
			fmt.Printf("   %s: %v\n", s.name, err)
			time.Sleep(every)
		}
	}
}

// serve waits to be elected, and then runs jobs until the scheduler is no longer the leader.
func (s *scheduler) serve(ctx context.Context) error {
	session, err := concurrency.NewSession(s.client, concurrency.WithTTL(ttlSeconds), concurrency.WithContext(ctx))
	if err != nil {
		return err
	}
	defer session.Orphan() // leave the lease to expire, as it would if the process had died

	election := concurrency.NewElection(session, electionName)
	if err := election.Campaign(ctx, s.name); err != nil {
		return err
	}
	fmt.Printf("   %s leads\n", s.name)

	tick := time.NewTicker(every)
	defer tick.Stop()
	for {
		select {
		case <-session.Done(): // the lease is gone, or ctx is done
			return nil
		case <-tick.C:
		}

		job, leads, err := s.claim(session.Ctx(), election)
		switch {
		case err != nil:
			continue // if the claim took effect after all, the next call will find it
		case !leads:
			return nil
		}
		s.ran = job
		s.run(s.name, job)
	}
}

// claim claims the next job and returns its number. If the scheduler is not the leader, leads is false.
func (s *scheduler) claim(ctx context.Context, election *concurrency.Election) (job int, leads bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()

	last, err := s.client.Get(ctx, lastJob)
	if err != nil {
		return 0, false, err
	}
	if len(last.Kvs) > 0 {
		var by string
		if _, err := fmt.Sscan(string(last.Kvs[0].Value), &job, &by); err != nil {
			return 0, false, fmt.Errorf("%s: %w", lastJob, err)
		}
		if by == election.Key() && job > s.ran {
			return job, true, nil // an earlier call claimed this job but never got the response
		}
	}

	job++
	r, err := s.client.Txn(ctx).
		If(clientv3.Compare(clientv3.CreateRevision(election.Key()), "=", election.Rev())).
		Then(clientv3.OpPut(lastJob, fmt.Sprint(job, " ", election.Key()))).
		Commit()
	if err != nil {
		return 0, false, err
	}
	return job, r.Succeeded, nil
}

func main() {
	endpoints := flag.String("endpoints", "", "comma-separated client URLs (default: run a demo on a temporary cluster)")
	name := flag.String("name", fmt.Sprintf("process %d", os.Getpid()), "name of this scheduler")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()

	var err error
	if *endpoints == "" {
		err = story(ctx)
	} else {
		err = join(ctx, strings.Split(*endpoints, ","), *name)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "scheduler:", err)
		os.Exit(1)
	}
}

func join(ctx context.Context, endpoints []string, name string) error {
	client, err := clientv3.New(clientv3.Config{Endpoints: endpoints})
	if err != nil {
		return err
	}
	defer client.Close()

	run := func(name string, job int) { fmt.Printf("   %s runs job %d\n", name, job) }
	s := &scheduler{name: name, client: client, run: run}
	s.work(ctx)
	return nil
}
