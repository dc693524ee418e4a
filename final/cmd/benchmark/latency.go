package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"insideetcd/ch08-client/clientv3"
	"insideetcd/final/localcluster"
)

// A condition describes a cluster of three members, and where its client is. The client is always
// close to its member, so all the delay comes from the messages between members.
type condition struct {
	distance time.Duration // the time for a round trip between two members
	auth     string        // "off" or "on"
	client   string        // "leader" or "follower"
}

func allConditions() (all []condition) {
	for _, distance := range []time.Duration{20 * time.Millisecond, 50 * time.Millisecond} {
		for _, auth := range []string{"off", "on"} {
			all = append(all, condition{distance, auth, "leader"}, condition{distance, auth, "follower"})
		}
	}
	return all
}

// latencies holds one server's times under one condition, by call. A call has one time per round.
type latencies map[string][]time.Duration

func latencyCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:       "latency [CALL…]",
		Short:     "Count the round trips that each call needs between distant members",
		ValidArgs: allCalls,
	}
	c := runner{rounds: 11}
	return c.command(cmd, allCalls, func(ctx context.Context, calls []string) error {
		fmt.Fprintln(c.out, latencyLegend)
		for _, cond := range allConditions() {
			if err := c.compareLatency(ctx, cond, calls); err != nil {
				return err
			}
		}
		return nil
	})
}

// compareLatency measures the calls under one condition, and prints the table. It measures all servers
// concurrently, because they spend nearly all of the time waiting.
func (c *runner) compareLatency(ctx context.Context, cond condition, calls []string) error {
	fmt.Fprintf(c.out, "\n## %s apart, authentication %s, client at the %s\n\n", cond.distance, cond.auth, cond.client)
	if cond.auth == "off" {
		calls = slices.DeleteFunc(slices.Clone(calls), needsAuth)
	}

	results := make([]latencies, len(c.servers))
	group, ctx := errgroup.WithContext(ctx)
	for i, s := range c.servers {
		group.Go(func() (err error) {
			results[i], err = c.measureCluster(ctx, s, cond, calls)
			if err != nil {
				return fmt.Errorf("%s: %w", s.name, err)
			}
			return nil
		})
	}
	if err := group.Wait(); err != nil {
		return err
	}
	c.printLatencies(cond, calls, results)
	return nil
}

// measureCluster starts a cluster of the given server, and measures the calls at one of its members.
func (c *runner) measureCluster(ctx context.Context, s server, cond condition, calls []string) (latencies, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Duration(1+c.rounds)*time.Minute)
	defer cancel()
	dir, err := os.MkdirTemp(c.dir, "")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)

	// The lowest bcrypt cost keeps the time for hashing a password from looking like a round trip.
	cluster, err := localcluster.Start(localcluster.Config{
		Dir:       dir,
		Commands:  slices.Repeat([][]string{{s.program}}, 3),
		Flags:     []string{"--bcrypt-cost", "4"},
		RoundTrip: cond.distance,
	})
	if err != nil {
		return nil, err
	}
	defer cluster.Close()
	if err := cluster.Healthy(ctx); err != nil {
		return nil, err
	}

	atLeader := cond.client == "leader"
	for _, m := range cluster.Members() {
		if m.Leads(ctx) != atLeader {
			continue
		}
		found, err := cond.measureAt(ctx, m.ClientURL, calls, c.rounds)
		if err != nil || m.Leads(ctx) == atLeader {
			return found, err
		}
		break
	}
	return nil, errors.New("the leader changed during the measurement; try again when the machine is less busy")
}

// measureAt prepares the empty cluster behind endpoint, and makes each call once in every round. That
// spreads the measurements of a call over time, so that a busy moment cannot spoil their median.
func (c condition) measureAt(ctx context.Context, endpoint string, calls []string, rounds int) (latencies, error) {
	root, err := connect(ctx, endpoint, "root")
	if err != nil {
		return nil, err
	}
	defer root.Close()
	if err := prepare(ctx, root, seriesLength+rounds, c.auth == "on"); err != nil {
		return nil, fmt.Errorf("preparing the cluster: %w", err)
	}
	user, err := connect(ctx, endpoint, "user")
	if err != nil {
		return nil, err
	}
	defer user.Close()

	s := session{Client: user, root: root}
	found := latencies{}
	for round := 1; round <= rounds; round++ {
		for _, call := range calls {
			// Pause for a random part of the heartbeat interval. Otherwise, a call could meet the
			// heartbeats at the same point in every round.
			time.Sleep(rand.N(100 * time.Millisecond))
			took, err := s.measure(ctx, call, round)
			if err != nil {
				return nil, fmt.Errorf("%s: %w", call, err)
			}
			found[call] = append(found[call], took)

			// Stopping a series of renewals breaks a follower's connection to the leader. Open a new one
			// now, so that the next measurement does not include the handshake.
			if call == "lease-renew-1000" {
				_, _ = user.KeepAliveOnce(ctx, 1)
			}
		}
	}
	return found, nil
}

// connect returns a client that authenticates as the given user whenever the server requires it.
func connect(ctx context.Context, endpoint, user string) (*clientv3.Client, error) {
	return clientv3.New(clientv3.Config{
		Context:   ctx,
		Endpoints: []string{endpoint},
		Username:  user,
		Password:  password,
	})
}

const latencyLegend = `
Each cell shows the median time in milliseconds and, in parentheses, the round trips between members
for one call. A row that ends in -1000 is a series of 1,000 calls. A series is stopped after a second,
and ~ marks a time that was extrapolated.`

// printLatencies prints a Markdown table with a row for each call that was measured, and a column for
// each server. The last column names the releases of etcd that need fewer round trips than our server.
func (c *runner) printLatencies(cond condition, calls []string, results []latencies) {
	w := c.out
	fmt.Fprintf(w, "| %-24s |", "call")
	for _, s := range c.servers {
		fmt.Fprintf(w, " %14s |", s.name)
	}
	fmt.Fprintf(w, " ours needs more than |\n|---|%s---|\n", strings.Repeat("--:|", len(c.servers)))

	for _, call := range calls {
		fmt.Fprintf(w, "| %-24s |", call)
		var better []string
		_, count := parseCall(call)
		ours := median(results[0][call])
		for i, s := range c.servers {
			took := median(results[i][call])
			cell := fmt.Sprintf("%.1f (%d)", took.Seconds()*1000, cond.roundTrips(took, count))
			if count > 1 && took > seriesLimit {
				cell = "~" + cell
			}
			fmt.Fprintf(w, " %14s |", cell)

			// Compare the times instead of the rounded numbers, because two nearly equal times can be
			// rounded in different directions.
			if s.reference && ours-took > time.Duration(count)*cond.distance/2 {
				better = append(better, s.name)
			}
		}
		fmt.Fprintf(w, " %s |\n", strings.Join(better, ", "))
	}
}

// roundTrips returns the number of round trips per call, given the time that count calls took. Disks
// and CPUs can only add to that time, so the result is rounded down, unless it is within a quarter of
// the next number.
func (c condition) roundTrips(took time.Duration, count int) int {
	return int((took/time.Duration(count) + c.distance/4) / c.distance)
}
