package simcmd

import (
	"fmt"
	"io"
	"os"
	"runtime"
	"strings"
	"sync"
	"time"

	"insideetcd/ch01-intro/support/trace"
	"insideetcd/ch02-raft/sim"
	"insideetcd/ch02-raft/sim/record"
)

// shrinkRuns is the maximum number of runs to spend on reducing a failing case to a smaller one.
const shrinkRuns = 500

// The totals type accumulates the results of running the simulator with consecutive seeds.
type totals struct {
	nodes    int
	first    uint64 // the first seed
	seeds    uint64 // number of consecutive seeds that have been run
	stats    sim.Stats
	hash     uint64 // combines the trace hashes of all runs
	failures []sim.Result
}

// runBatch runs the simulator in parallel on the next batch of at most limit seeds. It adds the results
// to t in seed order, so the totals do not depend on how the runs were scheduled.
func (t *totals) runBatch(engine sim.Engine, limit uint64) error {
	workers := runtime.GOMAXPROCS(0)
	results := make([]sim.Result, min(uint64(32*workers), limit))
	errs := make([]error, len(results))
	var wg sync.WaitGroup
	for worker := range workers {
		wg.Go(func() {
			for i := worker; i < len(results); i += workers {
				c := sim.DrawFor(engine, t.nodes, t.first+t.seeds+uint64(i))
				results[i], errs[i] = sim.Run(engine, c)
			}
		})
	}
	wg.Wait()

	for i, r := range results {
		if errs[i] != nil {
			return errs[i]
		}
		t.seeds++
		t.stats.Add(r.Stats)
		t.hash += trace.Mix(r.Case.Seed, uint64(r.Hash))
		if r.Failure != nil {
			t.failures = append(t.failures, r)
		}
	}
	return nil
}

// String returns the summary that is printed after all the seeds have been run.
func (t *totals) String() string {
	simulated := (time.Duration(t.stats.Micros) * time.Microsecond).Round(time.Second)
	return fmt.Sprintf("%d seeds × %d servers, %v simulated, %d messages, %d crashes, %d partitions, %d elections, %d requests answered, trace hash %016x, %d violations",
		t.seeds, t.nodes, simulated, t.stats.Messages, t.stats.Crashes, t.stats.Partitions, t.stats.Elections,
		t.stats.Answered, t.hash, len(t.failures))
}

// report reduces a failing run to a smaller case, and writes that case's trace and recording to files.
// It prints the violated invariant, the actions that remain in the smaller case, and the commands that
// reproduce the run and show it as an animation.
func (c *Command) report(s *settings, r sim.Result) error {
	small := sim.Shrink(s.engine, r.Case, r.Failure, shrinkRuns)
	fmt.Fprintf(c.Stdout, "seed %d: %v\n", r.Case.Seed, r.Failure)
	printShrunk(c.Stdout, r.Case, small)

	var events trace.Log
	if _, err := sim.Run(s.engine, small.Case, sim.Explain, sim.To(&events)); err != nil {
		return err
	}
	traceFile := c.fileOf(s, r.Case, "trace.jsonl")
	if err := writeTrace(traceFile, events); err != nil {
		return err
	}
	watch, err := record.WriteCase(c.fileOf(s, r.Case, "steps.json"), s.engine, small.Case)
	if err != nil {
		return err
	}

	fmt.Fprintf(c.Stdout, "trace:  %s\nreplay: go run %s -engine %s -nodes %d -seed %d -replay\nwatch:  %s\n",
		traceFile, c.Path, s.engineName, s.nodes, r.Case.Seed, watch)
	return nil
}

func printShrunk(w io.Writer, whole sim.Case, small sim.Shrunk) {
	fmt.Fprintf(w, "shrunk in %d runs from %d actions on %d servers to %d on %d (seed %d): %v\n", small.Runs,
		len(whole.Actions), whole.Nodes, len(small.Case.Actions), small.Case.Nodes, small.Case.Seed, small.Failure)
	fmt.Fprintf(w, "  %s\n", strings.ReplaceAll(small.Case.Rates.String(), "\n", "\n  "))
	for _, a := range small.Case.Actions {
		fmt.Fprintf(w, "  %v\n", a)
	}
}

func writeTrace(file string, events []trace.Event) error {
	f, err := os.Create(file)
	if err != nil {
		return err
	}
	w := trace.NewWriter(f)
	for _, e := range events {
		w.Event(e)
	}
	if err := w.Flush(); err != nil {
		f.Close()
		return err
	}
	return f.Close()
}

// replay prints one run, event by event.
func (c *Command) replay(s *settings) (ok bool, err error) {
	plan := sim.DrawFor(s.engine, s.nodes, s.seed)
	var events trace.Log
	r, err := sim.Run(s.engine, plan, sim.Explain, sim.To(&events))
	if err != nil {
		return false, err
	}

	var small sim.Shrunk
	if r.Failure != nil && !s.whole {
		small = sim.Shrink(s.engine, plan, r.Failure, shrinkRuns)
		events = nil
		if _, err := sim.Run(s.engine, small.Case, sim.Explain, sim.To(&events)); err != nil {
			return false, err
		}
	}

	if err := trace.Show(c.Stdout, s.format, events); err != nil || s.format == "json" {
		return r.Failure == nil, err
	}
	if r.Failure != nil {
		fmt.Fprintf(c.Stdout, "\nseed %d: %v\n", plan.Seed, r.Failure)
		if small.Failure != nil {
			printShrunk(c.Stdout, plan, small)
		}
		return false, nil
	}
	fmt.Fprintf(c.Stdout, "\nseed %d on %d servers: every invariant held; %d ticks, %d messages, %d crashes, %d partitions, trace hash %016x\n  %s\n",
		plan.Seed, plan.Nodes, r.Stats.Ticks, r.Stats.Messages, r.Stats.Crashes, r.Stats.Partitions, uint64(r.Hash),
		strings.ReplaceAll(plan.Rates.String(), "\n", "\n  "))
	return true, nil
}
