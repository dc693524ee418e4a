// Package simcmd implements the simulator's command line. Each chapter runs it with its own engines:
//
//	go run ./ch02-raft sim -seeds 1000 -nodes 5           # run 1000 seeds, or until one fails
//	go run ./ch02-raft sim -for 10m -first 5000           # run for ten minutes, starting at seed 5000
//	go run ./ch02-raft sim -seed 17 -replay               # print one run, after shrinking it if it fails
//	go run ./ch02-raft sim -seed 17 -replay -format json  # print the same run as a trace
//
// The exit status is 0 if all invariants held, 1 if one was violated, and 2 for any other error.
package simcmd

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"maps"
	"os"
	"os/signal"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"syscall"
	"time"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
	"insideetcd/ch01-intro/support/trace"
	"insideetcd/ch02-raft/sim"
)

// Demo returns the "sim" subcommand for a chapter's program. The folder argument is the chapter's
// folder, such as "ch02-raft".
func Demo(folder string, about lang.Text, engines map[string]sim.Engine) play.Demo {
	return play.Demo{Name: "sim", About: about, Tool: func(args []string) int {
		debug.SetGCPercent(400) // runs create a lot of short-lived garbage
		ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
		defer stop()
		c := Command{Path: "./" + folder + " sim", Engines: engines, Stdout: os.Stdout, Stderr: os.Stderr}
		return c.Main(ctx, args)
	}}
}

// A Command implements the simulator's command line.
type Command struct {
	Path    string // arguments to "go run" that start the command, for use in hints
	Engines map[string]sim.Engine
	Stdout  io.Writer
	Stderr  io.Writer
}

type settings struct {
	engine       sim.Engine
	engineName   string
	seeds, first uint64
	nodes        int
	seed         uint64
	replay       bool
	whole        bool
	format       string
	limit        time.Duration
	out          string
}

// Main runs the command and returns its exit status. If ctx is canceled, Main stops early and prints
// the results so far.
func (c *Command) Main(ctx context.Context, args []string) int {
	s, err := c.parse(args)
	if errors.Is(err, flag.ErrHelp) {
		return 0
	}

	ok := false
	if err == nil {
		if s.replay {
			ok, err = c.replay(s)
		} else {
			ok, err = c.sweep(ctx, s)
		}
	}
	switch {
	case err != nil:
		fmt.Fprintf(c.Stderr, "sim: %v\n", err)
		return 2
	case !ok:
		return 1
	}
	return 0
}

func (c *Command) parse(args []string) (*settings, error) {
	names := slices.Sorted(maps.Keys(c.Engines))
	s := &settings{}
	f := flag.NewFlagSet("sim", flag.ContinueOnError)
	f.SetOutput(c.Stderr)
	f.StringVar(&s.engineName, "engine", names[0], "engine to run: "+strings.Join(names, ", "))
	f.Uint64Var(&s.seeds, "seeds", 1000, "number of seeds to run (an upper limit if -for is given)")
	f.Uint64Var(&s.first, "first", 1, "the first seed")
	f.IntVar(&s.nodes, "nodes", 5, "number of servers in the cluster")
	f.Uint64Var(&s.seed, "seed", 0, "run only this seed")
	f.BoolVar(&s.replay, "replay", false, "print the events of -seed, after shrinking the run if it fails")
	f.BoolVar(&s.whole, "whole", false, "replay without shrinking")
	f.StringVar(&s.format, "format", "text", "format of a replay: text, table (one column per server) or json (a trace)")
	f.DurationVar(&s.limit, "for", 0, "stop after this long, for example 10m")
	f.StringVar(&s.out, "out", os.TempDir(), "directory in which to write the trace and recording of a failure")
	if err := f.Parse(args); err != nil {
		return nil, err
	}

	given := map[string]bool{}
	f.Visit(func(f *flag.Flag) { given[f.Name] = true })
	return s, c.check(s, f.NArg(), given)
}

func (c *Command) check(s *settings, extra int, given map[string]bool) error {
	s.engine = c.Engines[s.engineName]
	switch {
	case extra > 0:
		return errors.New("unexpected arguments; -help lists the flags")
	case s.engine == nil:
		names := slices.Sorted(maps.Keys(c.Engines))
		return fmt.Errorf("unknown engine %q; there are %s", s.engineName, strings.Join(names, ", "))
	case s.nodes < 1 || s.nodes > 63:
		return fmt.Errorf("-nodes %d: 1 to 63 servers can be simulated", s.nodes)
	case s.replay && !given["seed"]:
		return errors.New("-replay needs -seed N")
	case !slices.Contains(trace.Formats, s.format):
		return fmt.Errorf("-format %s: text, table or json", s.format)
	}

	if given["seed"] && !s.replay {
		s.first, s.seeds = s.seed, 1
	}
	if s.limit > 0 && !given["seeds"] {
		s.seeds = 1 << 62
	}
	return nil
}

// sweep runs the simulator with consecutive seeds. It stops when it has tried the requested number of
// seeds, when a run fails, when the time limit is reached, or when ctx is canceled.
func (c *Command) sweep(ctx context.Context, s *settings) (ok bool, err error) {
	if s.limit > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, s.limit)
		defer cancel()
	}

	t := &totals{nodes: s.nodes, first: s.first}
	began := time.Now()
	lastProgress := began
	for t.seeds < s.seeds && len(t.failures) == 0 && ctx.Err() == nil {
		if err := t.runBatch(s.engine, s.seeds-t.seeds); err != nil {
			return false, err
		}
		if time.Since(lastProgress) > 5*time.Second {
			lastProgress = time.Now()
			fmt.Fprintf(c.Stderr, "%d seeds, %.0f per second\n", t.seeds, float64(t.seeds)/time.Since(began).Seconds())
		}
	}

	if len(t.failures) > 0 {
		if err := c.report(s, t.failures[0]); err != nil {
			return false, err
		}
	}
	fmt.Fprintln(c.Stdout, t)
	return len(t.failures) == 0, nil
}

func (c *Command) fileOf(s *settings, plan sim.Case, extension string) string {
	return filepath.Join(s.out, fmt.Sprintf("sim-%s-%d-%d.%s", s.engineName, plan.Nodes, plan.Seed, extension))
}
