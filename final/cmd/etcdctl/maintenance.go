package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"

	"github.com/spf13/cobra"

	"insideetcd/ch06-storage/backend"
	"insideetcd/ch08-client/clientv3"
)

func (c *ctl) defragCommand() *cobra.Command {
	var all bool
	var dataDir string
	cmd := &cobra.Command{
		Use:   "defrag",
		Args:  c.maxArgs(0),
		Short: "Shrink a member's database file by giving its unused space back to the file system",
		RunE: func(*cobra.Command, []string) error {
			if dataDir != "" {
				return defragDataDir(dataDir)
			}
			return c.defrag(all)
		},
	}
	cmd.Flags().BoolVar(&all, "cluster", false, "defragment every member, not just those in --endpoints")
	cmd.Flags().StringVar(&dataDir, "data-dir", "", "work directly on a stopped member's data directory")
	return cmd
}

func (c *ctl) defrag(all bool) error {
	failed, err := c.forEachEndpoint(all, func(ctx context.Context, client *clientv3.Client, endpoint string) error {
		if _, err := client.Defragment(ctx, endpoint); err != nil {
			printWarning("Failed to defragment etcd member[%s] (%s)\n", endpoint, shortText(err))
			c.printDefragHints(err)
			return err
		}
		printf("Finished defragmenting etcd member[%s]\n", endpoint)
		return nil
	})
	if err != nil {
		return err
	}
	if failed != nil {
		return alreadyPrinted(exitError)
	}
	return nil
}

// printDefragHints prints advice for a failed defragmentation. After a timeout, it tells the user that
// the member is probably still working, because defragmenting can take a long time and continues after
// the client has given up. The usual advice, which suggests an unhealthy cluster, would be misleading.
func (c *ctl) printDefragHints(err error) {
	if unanswered, ok := errors.AsType[*clientv3.UnansweredError](err); ok && unanswered.MayHaveTakenEffect {
		c.hint("the member is probably still defragmenting, and its log will show the result. " +
			"To wait for it next time, raise --command-timeout")
		return
	}
	c.printHints(err)
}

// defragDataDir defragments the database in a member's data directory. The member must be stopped,
// because a running member keeps the database file locked.
func defragDataDir(dir string) error {
	path := filepath.Join(dir, "member", "snap", "db")
	before, err := os.Stat(path)
	if err == nil {
		err = defragFile(before, path)
	}
	if err != nil {
		return fmt.Errorf("failed to defragment etcd data[%s] (%w)", dir, err)
	}

	after, err := os.Stat(path)
	if err != nil {
		return err
	}
	log := jsonLogger(os.Stderr, slog.LevelInfo)
	log.Info("defragmented", "path", path, "bytes-before", before.Size(), "bytes", after.Size())
	return nil
}

func defragFile(info os.FileInfo, path string) error {
	if err := checkContent(info, path); err != nil {
		return err
	}
	b, err := backend.Open(backend.Config{Path: path, Logger: jsonLogger(os.Stderr, slog.LevelWarn)})
	if err != nil {
		return err
	}
	err = b.Defrag()
	return errors.Join(err, b.Close())
}

func (c *ctl) moveLeaderCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "move-leader MEMBER_ID",
		Short: "Ask the current leader to let the given member take over",
		RunE: func(_ *cobra.Command, args []string) error {
			if len(args) != 1 {
				return badArgs("move-leader command needs 1 argument")
			}
			target, err := strconv.ParseUint(args[0], 16, 64)
			if err != nil {
				return fail(exitBadArgs, err)
			}
			return c.moveLeader(target)
		},
	}
}

// moveLeader transfers leadership to the target member. It has to find the current leader among the
// endpoints first, because other members do not forward this request.
func (c *ctl) moveLeader(target uint64) error {
	moved := false
	failed, err := c.forEachEndpoint(false, func(ctx context.Context, client *clientv3.Client, endpoint string) error {
		s, err := client.Status(ctx, endpoint)
		if err != nil || moved || s.Header.GetMemberId() != s.Leader {
			return err
		}

		leader, err := c.globals.client(endpoint)
		if err != nil {
			return err
		}
		defer leader.Close()
		if _, err := leader.MoveLeader(ctx, target); err != nil {
			return err
		}
		moved = true
		printf("Leadership transferred from %x to %x\n", s.Leader, target)
		return nil
	})

	if moved {
		return nil
	}
	if err := errors.Join(err, failed); err != nil {
		return err
	}
	return badArgs("no leader endpoint given at %v", c.globals.endpoints)
}
