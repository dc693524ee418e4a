// Scheduler runs jobs in sequence, on one machine at a time: the leader.
//
//	go run ./final/examples/scheduler                                          a demonstration with its own cluster
//	go run ./final/examples/scheduler --endpoints=127.0.0.1:2379 --name=host1  one scheduler; start several
//
// Every scheduler is a candidate in an election. The leader claims each job in etcd BEFORE it runs it,
// in a transaction that succeeds only while it leads. So a leader that was paused and replaced claims
// no more jobs. Each job is started once, or not at all if its scheduler dies between claiming and
// running it. Jobs that must run in any case have to allow a second run.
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
	lastJob      = "/scheduler/last-job" // the number of the last claimed job, and the key of its leader
	every        = 100 * time.Millisecond
	ttlSeconds   = 2 // after which a dead scheduler is replaced
)

type scheduler struct {
	name   string
	client *clientv3.Client
	run    func(name string, job int)
	ran    int // the last job that this scheduler has run
}

// work takes part in elections and leads, until ctx ends.
func (s *scheduler) work(ctx context.Context) {
	for ctx.Err() == nil {
		if err := s.serve(ctx); err != nil && ctx.Err() == nil {
			fmt.Printf("   %s: %v\n", s.name, err)
			time.Sleep(every)
		}
	}
}

// serve waits until the scheduler leads, and runs jobs until it does not.
func (s *scheduler) serve(ctx context.Context) error {
	session, err := concurrency.NewSession(s.client, concurrency.WithTTL(ttlSeconds), concurrency.WithContext(ctx))
	if err != nil {
		return err
	}
	defer session.Orphan() // as if the process had died: the lease ends the leadership
	election := concurrency.NewElection(session, electionName)
	if err := election.Campaign(ctx, s.name); err != nil {
		return err
	}
	fmt.Printf("   %s leads\n", s.name)
	tick := time.NewTicker(every)
	defer tick.Stop()
	for {
		select {
		case <-session.Done(): // the lease or ctx has ended
			return nil
		case <-tick.C:
		}
		job, leads, err := s.claim(session.Ctx(), election)
		switch {
		case err != nil:
			continue // the claim may have taken effect; the next one finds it
		case !leads:
			return nil
		}
		s.ran = job
		s.run(s.name, job)
	}
}

// claim takes the next job, if the scheduler still leads.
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
			return job, true, nil // claimed before by a call without a response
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
