package main

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/v3rpc/rpctypes"
)

func (c *ctl) endpointCommand() *cobra.Command {
	var all bool
	var rev int64
	health := &cobra.Command{
		Use:   "health",
		Args:  c.maxArgs(0),
		Short: "Test whether each endpoint can serve a read and is free of alarms",
		RunE:  func(*cobra.Command, []string) error { return c.endpointHealth(all) },
	}
	status := &cobra.Command{
		Use:   "status",
		Args:  c.maxArgs(0),
		Short: "Show each endpoint's version, database size and Raft state",
		Long: `Each line of the default output has an endpoint, its member's ID and version, the size of its
database, whether it is the leader, whether it is a learner, its Raft term, its commit index,
its applied index, and any errors. Use -w table to see these columns with headings.`,
		RunE: func(*cobra.Command, []string) error { return c.endpointStatus(all) },
	}
	hash := &cobra.Command{
		Use:   "hashkv",
		Args:  c.maxArgs(0),
		Short: "Hash each endpoint's keys and their history, to see whether the members agree",
		RunE:  func(*cobra.Command, []string) error { return c.endpointHashKV(all, rev) },
	}
	hash.Flags().Int64Var(&rev, "rev", 0, "last revision to hash (0 means the newest)")
	g := group("endpoint", "Inspect each member in --endpoints separately", health, status, hash)
	g.PersistentFlags().BoolVar(&all, "cluster", false, "inspect every member, not just those in --endpoints")
	return g
}

// endpointHealth checks all endpoints concurrently, and prints the results in the order in which
// the checks finished.
func (c *ctl) endpointHealth(all bool) error {
	if err := c.chooseDisplay(); err != nil {
		return err
	}
	endpoints, err := c.selectedEndpoints(all)
	if err != nil {
		return err
	}

	// Create the configurations before starting the goroutines, since this may prompt for a password.
	configs := make([]clientv3.Config, len(endpoints))
	for i, endpoint := range endpoints {
		configs[i], err = c.globals.config([]string{endpoint})
		if err != nil {
			return err
		}
	}

	var mu sync.Mutex
	list := []endpointHealth{}
	var wg sync.WaitGroup
	for _, cfg := range configs {
		wg.Go(func() {
			h := c.healthOf(cfg)
			mu.Lock()
			defer mu.Unlock()
			list = append(list, h)
		})
	}
	wg.Wait()

	if err := c.display.EndpointHealth(list); err != nil {
		return err
	}
	var errs []error
	for _, h := range list {
		errs = append(errs, h.err)
	}
	c.printHints(errs...)
	if slices.ContainsFunc(list, func(h endpointHealth) bool { return !h.Health }) {
		return errors.New("unhealthy cluster")
	}
	return nil
}

// healthOf checks the health of the single endpoint in cfg. An endpoint is healthy if it can serve a
// read and reports no alarms.
func (c *ctl) healthOf(cfg clientv3.Config) endpointHealth {
	h := endpointHealth{Endpoint: cfg.Endpoints[0]}
	client, err := clientv3.New(cfg)
	if err == nil {
		defer client.Close()
		ctx, cancel := c.globals.context()
		defer cancel()
		start := time.Now()
		err = probe(ctx, client)
		h.Took = time.Since(start).String()
		if err == nil {
			err = alarmsAt(ctx, client, h.Endpoint)
		}
	}

	h.Health = err == nil
	if err != nil {
		h.Error = shortText(err)
		h.err = err
	}
	return h
}

// probe checks that the cluster can serve a linearizable read. A permission error counts as success,
// because it shows that the cluster is working.
func probe(ctx context.Context, client *clientv3.Client) error {
	_, err := client.Get(ctx, "health")
	if errors.Is(err, rpctypes.ErrPermissionDenied) {
		return nil
	}
	return err
}

func (c *ctl) endpointStatus(all bool) error {
	list := []endpointStatus{}
	failed, err := c.forEachEndpoint(all, func(ctx context.Context, client *clientv3.Client, endpoint string) error {
		r, err := client.Status(ctx, endpoint)
		if err != nil {
			printWarning("Failed to get the status of endpoint %s (%s)\n", endpoint, shortText(err))
			c.printHints(err)
			return err
		}
		list = append(list, endpointStatus{endpoint, r})
		return nil
	})
	if err != nil {
		return err
	}

	if err := c.display.EndpointStatus(list); err != nil {
		return err
	}
	var alarms []error
	for _, s := range list {
		alarms = append(alarms, alarmsOf(s.Status))
	}
	c.printHints(alarms...)
	if failed != nil {
		return alreadyPrinted(exitError)
	}
	return nil
}

func (c *ctl) endpointHashKV(all bool, rev int64) error {
	list := []endpointHash{}
	failed, err := c.forEachEndpoint(all, func(ctx context.Context, client *clientv3.Client, endpoint string) error {
		r, err := client.HashKV(ctx, endpoint, rev)
		if err != nil {
			printWarning("Failed to get the hash of endpoint %s (%s)\n", endpoint, shortText(err))
			return err
		}
		list = append(list, endpointHash{endpoint, r})
		return nil
	})
	if err != nil {
		return err
	}

	if err := c.display.EndpointHashKV(list); err != nil {
		return err
	}
	return failed
}
