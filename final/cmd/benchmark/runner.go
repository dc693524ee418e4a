package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"time"

	"github.com/spf13/pflag"
)

// A runner measures several server programs in turn.
type runner struct {
	ours       string   // the path of our server
	before     string   // the path of our server from an earlier commit, if any
	references []string // the paths or names of the etcd programs to compare with
	rounds     int
	options    options
	log        io.Writer // receives progress messages

	servers []server  // all servers to measure, beginning with ours
	commit  string    // the commit that our server was built from, if the runner built it
	begun   time.Time // when the first measurement began
	done    int       // the number of measurements completed so far
}

// A server is one of the programs being compared.
type server struct {
	name, program string
	reference     bool // whether it is a release of etcd, in which case it is named after its version
}

func (c *runner) register(flags *pflag.FlagSet) {
	flags.StringVar(&c.ours, "ours", "", "path of our server (by default, final/cmd/etcd is built)")
	flags.StringSliceVar(&c.references, "reference", []string{"etcd"},
		`etcd to compare with, as a path or a name in $PATH; may be repeated, or "" for none`)
	flags.StringVar(&c.before, "before", "", "our server from an earlier commit; it does not count as a reference")
	flags.IntVar(&c.rounds, "rounds", c.rounds, "how many times each server is measured")
}

// withDir checks the options, finds or builds the server programs, and calls do with the path of a
// temporary directory. It removes the directory afterward, even if do fails or is interrupted.
func (c *runner) withDir(ctx context.Context, do func(dir string) error) (err error) {
	if c.rounds < 1 || c.options.total < 1 {
		return errors.New("--rounds and --total must be at least 1")
	}

	dir, err := os.MkdirTemp("", "benchmark-")
	if err != nil {
		return fmt.Errorf("creating a directory for the data: %w", err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()

	if c.ours == "" {
		c.ours, err = build(ctx, dir, c.log)
		if err != nil {
			return err
		}
		c.commit = firstLine(ctx, "git", "describe", "--always", "--dirty")
	}

	c.servers = []server{{name: "ours", program: c.ours}}
	if c.before != "" {
		c.servers = append(c.servers, server{name: "before", program: c.before})
	}
	for _, name := range c.references {
		program, err := exec.LookPath(name)
		if err != nil {
			return fmt.Errorf("finding the reference server: %w (name one with --reference)", err)
		}
		version := strings.Replace(firstLine(ctx, program, "--version"), " Version:", "", 1)
		c.servers = append(c.servers, server{name: cmp.Or(version, name), program: program, reference: true})
	}
	return do(dir)
}

// build compiles our server into dir and returns the path of the program.
func build(ctx context.Context, dir string, log io.Writer) (string, error) {
	program := filepath.Join(dir, "etcd")
	if runtime.GOOS == "windows" {
		program += ".exe"
	}

	fmt.Fprintln(log, "building final/cmd/etcd")
	out, err := exec.CommandContext(ctx, "go", "build", "-o", program, "insideetcd/final/cmd/etcd").CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("building final/cmd/etcd: %w (or pass a built server with --ours)\n%s", err, out)
	}
	return program, nil
}

// firstLine runs a program and returns the first line of its output, or "" if there is none.
func firstLine(ctx context.Context, program string, args ...string) string {
	out, _ := exec.CommandContext(ctx, program, args...).Output()
	first, _, _ := strings.Cut(string(out), "\n")
	return strings.TrimSpace(first)
}

// conditions returns a one-line description of the servers and the machine, to go with the results.
func (c *runner) conditions() string {
	text := "ours: " + filepath.Base(c.ours)
	if c.commit != "" {
		text = "ours: commit " + c.commit
	}
	for _, s := range c.servers {
		if s.reference {
			text += "; " + s.name
		}
	}
	return fmt.Sprintf("%s; %d rounds; %s/%s, %d CPUs, shared with the clients",
		text, c.rounds, runtime.GOOS, runtime.GOARCH, runtime.NumCPU())
}

// inTurn runs c.rounds rounds of measurements. In each round, it calls measure(i) for each server i.
// The order rotates from round to round, so that no server benefits from its position. After each call,
// inTurn logs the summary that measure returned and an estimate of the time remaining. The estimate
// assumes that rowsLeft more benchmarks will follow this one.
func (c *runner) inTurn(what string, rowsLeft int, measure func(i int) (found string, err error)) error {
	if c.begun.IsZero() {
		c.begun = time.Now()
	}

	perRow := c.rounds * len(c.servers)
	for n := range perRow {
		round := n / len(c.servers)
		i := (round + n) % len(c.servers)
		found, err := measure(i)
		if err != nil {
			return fmt.Errorf("%s, round %d, %s: %w", what, round+1, c.servers[i].name, err)
		}

		c.done++
		left := perRow*(1+rowsLeft) - n - 1
		average := time.Since(c.begun) / time.Duration(c.done)
		timeLeft := (average * time.Duration(left)).Round(time.Second)
		fmt.Fprintf(c.log, "%s, round %d of %d, %s: %s; about %s left\n",
			what, round+1, c.rounds, c.servers[i].name, found, timeLeft)
	}
	return nil
}
