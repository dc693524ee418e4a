package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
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
	name     string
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

var shapes = []shape{
	{title: "one member", members: 1},
	{suffix: "-3m", title: "three members", members: 3},
	{suffix: "-tls", title: "one member, TLS", members: 1, tls: true},
}

func compareCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "compare [SCENARIO[-3m|-tls]…]",
		Short: "Measure the CPU time per request on one member, on three members (-3m), or over TLS (-tls)",
	}
	rows := map[string]row{}
	for _, s := range scenarios {
		for _, sh := range shapes {
			name := s.name + sh.suffix
			rows[name] = row{name, s, sh}
			cmd.ValidArgs = append(cmd.ValidArgs, name)
		}
	}

	o := defaultOptions
	cmd.Flags().IntVar(&o.total, "total", o.total, "operations per round; scenarios with expensive operations run fewer")
	pictureFile := cmd.Flags().String("picture", "", "draw the ratios to the best reference into this SVG file")

	c := runner{rounds: 5}
	return c.command(cmd, wholeTable, func(ctx context.Context, names []string) error {
		if o.total < 1 {
			return errors.New("--total must be at least 1")
		}

		var table []comparison
		defer func() { printTable(c.out, table) }() // even after a failure, the earlier rows are useful
		for _, name := range names {
			found, err := c.compare(ctx, rows[name], o)
			if err != nil {
				return err
			}
			table = append(table, found)
		}

		if *pictureFile == "" {
			return nil
		}
		commandLine := "go run ./final/cmd/benchmark " + strings.Join(os.Args[1:], " ")
		svg := picture(table, c.conditions()+"\n"+commandLine)
		return os.WriteFile(*pictureFile, []byte(svg), 0o644)
	})
}

// compare starts a fresh cluster for each server program, and runs the benchmark r against each cluster
// c.rounds times. All clusters keep running throughout, but only one is under load at a time.
func (c *runner) compare(ctx context.Context, r row, o options) (found comparison, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	dir := filepath.Join(c.dir, r.name)
	defer os.RemoveAll(dir)

	o = r.scenario.adapted(o, r.shape.members)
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
			return found, fmt.Errorf("%s, %s: %w", r.name, s.name, err)
		}

		conns, err := dial(ctx, endpoints, o.conns)
		if err != nil {
			return found, err
		}
		loads[i] = &load{scenario: r.scenario, options: &o, conns: conns, members: len(members), servers: pids}
	}

	err = c.inTurn(r.name, func(i int) error {
		return loads[i].run(ctx, &found.sides[i])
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
		m, err := testenv.New(s.program, dir+name, benchmarkFlags...)
		if err != nil {
			return members, nil, err
		}
		m.Args = append(m.Args, "--name", name)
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

	listen := secure

	// If gRPC shares a TLS port with HTTP, etcd serves it through net/http, which is much slower. To
	// keep the comparison fair, move HTTP to the plain port if this version allows it.
	help, _ := exec.Command(s.program, "--help").CombinedOutput()
	if strings.Contains(string(help), httpURLsFlag) {
		m.Args = append(m.Args, httpURLsFlag, plain)
	} else {
		listen += "," + plain
	}
	m.Args = append(m.Args, "--auto-tls", "--listen-client-urls", listen) // the last value of a flag wins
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
