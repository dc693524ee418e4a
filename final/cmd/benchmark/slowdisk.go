package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"sync"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/grpc"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch08-client/v3rpc/stub"
	"insideetcd/final/localcluster"
)

// `slowdisk` runs a cluster of three in which one member has a slow disk: strace delays each
// fdatasync. Requests are sent at a constant rate, also while earlier ones wait for responses, so a
// stall delays many requests, as it would in production.

// slowPlaces are the members that can have the slow disk. strace runs in each case, because it
// costs time, too.
var slowPlaces = []struct {
	name        string
	slow, leads bool
}{
	{"nowhere", false, true},
	{"a follower", true, false},
	{"the leader", true, true},
}

const (
	slowMembers  = 3
	slowInterval = 5 * time.Millisecond // between two puts, and between two reads
	slowTimeout  = 10 * time.Second     // of a request

	clusterTimeout = 30 * time.Second // of its start
)

// slowDisk has the results of one server program, of all rounds together.
type slowDisk struct {
	place, server string
	elections     uint64
	failed        int
	puts, gets    waits
}

// waits are the latencies, by the member that received the request: the first member has the slow
// disk.
type waits [slowMembers][]time.Duration

func slowDiskCommand() *cobra.Command {
	c := runner{options: options{total: 1, watchers: 1}}
	var delay time.Duration
	cmd := &cobra.Command{
		Use:   "slowdisk",
		Short: "Start clusters of three in which one member has a slow disk, and measure latencies (Linux, with strace)",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if _, err := exec.LookPath("strace"); err != nil {
				return fmt.Errorf("slowdisk needs strace: %w", err)
			}
			c.log = cmd.ErrOrStderr()
			return c.withDir(cmd.Context(), func(dir string) error { return c.slowDisks(cmd.Context(), dir, delay, cmd.OutOrStdout()) })
		},
	}
	c.options.registerKeys(cmd.Flags())
	c.register(cmd.Flags())
	cmd.Flags().IntVar(&c.options.total, "total", 2000, "puts in a round, and the same number of linearizable reads")
	cmd.Flags().DurationVar(&delay, "delay", 300*time.Millisecond, "added to each fdatasync of the slow disk")
	return cmd
}

// slowDisks runs the rounds, each with a new cluster, and prints the table.
func (c *runner) slowDisks(ctx context.Context, dir string, delay time.Duration, out io.Writer) error {
	var table []slowDisk
	for _, place := range slowPlaces {
		for _, s := range c.servers {
			row := slowDisk{place: place.name, server: s.name}
			commands := [][]string{{s.program}, {s.program}, {s.program}}
			commands[0] = slices.Concat(traced(place.slow, delay), commands[0])
			for round := range c.rounds {
				if err := c.slowRound(ctx, dir, commands, place.leads, &row); err != nil {
					return fmt.Errorf("slow disk: %s, %s: %w", row.place, row.server, err)
				}
				fmt.Fprintf(c.log, "slow disk: %s, %s: round %d of %d\n", row.place, row.server, round+1, c.rounds)
			}
			table = append(table, row)
		}
	}
	fmt.Fprintf(out, "%s\n3 members, one with an fdatasync that takes %s longer; %d puts and as many reads, one every %s\n",
		c.conditions(), delay, c.options.total, slowInterval)
	return printSlowDisks(out, table)
}

// traced returns the strace command that runs a member.
func traced(slow bool, delay time.Duration) []string {
	command := []string{"strace", "-D", "-f", "--seccomp-bpf", "-qq", "-o", os.DevNull, "-e", "trace=fdatasync"}
	if slow {
		command = append(command, "-e", fmt.Sprintf("inject=fdatasync:delay_exit=%d", delay.Microseconds()))
	}
	return command
}

// printSlowDisks prints the table. Its last two columns have only the requests to the other
// members.
func printSlowDisks(w io.Writer, table []slowDisk) error {
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintln(t, "slow disk\tserver\telections\tfailed\tput p50 ms\tput p99 ms\tread p50 ms\tread p99 ms\tothers: put p99\tread p99\t")
	for _, row := range table {
		fmt.Fprintf(t, "%s\t%s\t%d\t%d\t%s\t%s\t%s\t%s\t%s\t%s\t\n", row.place, row.server, row.elections, row.failed,
			row.puts.quantile(0, 50), row.puts.quantile(0, 99), row.gets.quantile(0, 50), row.gets.quantile(0, 99),
			row.puts.quantile(1, 99), row.gets.quantile(1, 99))
	}
	return t.Flush()
}

// quantile returns a quantile of the latencies of all members from the given one on.
func (w waits) quantile(from, percent int) string {
	all := slices.Concat(w[from:]...)
	if len(all) == 0 {
		return notAvailable
	}
	slices.Sort(all)
	return milliseconds(quantile(all, percent))
}

// slowRound measures one cluster and adds the results to sum. If leads is true, the first member is
// the leader.
func (c *runner) slowRound(ctx context.Context, dir string, commands [][]string, leads bool, sum *slowDisk) error {
	tmp, err := os.MkdirTemp(dir, "slowdisk-")
	if err != nil {
		return fmt.Errorf("no place for data directories: %w", err)
	}
	cluster, err := localcluster.Start(localcluster.Config{Dir: tmp, Flags: benchmarkFlags, Commands: commands})
	if err != nil {
		return err
	}
	defer cluster.Close()
	started, cancel := context.WithTimeout(ctx, clusterTimeout)
	defer cancel()
	if err := cluster.Healthy(started); err != nil {
		return err
	}
	conns, closeAll, err := dial(cluster.Endpoints(), slowMembers)
	if err != nil {
		return err
	}
	defer closeAll()
	leader := cluster.Members()[0]
	if !leads {
		leader = cluster.Members()[1]
	}
	before, err := lead(started, conns, uint64(leader.ID))
	if err != nil {
		return err
	}
	c.sendSteadily(ctx, conns, sum)
	after, err := stub.NewMaintenanceClient(conns[1]).Status(ctx, &pb.StatusRequest{})
	sum.elections += after.GetRaftTerm() - before
	return err
}

// lead makes a member the leader, and returns its term.
func lead(ctx context.Context, conns []*grpc.ClientConn, id uint64) (term uint64, err error) {
	for ctx.Err() == nil {
		for _, conn := range conns {
			maintenance := stub.NewMaintenanceClient(conn)
			status, err := maintenance.Status(ctx, &pb.StatusRequest{})
			if err == nil && status.Leader == id && status.Header.MemberId == id {
				return status.RaftTerm, nil
			}
			if err == nil && status.Leader == status.Header.MemberId {
				_, _ = maintenance.MoveLeader(ctx, &pb.MoveLeaderRequest{TargetID: id}) // an error is retried
			}
		}
		time.Sleep(100 * time.Millisecond)
	}
	return 0, errors.New("the leadership was not transferred in time")
}

// sendSteadily sends puts and reads at a constant rate to all members in turn, and waits for the
// responses.
func (c *runner) sendSteadily(ctx context.Context, conns []*grpc.ClientConn, sum *slowDisk) {
	var mu sync.Mutex
	var all sync.WaitGroup
	ask := func(found *[]time.Duration, do func(context.Context) error) {
		all.Go(func() {
			ctx, cancel := context.WithTimeout(ctx, slowTimeout)
			defer cancel()
			begin := time.Now()
			err := do(ctx)
			took := time.Since(begin)
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				sum.failed++
				return
			}
			*found = append(*found, took)
		})
	}
	value := make([]byte, scenario{}.adapted(c.options).valueSize)
	next := time.NewTicker(slowInterval)
	defer next.Stop()
	for i := range c.options.total {
		kv, key := stub.NewKVClient(conns[i%slowMembers]), fmt.Appendf(nil, "key-%d", i%c.options.keySpaceSize)
		ask(&sum.puts[i%slowMembers], func(ctx context.Context) error {
			_, err := kv.Put(ctx, &pb.PutRequest{Key: key, Value: value})
			return err
		})
		ask(&sum.gets[i%slowMembers], func(ctx context.Context) error {
			_, err := kv.Range(ctx, &pb.RangeRequest{Key: key})
			return err
		})
		<-next.C
	}
	all.Wait()
}
