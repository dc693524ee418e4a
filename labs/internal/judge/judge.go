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
func (Judge) Try(ctx context.Context, t track.Trial) (track.Verdict, error) {
	at := slices.IndexFunc(checks[t.Stage], func(c check) bool { return c.Name == t.Check })
	if at < 0 {
		return track.Verdict{}, fmt.Errorf("judge: stage %d has no check %q", t.Stage, t.Check)
	}
	j := trial{t, checks[t.Stage][at], ctx}
	first, failed := j.sweep()
	if failed != nil {
		first = failed
	}
	if first.err != nil {
		return track.Verdict{}, first.err
	}
	var v track.Verdict
	if !first.tooSlow() {
		again := j.play(first.plan, 0)
		if v.Differs = difference(first, again); again.err != nil {
			return v, again.err
		}
	}
	if failed != nil {
		if t.Shrink && v.Differs == "" && !failed.tooSlow() {
			failed = j.shrink(failed)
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
func (t trial) sweep() (first, failed *run) {
	var next atomic.Int64
	var mu sync.Mutex
	var workers sync.WaitGroup
	for range max(1, t.Workers) {
		workers.Go(func() {
			for i := next.Add(1) - 1; i < int64(max(1, t.Runs)); i = next.Add(1) - 1 {
				r := t.play(t.plan(t.Seed+uint64(i)), 0)
				mu.Lock()
				if i == 0 {
					first = r
				}
				if r.isOver() && (failed == nil || r.plan.Seed < failed.plan.Seed) {
					failed = r
					next.Store(int64(t.Runs) + 1)
				}
				mu.Unlock()
			}
		})
	}
	workers.Wait()
	return first, failed
}

// shrinkEvents bounds the search for a smaller case. Time would make its result depend on the machine.
const shrinkEvents = 80_000

// shrink returns a run that breaks the same rule with fewer faults and requests, and has a recording.
func (t trial) shrink(failed *run) *run {
	if t.check.schedule == nil {
		budget := shrinkEvents
		sim.ShrinkWith(func(c sim.Case) *sim.Violation {
			if budget <= 0 || c.Nodes < slices.Min(t.check.nodes) {
				return nil
			}
			r := t.play(c, 0)
			if budget -= r.cost; r.failure == nil || r.failure.rule != failed.failure.rule {
				return nil
			}
			r.seed, failed = failed.seed, r
			return &sim.Violation{At: r.failure.at}
		}, failed.plan, &sim.Violation{At: failed.failure.at}, 1000)
	}
	failed.recording = t.play(failed.plan, failed.moves).recorded()
	return failed
}

// recorded returns the recording, which ends with the failure.
func (r *run) recorded() json.RawMessage {
	if r.failure == nil || r.recorder == nil || r.frame == nil {
		return nil
	}
	rec, f := r.recorder, r.failure
	rec.Moved("check", r.picture())
	rec.Start = len(rec.Steps) - 1
	last := &rec.Steps[rec.Start]
	last.Broken, last.Sentence, last.Subject, last.Routine = rec.Add(f.rule.name), rec.Add(f.rule.meaning), uint64(f.node), false
	last.Story = rec.Add(lang.Text{EN: f.detail.in(lang.English), ZH: f.detail.in(lang.Traditional)})
	text, _ := json.Marshal(r.recorder.Recording) // it has only plain values
	return text
}
