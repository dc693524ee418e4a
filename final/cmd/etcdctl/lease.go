package main

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/v3rpc/rpctypes"
)

func (c *ctl) leaseCommand() *cobra.Command {
	return group("lease", "Manage leases, which delete their keys when they expire",
		c.leaseGrant(), c.leaseRevoke(), c.leaseTimeToLive(), c.leaseList(), c.leaseKeepAlive())
}

// parseLease parses the arguments of a command that takes a single lease ID. If the number of
// arguments is wrong, it returns an error with usage as its message.
func parseLease(args []string, usage string) (clientv3.LeaseID, error) {
	if len(args) != 1 {
		return 0, badArgs("%s", usage)
	}
	id, err := strconv.ParseInt(args[0], 16, 64)
	if err != nil {
		return 0, badArgs("bad lease ID arg (%w), expecting ID in Hex", err)
	}
	return clientv3.LeaseID(id), nil
}

func (c *ctl) leaseGrant() *cobra.Command {
	return &cobra.Command{
		Use:     "grant SECONDS",
		Short:   "Create a lease that expires unless it is renewed in time, and print its ID",
		PreRunE: refuseSurplus(1, "give the TTL in seconds and without a unit, as in lease grant 600"),
		RunE: func(_ *cobra.Command, args []string) error {
			if len(args) == 0 {
				return badArgs("lease grant command needs TTL argument")
			}
			ttl, err := strconv.ParseInt(args[0], 10, 64)
			if err != nil {
				return badArgs("bad TTL (%w)", err)
			}
			return c.withClient(func(ctx context.Context, client *clientv3.Client) error {
				r, err := client.Grant(ctx, ttl)
				if err != nil {
					return fmt.Errorf("failed to grant lease (%w)", err)
				}
				return c.display.Grant(r)
			})
		},
	}
}

func (c *ctl) leaseRevoke() *cobra.Command {
	return &cobra.Command{
		Use:   "revoke LEASE_ID",
		Short: "End a lease now and delete the keys attached to it",
		RunE: func(_ *cobra.Command, args []string) error {
			id, err := parseLease(args, "lease revoke command needs 1 argument")
			if err != nil {
				return err
			}
			return c.withClient(func(ctx context.Context, client *clientv3.Client) error {
				r, err := client.Revoke(ctx, id)
				if err != nil {
					return fmt.Errorf("failed to revoke lease (%w)", err)
				}
				return c.display.Revoke(id, r)
			})
		},
	}
}

func (c *ctl) leaseTimeToLive() *cobra.Command {
	var keys bool
	cmd := &cobra.Command{
		Use:   "timetolive LEASE_ID",
		Short: "Show how many seconds a lease has left",
		RunE: func(_ *cobra.Command, args []string) error {
			id, err := parseLease(args, "lease timetolive command needs lease ID as argument")
			if err != nil {
				return err
			}
			var opts []clientv3.LeaseOption
			if keys {
				opts = append(opts, clientv3.WithAttachedKeys())
			}
			return c.withClient(func(ctx context.Context, client *clientv3.Client) error {
				r, err := client.TimeToLive(ctx, id, opts...)
				if err != nil {
					return err
				}
				return c.display.TimeToLive(r, keys)
			})
		},
	}
	cmd.Flags().BoolVar(&keys, "keys", false, "also list the lease's keys")
	return cmd
}

func (c *ctl) leaseList() *cobra.Command {
	return &cobra.Command{
		Use:   "list",
		Args:  c.maxArgs(0),
		Short: "Print the ID of every lease",
		RunE: func(*cobra.Command, []string) error {
			return c.withClient(func(ctx context.Context, client *clientv3.Client) error {
				r, err := client.Leases(ctx)
				if err != nil {
					return err
				}
				return c.display.Leases(r)
			})
		},
	}
}

func (c *ctl) leaseKeepAlive() *cobra.Command {
	var once bool
	cmd := &cobra.Command{
		Use:   "keep-alive LEASE_ID",
		Short: "Renew a lease repeatedly until you interrupt the command",
		RunE: func(_ *cobra.Command, args []string) error {
			id, err := parseLease(args, "lease keep-alive command needs lease ID as argument")
			if err != nil {
				return err
			}
			client, err := c.open()
			if err != nil {
				return err
			}
			defer client.Close()

			if once {
				r, err := c.renewNow(client, id)
				if err != nil {
					return fail(exitBadConnection, err)
				}
				return c.display.KeepAlive(r)
			}
			return c.keepAlive(client, id)
		},
	}
	cmd.Flags().BoolVar(&once, "once", false, "renew the lease once and exit")
	return cmd
}

// keepAlive renews a lease repeatedly and prints each response. It returns nil once the lease has
// expired or been revoked. It returns an error if the cluster is unreachable for so long that the
// lease may have expired.
func (c *ctl) keepAlive(client *clientv3.Client, id clientv3.LeaseID) error {
	for {
		r, err := c.renewNow(client, id)
		if errors.Is(err, rpctypes.ErrLeaseNotFound) {
			if _, ok := c.display.(*simpleDisplay); ok {
				printf("lease %016x expired or revoked.\n", int64(id))
			}
			return nil
		}
		if err != nil {
			return failf(exitBadConnection, "could not renew lease %016x, which may still exist: %w", int64(id), err)
		}
		if err := c.display.KeepAlive(r); err != nil {
			return err
		}

		responses, err := client.KeepAlive(context.Background(), id)
		if err != nil {
			return fail(exitBadConnection, err)
		}
		<-responses // skip the first renewal, which would repeat the line just printed
		for r := range responses {
			if err := c.display.KeepAlive(r); err != nil {
				return err
			}
		}
		// The client closes the channel if the lease is gone, but also if no member responded for a
		// whole TTL. The renewal at the top of the loop finds out which of the two happened.
	}
}

// renewNow renews the lease once, waiting at most --command-timeout for the response. A member that
// has no leader would use up that time, so renewNow moves on to the next member.
func (c *ctl) renewNow(client *clientv3.Client, id clientv3.LeaseID) (*clientv3.LeaseKeepAliveResponse, error) {
	ctx, cancel := c.globals.context()
	defer cancel()
	for {
		r, err := client.KeepAliveOnce(clientv3.WithRequireLeader(ctx), id)
		if !errors.Is(err, rpctypes.ErrNoLeader) {
			return r, err
		}
		select {
		case <-time.After(100 * time.Millisecond):
		case <-ctx.Done():
			return nil, err
		}
	}
}
