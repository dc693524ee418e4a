package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch08-client/v3rpc/stub"
)

// `restart` and `join` measure starts: of a server with many keys, and of a new member that has to
// receive them. Each server is loaded with keys and stopped. Then they are measured in turn, and only
// one runs at a time. `defrag` (defrag.go) is run in the same way.

// startFlags: an entry of the load has a hundred keys, so there is a snapshot after a hundredth of
// the usual number of entries.
var startFlags = []string{"--quota-backend-bytes", "8589934592", "--snapshot-count", "1000"}

// startKind is a measurement on a loaded server: restart, join or defrag.
type startKind struct {
	name, does string
	measure    func(context.Context, *testenv.Server, *options) (startCost, error) // starts the server, and stops it
	columns    []startColumn
	valueSize  int // as in scenario
}

// startCost is the cost of a start until the server answers; 0 = unknown.
type startCost struct {
	elapsed, cpu        time.Duration
	senderCPU           time.Duration // of the member that sent the keys
	anonymous, resident int64         // bytes
	loaded              int64         // anonymous bytes when the keys had been put; measured once

	database        int64           // defrag: bytes of its file
	without, during []time.Duration // defrag: sorted waits of puts
}

// startColumn is a column of the printed table.
type startColumn struct {
	title string
	of    func(startCost) float64
}

var (
	elapsedColumn   = startColumn{"serves after s", func(c startCost) float64 { return c.elapsed.Seconds() }}
	cpuColumn       = startColumn{"CPU s", func(c startCost) float64 { return c.cpu.Seconds() }}
	senderColumn    = startColumn{"sender's CPU s", func(c startCost) float64 { return c.senderCPU.Seconds() }}
	anonymousColumn = startColumn{"anonymous MiB", func(c startCost) float64 { return float64(c.anonymous) / (1 << 20) }}
	loadedColumn    = startColumn{"anonymous MiB when loaded", func(c startCost) float64 { return float64(c.loaded) / (1 << 20) }}
	residentColumn  = startColumn{"RSS MiB", func(c startCost) float64 { return float64(c.resident) / (1 << 20) }}
)

func startCommand(kind startKind) *cobra.Command {
	c := runner{options: options{total: 1, watchers: 1}} // these two are not used, but check requires them
	cmd := &cobra.Command{
		Use:   kind.name,
		Short: "Start servers, load them with keys, and measure how " + kind.does,
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			c.log = cmd.ErrOrStderr()
			return c.withDir(cmd.Context(), func(dir string) error { return c.starts(cmd.Context(), kind, dir, cmd.OutOrStdout()) })
		},
	}
	c.options.registerKeys(cmd.Flags())
	c.register(cmd.Flags())
	if kind.name == defrag.name {
		cmd.Flags().IntVar(&c.options.total, "total", 2000, "puts without a defragmentation, in a round")
	}
	return cmd
}

// starts runs the rounds and prints the table.
func (c *runner) starts(ctx context.Context, kind startKind, dir string, out io.Writer) error {
	o := scenario{valueSize: kind.valueSize}.adapted(c.options)
	processes, loaded := make([]*testenv.Server, len(c.servers)), make([]int64, len(c.servers))
	for i, s := range c.servers {
		tmp, err := os.MkdirTemp(dir, kind.name+"-")
		if err != nil {
			return fmt.Errorf("no place for a data directory: %w", err)
		}
		if processes[i], err = testenv.New(s.program, tmp, startFlags...); err != nil {
			return err
		}
		defer processes[i].Close()
		processes[i].ReadyWithin = o.timeout
		if loaded[i], err = c.loadKeys(ctx, processes[i], o); err != nil {
			return fmt.Errorf("%s: %w", s.name, err)
		}
	}
	rounds := make([][]startCost, len(c.servers))
	if err := c.inTurn(kind.name, 0, c.servers, func(i int) (string, error) {
		cost, err := kind.measure(ctx, processes[i], o)
		cost.loaded = loaded[i]
		rounds[i] = append(rounds[i], cost)
		return fmt.Sprintf("%.2f s", cost.elapsed.Seconds()), errors.Join(err, ctx.Err())
	}); err != nil {
		return err
	}
	fmt.Fprintf(out, "%s\n%d keys, values of %d bytes\n", c.conditions(), o.keySpaceSize, o.valueSize)
	printStarts(out, kind.columns, c.servers, rounds)
	return nil
}

// loadKeys starts a server, puts the keys, and stops it. It returns its anonymous memory before the stop.
func (c *runner) loadKeys(ctx context.Context, s *testenv.Server, o *options) (anonymous int64, err error) {
	if err := s.Start(); err != nil {
		return 0, err
	}
	conns, closeAll, err := dial([]string{s.ClientAddr}, o.conns)
	if err != nil {
		return 0, err
	}
	defer closeAll()
	ctx, cancel := context.WithTimeout(ctx, o.timeout)
	defer cancel()
	l := load{options: o, conns: conns, transport: newTransport(), progress: func(what string, done int) {
		fmt.Fprintf(c.log, "%s: %s: %d done\n", s.Binary, what, done)
	}}
	if err := l.fill(ctx, o.keySpaceSize); err != nil {
		return 0, err
	}
	anonymous, _, err = memory(s.PID())
	_, stopped := s.Stop()
	return anonymous, errors.Join(err, stopped)
}

// printStarts prints the medians of each server's rounds, and then those of the rounds' ratios.
func printStarts(w io.Writer, columns []startColumn, servers []server, rounds [][]startCost) {
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', tabwriter.AlignRight)
	line := func(name string, cell func(startColumn) string) {
		fmt.Fprint(t, name, "\t")
		for _, column := range columns {
			fmt.Fprint(t, cell(column), "\t")
		}
		fmt.Fprintln(t)
	}
	line("server", func(column startColumn) string { return column.title })
	for i, s := range servers {
		line(s.name, func(column startColumn) string { return hundredths(medianOf(rounds[i], column.of)) })
	}
	for i := 1; i < len(servers); i++ {
		line("ours / "+servers[i].name, func(column startColumn) string {
			var ratios []float64
			for round, ours := range rounds[0] {
				ratios = append(ratios, column.of(ours)/column.of(rounds[i][round]))
			}
			return hundredths(median(ratios))
		})
	}
	t.Flush()
}

func hundredths(x float64) string {
	if x == 0 || math.IsNaN(x) || math.IsInf(x, 0) {
		return notAvailable
	}
	return fmt.Sprintf("%.2f", x)
}

// restart measures the time from the start of the process to its first linearizable read.
var restart = startKind{
	name: "restart", does: "they start again", measure: startAgain,
	columns: []startColumn{loadedColumn, elapsedColumn, cpuColumn, anonymousColumn, residentColumn},
}

func startAgain(_ context.Context, s *testenv.Server, _ *options) (startCost, error) {
	begin := time.Now()
	if err := s.Start(); err != nil {
		return startCost{}, err
	}
	cost, err := costSince(begin, s)
	_, stopped := s.Stop()
	return cost, errors.Join(err, stopped)
}

// costSince returns the cost of a process since its start at begin.
func costSince(begin time.Time, s *testenv.Server) (cost startCost, err error) {
	cost.elapsed = time.Since(begin)
	var err1, err2 error
	cost.cpu, err1 = cpuTime([]int{s.PID()})
	cost.anonymous, cost.resident, err2 = memory(s.PID())
	return cost, errors.Join(err1, err2)
}

// join measures the time from the start of a new member's process until it answers a read at the
// revision that the cluster had when it was added. The new member is a learner, so that the member
// with the keys can still commit alone; it is removed afterwards.
var join = startKind{
	name: "join", does: "a new member catches up", measure: catchUp,
	columns: []startColumn{elapsedColumn, cpuColumn, senderColumn, anonymousColumn, residentColumn},
}

// catchUp starts the server, measures a new member, and stops both.
func catchUp(ctx context.Context, s *testenv.Server, _ *options) (cost startCost, err error) {
	if err := s.Start(); err != nil {
		return cost, err
	}
	defer func() {
		_, stopped := s.Stop()
		err = errors.Join(err, stopped)
	}()
	dir, err := os.MkdirTemp(filepath.Dir(s.Dir), "new-")
	if err != nil {
		return cost, fmt.Errorf("no place for a data directory: %w", err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	newMember, err := testenv.New(s.Binary, dir, startFlags...)
	if err != nil {
		return cost, err
	}
	defer newMember.Close()
	newMember.ReadyWithin = s.ReadyWithin

	ctx, cancel := context.WithTimeout(ctx, s.ReadyWithin)
	defer cancel()
	conns, closeAll, err := dial([]string{s.ClientAddr}, 1)
	if err != nil {
		return cost, err
	}
	defer closeAll()
	members := stub.NewClusterClient(conns[0])
	added, err := members.MemberAdd(ctx, &pb.MemberAddRequest{PeerURLs: []string{"http://" + newMember.PeerAddr}, IsLearner: true})
	if err != nil {
		return cost, fmt.Errorf("add a learner: %w", err)
	}
	cost, err = fetch(ctx, newMember, s, stub.NewKVClient(conns[0]))
	newMember.Kill()
	_, removed := members.MemberRemove(ctx, &pb.MemberRemoveRequest{ID: added.Member.ID})
	return cost, errors.Join(err, removed)
}

// fetch starts a member that was added, and waits until it has all keys of the sender.
func fetch(ctx context.Context, newMember, sender *testenv.Server, kv stub.KVClient) (cost startCost, err error) {
	newest, err := readFrom(ctx, sender, &pb.RangeRequest{Key: key(0)})
	if err != nil {
		return cost, err
	}
	newMember.Args = append(newMember.Args, "--name", "new", "--initial-cluster-state", "existing",
		"--initial-cluster", fmt.Sprintf("default=http://%s,new=http://%s", sender.PeerAddr, newMember.PeerAddr))
	before, err := cpuTime([]int{sender.PID()})
	if err != nil {
		return cost, err
	}
	begin := time.Now()
	if err := newMember.Launch(); err != nil {
		return cost, err
	}
	if err := newMember.Await(func(ctx context.Context) error {
		// After a snapshot, etcd 3.7.5 may not become ready until it has applied one more entry.
		if _, err := kv.DeleteRange(ctx, &pb.DeleteRangeRequest{Key: []byte("no such key")}); err != nil {
			return err
		}
		_, err := readFrom(ctx, newMember, &pb.RangeRequest{Key: key(0), Revision: newest.Header.Revision, Serializable: true})
		return err
	}); err != nil {
		return cost, err
	}
	cost, err = costSince(begin, newMember)
	after, err2 := cpuTime([]int{sender.PID()})
	cost.senderCPU = after - before
	return cost, errors.Join(err, err2)
}

// readFrom reads over a new connection. An older one that has failed would wait for gRPC's backoff
// before it connects again, and that time would be measured.
func readFrom(ctx context.Context, s *testenv.Server, r *pb.RangeRequest) (*pb.RangeResponse, error) {
	conns, closeAll, err := dial([]string{s.ClientAddr}, 1)
	if err != nil {
		return nil, err
	}
	defer closeAll()
	return stub.NewKVClient(conns[0]).Range(ctx, r)
}
