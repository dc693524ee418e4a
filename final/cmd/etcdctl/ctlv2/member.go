package ctlv2

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"insideetcd/ch08-client/clientv2"
	"insideetcd/final/embed"
)

func (c *ctl) memberCommand() *command {
	return group("member", "list, add, remove and move members",
		c.memberList(), c.memberAdd(), c.memberRemove(), c.memberUpdate())
}

// A clientFunc is the body of a subcommand. Its context expires after --total-timeout.
type clientFunc func(ctx context.Context, client clientv2.Client, args []string) error

// subcommand returns a subcommand of "member", "user", "role" or "auth". The subcommand calls check to
// validate its arguments, so that a mistake is reported without contacting the cluster. It then calls
// do with a client for the cluster.
func (c *ctl) subcommand(name, args, short string, check func(args []string) error, do clientFunc) *command {
	cmd := &command{name: name, args: args, short: short, flags: newFlags()}
	cmd.run = func(args []string) error {
		if err := check(args); err != nil {
			return err
		}
		client, err := c.client()
		if err != nil {
			return err
		}

		ctx, cancel := c.context()
		defer cancel()
		return do(ctx, client, args)
	}
	return cmd
}

// exactly returns an argument validator that fails with the given message unless there are exactly n
// arguments.
func exactly(n int, message string) func([]string) error {
	return func(args []string) error {
		if len(args) != n {
			return errors.New(message)
		}
		return nil
	}
}

const noArguments = "No arguments accepted"

func (c *ctl) memberList() *command {
	return c.subcommand("list", "", "list all members", exactly(0, noArguments),
		func(ctx context.Context, client clientv2.Client, _ []string) error {
			api := clientv2.NewMembersAPI(client)
			members, err := api.List(ctx)
			if err != nil {
				return err
			}
			leader, err := api.Leader(ctx)
			if err != nil {
				return fmt.Errorf("Failed to get leader:  %w", err)
			}

			for _, m := range members {
				if m.Name == "" {
					fmt.Printf("%s[unstarted]: peerURLs=%s\n", m.ID, strings.Join(m.PeerURLs, ","))
					continue
				}
				fmt.Printf("%s: name=%s peerURLs=%s clientURLs=%s isLeader=%t\n", m.ID, m.Name,
					strings.Join(m.PeerURLs, ","), strings.Join(m.ClientURLs, ","), m.ID == leader.ID)
			}
			return nil
		})
}

func (c *ctl) memberAdd() *command {
	return c.subcommand("add", "NAME PEERURL", "register a new member; do this before you start it",
		exactly(2, "Provide a name and a single member peerURL"),
		func(ctx context.Context, client clientv2.Client, args []string) error {
			name, peerURL := args[0], args[1]
			urls, err := embed.ParsePeerURLs(peerURL)
			if err != nil {
				return err
			}
			if len(urls) != 1 {
				return fmt.Errorf(`URL address does not have the form "host:port": %s`, peerURL)
			}

			api := clientv2.NewMembersAPI(client)
			added, err := api.Add(ctx, urls[0].String())
			if err != nil {
				return err
			}
			fmt.Printf("Added member named %s with ID %s to cluster\n\n", name, added.ID)

			members, err := api.List(ctx)
			if err != nil {
				return err
			}
			printSettings(name, added.ID, members)
			return nil
		})
}

// printSettings prints the environment variables with which to start the new member.
func printSettings(name, id string, members []clientv2.Member) {
	var cluster []string
	for _, m := range members {
		if m.ID == id {
			m.Name = name // the cluster learns the name only when the member starts
		}
		for _, url := range m.PeerURLs {
			cluster = append(cluster, m.Name+"="+url)
		}
	}

	fmt.Printf("ETCD_NAME=%q\n", name)
	fmt.Printf("ETCD_INITIAL_CLUSTER=%q\n", strings.Join(cluster, ","))
	fmt.Printf("ETCD_INITIAL_CLUSTER_STATE=%q\n", "existing")
}

func (c *ctl) memberRemove() *command {
	return c.subcommand("remove", "ID", "remove a member permanently", exactly(1, "Provide a single member ID"),
		func(ctx context.Context, client clientv2.Client, args []string) error {
			id := args[0]
			api := clientv2.NewMembersAPI(client)
			members, err := api.List(ctx)
			if err != nil {
				return fmt.Errorf("Error while verifying ID against known members: %w", err)
			}
			if !slices.ContainsFunc(members, func(m clientv2.Member) bool { return m.ID == id }) {
				return fmt.Errorf("Couldn't find a member in the cluster with an ID of %s.", id)
			}

			if err := api.Remove(ctx, id); err != nil {
				return fmt.Errorf("Received an error trying to remove member %s: %w", id, err)
			}
			fmt.Printf("Removed member %s from cluster\n", id)
			return nil
		})
}

func (c *ctl) memberUpdate() *command {
	return c.subcommand("update", "ID PEERURL[,PEERURL...]", "change the peer URLs of a member",
		exactly(2, "Provide an ID and a list of comma separated peerURL (0xabcd http://example.com,http://example1.com)"),
		func(ctx context.Context, client clientv2.Client, args []string) error {
			if _, err := embed.ParsePeerURLs(args[1]); err != nil {
				return err
			}
			api := clientv2.NewMembersAPI(client)
			if err := api.Update(ctx, args[0], strings.Split(args[1], ",")); err != nil {
				return err
			}
			fmt.Printf("Updated member with ID %s in cluster\n", args[0])
			return nil
		})
}
