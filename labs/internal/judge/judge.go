// Package judge checks a student's own etcd: a program that speaks the protocol of final/node.
//
// It is chapter 2's simulator with a process for each node. The judge knows nothing of a node's messages and files.
// It sees the node's status, with which the simulator checks Raft's invariants, and the responses, which must be those of
// chapter 1's model. A node that lies in the first is still judged by the second.
//
//	a check    is one kind of run, for some seeds                                          checks.go
//	a run      has faults that a seed draws (sim.Sim), or that a schedule aims (sim.Bench)  run.go; director.go, schedules.go
//	           then all faults end, and the cluster must recover                           run.go
//	a member   turns the simulator's calls into events, and effects into a sim.Ready       member.go
//	clients    send requests until they are answered                                       clients.go, draw.go
//	a history  passes the responses to final/consistency, which checks them                history.go, leases.go
//	a failure  names a rule, is shrunk, and is told                                        rules.go, judge.go, story.go
package judge

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch02-raft/sim"
	"insideetcd/labs/internal/track"
)

// Judge implements track.Judge.
type Judge struct{}

// Checks returns those of a stage, in the order in which a student should pass them.
func (Judge) Checks(stage int) (all []track.Check) {
	for _, c := range checks[stage] {
		all = append(all, c.Check)
	}
	return all
}

// Try runs a check. The first seed runs twice, to see whether the node is deterministic.
func (Judge) Try(ctx context.Context, request track.Trial) (track.Verdict, error) {
	stage := checks[request.Stage]
	i := slices.IndexFunc(stage, func(c check) bool { return c.Name == request.Check })
	if i < 0 {
		return track.Verdict{}, fmt.Errorf("judge: stage %d has no check %q", request.Stage, request.Check)
	}
	t := trial{Trial: request, check: stage[i], ctx: ctx}

	// The run to repeat is the one that failed or, if all passed, the first.
	sample, failed := t.runSeeds()
	if failed != nil {
		sample = failed
	}
	if sample.err != nil {
		return track.Verdict{}, sample.err
	}
	var v track.Verdict
	if !sample.tooSlowToRepeat() {
		again := t.play(sample.plan, 0)
		v.Differs = difference(sample, again)
		if again.err != nil {
			return v, again.err
		}
	}
	if failed != nil {
		if t.Shrink && v.Differs == "" && !failed.tooSlowToRepeat() {
			failed = t.shrink(failed)
		}
		v.Failure = failed.report()
	}
	return v, ctx.Err()
}

type trial struct {
	track.Trial
	check check
	ctx   context.Context
}

// sweep returns the run of the first seed, and that of the lowest seed that fails.
func (t trial) runSeeds() (first, failed *run) {
	var (
		runs    = int64(max(1, t.Runs))
		started atomic.Int64
		mu      sync.Mutex // guards first and failed
		workers sync.WaitGroup
	)
	for range max(1, t.Workers) {
		workers.Go(func() {
			for {
				i := started.Add(1) - 1
				if i >= runs {
					return
				}
				r := t.play(t.drawPlan(t.Seed+uint64(i)), 0)

				mu.Lock()
				if i == 0 {
					first = r
				}
				if r.hasFailed() && (failed == nil || r.seed < failed.seed) {
					failed = r
					started.Store(runs) // start no more runs
				}
				mu.Unlock()
			}
		})
	}
	workers.Wait()
	return first, failed
}

// shrinkEvents bounds the search for a smaller case. Time would make its result depend on the machine.
const (
	maxShrinkEvents = 80_000
	maxShrinkRuns   = 1000
)

// shrink returns a run that breaks the same rule with fewer faults and requests, and has a recording.
func (t trial) shrink(failed *run) *run {
	budget := maxShrinkEvents
	try := func(candidate sim.Case) *sim.Violation {
		if budget <= 0 || candidate.Nodes < slices.Min(t.check.nodes) {
			return nil
		}

		r := t.play(candidate, 0)
		budget -= r.cost
		if r.failure == nil || r.failure.rule != failed.failure.rule {
			return nil
		}

		r.seed = failed.seed
		failed = r
		return &sim.Violation{At: r.failure.at}
	}
	if t.check.schedule == nil {
		sim.ShrinkWith(try, failed.plan, &sim.Violation{At: failed.failure.at}, maxShrinkRuns)
	}
	failed.recording = t.play(failed.plan, failed.moves).finishRecording()
	return failed
}

// recorded returns the recording, which ends with the failure.
func (r *run) finishRecording() json.RawMessage {
	if r.failure == nil || r.recorder == nil || r.frame == nil {
		return nil
	}
	rec, f := r.recorder, r.failure
	rec.Moved("check", r.picture())
	rec.Start = len(rec.Steps) - 1
	last := &rec.Steps[rec.Start]
	last.Broken = rec.Add(f.rule.name)
	last.Sentence = rec.Add(f.rule.meaning)
	last.Story = rec.Add(lang.Text{EN: f.detail.in(lang.English), ZH: f.detail.in(lang.Traditional)})
	last.Subject = uint64(f.node)
	last.Routine = false

	text, _ := json.Marshal(rec.Recording) // cannot fail, because a recording holds only plain values
	return text
}
