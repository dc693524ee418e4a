package main

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"insideetcd/ch08-client/clientv3"
	"insideetcd/final/embed"
)

func (c *ctl) memberCommand() *cobra.Command {
	return group("member", "See and change which members form the cluster",
		c.memberList(), c.memberAdd(), c.memberRemove(), c.memberUpdate(), c.memberPromote())
}

func (c *ctl) memberList() *cobra.Command {
	var consistency string
	list := &cobra.Command{
		Use:   "list",
		Args:  c.maxArgs(0),
		Short: "Show the ID, name and URLs of every member",
		Long: `Each line of the default output shows a member's ID, whether it has started, its name, its URLs
for peers and for clients, and whether it is a learner. By default the list comes from a single
member, so the command also works when the cluster has lost its majority.`,
		RunE: func(*cobra.Command, []string) error {
			opts, err := consistencyOption(consistency)
			if err != nil {
				return err
			}
			return c.withClient(func(ctx context.Context, client *clientv3.Client) error {
				r, err := client.MemberList(ctx, opts...)
				if err != nil {
					return err
				}
				return c.display.MemberList(r)
			})
		},
	}
	list.Flags().StringVar(&consistency, "consistency", "s",
		"l to have a majority confirm that the list is current, or s to trust a single member")
	return list
}

func (c *ctl) memberAdd() *cobra.Command {
	var urls []string
	var learner bool
	add := &cobra.Command{
		Use:   "add NAME",
		Short: "Register a new member; do this before you start it",
		Long:  "Prints the settings for starting the new member.",
		RunE: func(_ *cobra.Command, args []string) error {
			switch {
			case len(args) < 1:
				return badArgs("member name not provided")
			case len(args) > 1 && strings.HasPrefix(args[1], "http"):
				return badArgs("too many arguments, did you mean --peer-urls=%s", args[1])
			case len(args) > 1:
				return badArgs("too many arguments")
			case len(urls) == 0:
				return badArgs("member peer urls not provided")
			}
			if _, err := embed.ParsePeerURLs(strings.Join(urls, ",")); err != nil {
				return err
			}

			return c.withClient(func(ctx context.Context, client *clientv3.Client) error {
				add := client.MemberAdd
				if learner {
					add = client.MemberAddAsLearner
				}
				r, err := add(ctx, urls)
				if err != nil {
					return err
				}

				if err := c.display.MemberAdd(r); err != nil {
					return err
				}
				if c.globals.writeOut == "simple" {
					c.printStartSettings(args[0], r)
				}
				return nil
			})
		},
	}
	add.Flags().StringSliceVar(&urls, "peer-urls", nil, "URLs at which its peers will reach it, separated by commas")
	add.Flags().BoolVar(&learner, "learner", false, "join as a learner, which cannot vote until it is promoted")
	return add
}

// printStartSettings prints the environment variables needed to start the newly added member. It takes
// the list of members from the MemberAdd response. A separate linearizable request for the list could
// hang, because the cluster may have no majority until the new member is running.
func (c *ctl) printStartSettings(name string, added *clientv3.MemberAddResponse) {
	var cluster []string
	for _, m := range added.Members {
		if m.ID == added.Member.ID {
			m.Name = name
		}
		// A member that has never started has no name yet. Use its ID instead, or two such members
		// would look like a single one with two URLs.
		label := cmp.Or(m.Name, fmt.Sprintf("%x", m.ID))
		for _, u := range m.PeerURLs {
			cluster = append(cluster, label+"="+u)
		}
	}

	printf("\nETCD_NAME=%q\n", name)
	printf("ETCD_INITIAL_CLUSTER=%q\n", strings.Join(cluster, ","))
	printf("ETCD_INITIAL_ADVERTISE_PEER_URLS=%q\n", strings.Join(added.Member.PeerURLs, ","))
	printf("ETCD_INITIAL_CLUSTER_STATE=\"existing\"\n")

	if started, needed := majority(added); started < needed {
		c.hint("writes are blocked until %s is running: a majority is now %d members, but only %d started",
			name, needed, started)
	}
}

// majority returns how many voters have been started at least once, and how many are needed for a
// majority now that the new member has been added.
func majority(added *clientv3.MemberAddResponse) (started, needed int) {
	voters := 0
	for _, m := range added.Members {
		if m.IsLearner {
			continue
		}
		voters++
		if len(m.ClientURLs) > 0 { // a member publishes its client URLs when it first starts
			started++
		}
	}
	return started, voters/2 + 1
}

func (c *ctl) memberRemove() *cobra.Command {
	return &cobra.Command{
		Use:   "remove MEMBER_ID",
		Short: "Take a member out of the cluster",
		Long:  "The removal is permanent, and the ID cannot be used again. The member shuts itself down.",
		RunE: c.withMember(func(ctx context.Context, client *clientv3.Client, id uint64) error {
			r, err := client.MemberRemove(ctx, id)
			if err != nil {
				return err
			}
			return c.display.MemberRemove(id, r)
		}),
	}
}

func (c *ctl) memberUpdate() *cobra.Command {
	var urls []string
	update := &cobra.Command{
		Use:   "update MEMBER_ID",
		Short: "Change the URLs at which a member's peers reach it",
		Long:  "This tells the other members about the new URLs. Afterward, restart the member with the new --initial-advertise-peer-urls.",
		RunE: c.withMember(func(ctx context.Context, client *clientv3.Client, id uint64) error {
			if len(urls) == 0 {
				return badArgs("member peer urls not provided")
			}
			r, err := client.MemberUpdate(ctx, id, urls)
			if err != nil {
				return err
			}
			return c.display.MemberUpdate(id, r)
		}),
	}
	update.Flags().StringSliceVar(&urls, "peer-urls", nil, "the member's new URLs, separated by commas")
	return update
}

func (c *ctl) memberPromote() *cobra.Command {
	return &cobra.Command{
		Use:   "promote MEMBER_ID",
		Short: "Turn a learner into a member that votes",
		Long:  "This succeeds only when the learner has nearly caught up with the leader.",
		RunE: c.withMember(func(ctx context.Context, client *clientv3.Client, id uint64) error {
			r, err := client.MemberPromote(ctx, id)
			if err != nil {
				return err
			}
			return c.display.MemberPromote(id, r)
		}),
	}
}

// withMember returns the body of a command whose only argument is a member ID in hexadecimal. The
// command invokes call with that ID, a new client, and a context that expires after --command-timeout.
func (c *ctl) withMember(call func(ctx context.Context, client *clientv3.Client, id uint64) error) runFunc {
	return func(_ *cobra.Command, args []string) error {
		if len(args) != 1 {
			return badArgs("member ID is not provided")
		}
		id, err := strconv.ParseUint(args[0], 16, 64)
		if err != nil {
			return badArgs("bad member ID arg (%w), expecting ID in Hex", err)
		}
		return c.withClient(func(ctx context.Context, client *clientv3.Client) error {
			return call(ctx, client, id)
		})
	}
}
