package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch01-intro/support/testenv/loopback"
)

// wholeTable names the benchmarks that "benchmark compare" runs by default, each of which becomes one
// [row] of the results.
var wholeTable = []string{
	"put-1", "put", "put-16k", "get", "list", "list-keys", "txn-cas", "mixed",
	"watch", "watch-own", "lease-grant", "keep-alive",
	"put-1-3m", "put-3m", "get-3m", "watch-3m",
	"put-tls", "get-tls", "watch-tls",
}

// A row is one line of the results table. It combines a scenario, such as "put", with a cluster setup,
// such as three members. Its name is the scenario's name plus the setup's suffix, as in "put-3m".
type row struct {
	scenario scenario
	shape    shape
}

// A shape describes the setup of a cluster under test: how many members it has, and whether its clients
// use TLS.
type shape struct {
	suffix  string
	title   string // the heading for this setup in the SVG chart
	members int    // requests go to all members, and their CPU times are added up
	tls     bool
}

var (
	oneMember = shape{title: "one member", members: 1}
	shapes    = []shape{
		oneMember,
		{suffix: "-3m", title: "three members", members: 3},
		{suffix: "-tls", title: "one member, TLS", members: 1, tls: true},
	}
)

func (r row) name() string { return r.scenario.name + r.shape.suffix }

func rowNamed(name string) (row, error) {
	for _, s := range scenarios {
		for _, sh := range shapes {
			r := row{scenario: s, shape: sh}
			if r.name() == name {
				return r, nil
			}
		}
	}
	return row{}, fmt.Errorf("unknown row %q; run `benchmark compare --help` for a list", name)
}

func compareCommand() *cobra.Command {
	c := runner{rounds: 5, options: defaultOptions}
	var pictureFile string
	cmd := &cobra.Command{
		Use:   "compare [ROW…]",
		Short: "Start our server and the reference servers, and measure them in turn",
		Long: "Start our server and the reference servers, and measure them in turn. A row is the name of a scenario,\n" +
			"optionally followed by -3m (three members) or -tls. The default rows are:\n\n" +
			strings.Join(wholeTable, " "),
		RunE: func(cmd *cobra.Command, names []string) (err error) {
			if len(names) == 0 {
				names = wholeTable
			}
			rows := make([]row, len(names))
			for i, name := range names {
				rows[i], err = rowNamed(name)
				if err != nil {
					return err
				}
			}

			c.log = cmd.ErrOrStderr()
			return c.withDir(cmd.Context(), func(dir string) error {
				table, err := c.run(cmd.Context(), rows, dir, cmd.OutOrStdout())
				if err != nil || pictureFile == "" {
					return err
				}
				svg := picture(table, c.conditions(), commandLine(os.Args[1:]))
				return os.WriteFile(pictureFile, []byte(svg), 0o644)
			})
		},
	}
	c.register(cmd.Flags())
	cmd.Flags().IntVar(&c.options.total, "total", c.options.total,
		"operations per round; scenarios with expensive operations run fewer")
	cmd.Flags().StringVar(&pictureFile, "picture", "", "draw the ratios to the best reference into this SVG file")
	return cmd
}

// run measures each of the given rows and prints the table of results. If a measurement fails, run
// stops, prints the rows that are complete, and returns the error.
func (c *runner) run(ctx context.Context, rows []row, dir string, out io.Writer) (table []comparison, err error) {
	for i, r := range rows {
		var found comparison
		found, err = c.compare(ctx, r, dir, i+1, len(rows))
		if err != nil {
			break
		}
		table = append(table, found)
	}

	fmt.Fprintln(out, c.conditions())
	printTable(out, table)
	printRatios(out, table)
	return table, err
}

// size returns the options for a single measurement of row r. It halves the number of operations for
// a cluster with several members, so that the measurement takes about as long as with one member.
func (c *runner) size(r row) *options {
	o := r.scenario.adapted(c.options)
	if r.shape.members > 1 {
		o.total = (o.total + 1) / 2
		o.warmup = (o.warmup + 1) / 2
	}
	return o
}

// compare starts a fresh cluster for each server program, and runs the benchmark r against each cluster
// c.rounds times. All clusters keep running throughout, but only one is under load at a time. The
// number and rows parameters are used only in progress messages, as in "row 2 of 5".
func (c *runner) compare(ctx context.Context, r row, dir string, number, rows int) (found comparison, err error) {
	dir, err = os.MkdirTemp(dir, r.name()+"-")
	if err != nil {
		return found, fmt.Errorf("creating a data directory: %w", err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()

	found.row = r
	loads := make([]*load, len(c.servers))
	for i, s := range c.servers {
		found.sides = append(found.sides, side{server: s})
		members, endpoints, err := prepareMembers(s, r, filepath.Join(dir, fmt.Sprint(i)))
		for _, m := range members {
			defer m.Close()
		}
		if err != nil {
			return found, err
		}
		pids, err := startMembers(members)
		if err != nil {
			return found, fmt.Errorf("%s, %s: %w", r.name(), s.name, err)
		}

		conns, closeAll, err := dial(endpoints, c.options.conns)
		if err != nil {
			return found, err
		}
		defer closeAll()
		loads[i] = &load{scenario: r.scenario, options: c.size(r), conns: conns, members: len(members), servers: pids}
	}

	what := fmt.Sprintf("row %d of %d, %s", number, rows, r.name())
	err = c.inTurn(what, rows-number, func(i int) (string, error) {
		got, err := loads[i].run(ctx)
		found.sides[i].rounds = append(found.sides[i].rounds, got)
		return fmt.Sprintf("%.2f s", got.elapsed.Seconds()), err
	})
	return found, err
}

// benchmarkFlags restore etcd's default timing, which package testenv shortens for tests, and raise
// the storage quota to 8 GiB.
var benchmarkFlags = []string{
	"--heartbeat-interval", "100", "--election-timeout", "1000", "--quota-backend-bytes", "8589934592",
}

// httpURLsFlag is the server flag that moves non-gRPC HTTP requests to a separate port. etcd has had
// this flag since version 3.4.25.
const httpURLsFlag = "--listen-client-http-urls"

// prepareMembers configures the members of a new cluster without starting them. The caller must close
// the returned members, even if the error is not nil.
//
// The members talk to each other directly. Package localcluster is not used, because it puts proxies
// between the members, and those proxies would compete with the members for CPU time and
// change how messages are batched.
func prepareMembers(s server, r row, dir string) (members []*testenv.Server, endpoints []string, err error) {
	var peers []string
	for i := range r.shape.members {
		name := fmt.Sprintf("m%d", i+1)
		m, err := testenv.New(s.program, dir+name, slices.Concat(benchmarkFlags, []string{"--name", name})...)
		if err != nil {
			return members, nil, err
		}
		members = append(members, m)
		peers = append(peers, name+"=http://"+m.PeerAddr)

		endpoint := "http://" + m.ClientAddr
		if r.shape.tls {
			endpoint, err = addTLSPort(s, m)
			if err != nil {
				return members, nil, err
			}
		}
		endpoints = append(endpoints, endpoint)
	}

	for _, m := range members {
		m.Args = append(m.Args, "--initial-cluster", strings.Join(peers, ","))
	}
	return members, endpoints, nil
}

// addTLSPort makes a member serve clients over TLS on a new port, and returns that port's URL. The
// plain port stays open, because startMembers uses it to check whether the member is ready.
func addTLSPort(s server, m *testenv.Server) (string, error) {
	addr, err := loopback.FreeAddr()
	if err != nil {
		return "", err
	}
	secure := "https://" + addr
	plain := "http://" + m.ClientAddr

	listen := slices.Index(m.Args, "--listen-client-urls") + 1
	m.Args[listen] = secure
	m.Args = append(m.Args, "--auto-tls")

	// If gRPC shares a TLS port with HTTP, etcd serves it through net/http, which is much slower. To
	// keep the comparison fair, move HTTP to the plain port if this version allows it.
	help, _ := exec.Command(s.program, "--help").CombinedOutput()
	if strings.Contains(string(help), httpURLsFlag) {
		m.Args = append(m.Args, httpURLsFlag, plain)
	} else {
		m.Args[listen] += "," + plain
	}
	return secure, nil
}

// startMembers starts the members, waits until all of them are healthy, and returns their process IDs.
func startMembers(members []*testenv.Server) (pids []int, err error) {
	for _, m := range members {
		if err := m.Launch(); err != nil {
			return nil, err
		}
		pids = append(pids, m.PID())
	}

	for _, m := range members {
		if err := m.Await(m.CheckHealth); err != nil {
			return nil, err
		}
	}
	return pids, nil
}
