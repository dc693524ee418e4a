// Package judge tests a student's own etcd, which is any program that speaks the protocol of package
// labs/own/node. One process of that program is called a node.
//
// The judge runs a cluster of nodes in chapter 2's simulator, which provides their clocks, network
// and disks. The judge understands neither the nodes' messages nor their files. Instead it relies on two things
// that every node must report: its Raft status and its responses to clients. The simulator checks each status
// against Raft's invariants, and package final/test/consistency checks each response against chapter 1's model. A
// node that lies about its status is therefore still caught if it gives a wrong response.
//
// Each stage of the course has a few checks (checks.go), and a check is repeated with several seeds.
// One repetition is called a run (run.go), and has two phases. In the first, a director (director.go)
// injects faults. It either searches for bugs at random (search.go), or follows a short script
// (schedules.go). In the second, all faults end and the cluster has to recover (recovery.go). Both phases
// are driven by the loop in run.until, which is the best place to start reading.
//
// Within a run, a member connects one node to the simulator (member.go, process.go), and checks each
// status that the node reports (status.go). Clients make up requests (draw.go) and retry them until they are
// answered (clients.go), and the history checks the responses (history.go, leases.go). The run stops as soon
// as a rule is broken (rules.go). The judge then looks for a smaller run that breaks the same rule (judge.go),
// and reports that run's events (story.go) together with hints (hints.go).
package judge

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch02-raft/sim"
	"insideetcd/labs/internal/track"
)

// Judge implements [track.Judge].
type Judge struct{}

// Checks returns the checks of a stage, in the order in which a student should pass them. It returns
// nil if there is no such stage.
func (Judge) Checks(stage int) (all []track.Check) {
	for _, c := range checks[stage] {
		all = append(all, c.Check)
	}
	return all
}

// Try runs a check with each of the requested seeds. If any runs fail, the verdict describes the one with
// the lowest seed. Try also repeats one run, to find out whether the student's program is deterministic.
func (Judge) Try(ctx context.Context, request track.Trial) (track.Verdict, error) {
	stage := checks[request.Stage]
	i := slices.IndexFunc(stage, func(c check) bool { return c.Name == request.Check })
	if i < 0 {
		return track.Verdict{}, fmt.Errorf("judge: stage %d has no check %q", request.Stage, request.Check)
	}
	t := trial{Trial: request, check: stage[i], ctx: ctx}
	stop := t.startSpares()
	defer stop()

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
		again := t.play(sample.plan, nil)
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

// A trial holds the settings that all runs in one call to [Judge.Try] have in common.
type trial struct {
	track.Trial
	check  check
	ctx    context.Context
	spares <-chan *process // see [trial.startSpares]

	// skipRecovery saves time while a failure that occurred in the first phase is being minimized.
	skipRecovery bool
}

// runSeeds runs the trial's seeds in parallel, and stops early if one of them fails. It returns the run
// with the first seed, and the failed run with the lowest seed, which is nil if all runs passed. Workers
// take the seeds in ascending order, so the result does not depend on the number of workers.
func (t trial) runSeeds() (first, failed *run) {
	var (
		runs    = int64(max(1, t.Runs))
		started atomic.Int64
		passed  int
		mu      sync.Mutex // guards first, failed and passed
		workers sync.WaitGroup
	)
	for range max(1, t.Workers) {
		workers.Go(func() {
			for {
				i := started.Add(1) - 1
				if i >= runs {
					return
				}
				r := t.play(t.drawPlan(t.Seed+uint64(i)), nil)

				mu.Lock()
				if i == 0 {
					first = r
				}
				if r.hasFailed() && (failed == nil || r.seed < failed.seed) {
					failed = r
					started.Store(runs) // start no more runs
				}
				if !r.hasFailed() && t.Progress != nil {
					passed++
					if !t.Progress(passed) {
						started.Store(runs)
					}
				}
				mu.Unlock()
			}
		})
	}
	workers.Wait()
	return first, failed
}

// These constants limit the search for a smaller failure. They count work rather than time, so that
// the result is the same on every machine.
const (
	maxShrinkEvents = 150_000
	maxShrinkRuns   = 1000
)

// shrink looks for a run that breaks the same rule with fewer faults and requests. It returns the
// smallest such run that it finds, together with a recording that can be replayed in a browser. A run
// that follows a script (see [director]) cannot be shrunk, so it is only recorded.
func (t trial) shrink(failed *run) *run {
	t.skipRecovery = !failed.recovering
	budget := maxShrinkEvents
	try := func(candidate sim.Case) *sim.Violation {
		if budget <= 0 || candidate.Nodes < slices.Min(t.check.nodes) {
			return nil
		}

		r := t.play(candidate, nil)
		budget -= r.cost
		if r.failure == nil || r.failure.rule != failed.failure.rule {
			return nil
		}

		r.seed = failed.seed
		failed = r
		return &sim.Violation{At: r.action}
	}
	if t.check.schedule == nil {
		sim.ShrinkWith(try, failed.plan, &sim.Violation{At: failed.action}, maxShrinkRuns)
	}

	// If the node is not deterministic after all, the recording would not show the run that is reported.
	recorded := t.play(failed.plan, failed)
	if difference(failed, recorded) == "" {
		failed.recording = recorded.recording
	}
	return failed
}

// inOneLine separates the items of a list of statuses with semicolons, because the page shows no line breaks.
var inOneLine = strings.NewReplacer(":\n", ": ", "：\n", "：", ".\n", ". ", "。\n", "。", "\n S", "; S").Replace

// finishRecording adds the failure to the run's recording as its last step, and sets r.recording. It must be
// called at the moment of the failure, because a schedule continues to crash nodes and cut links afterward.
// It does nothing if the run is not being recorded, or if the nodes have not all started.
func (r *run) finishRecording() {
	if r.recorder == nil || r.director == nil {
		return
	}
	rec, f := r.recorder, r.failure

	if r.moves > r.recorded.last {
		r.recordGap()
	}
	rec.Moved("check", r.picture())
	rec.Start = len(rec.Steps) - 1 // the browser opens the recording at the failure
	last := &rec.Steps[rec.Start]
	last.Broken = rec.Add(f.rule.name)
	last.Sentence = rec.Add(lang.Text{
		EN: "This rule was broken: " + f.rule.meaning.EN,
		ZH: "違反的規則：" + f.rule.meaning.ZH,
	})
	last.Story = r.caption(lang.Text{
		EN: inOneLine(f.explain(lang.English)),
		ZH: inOneLine(f.explain(lang.Traditional)),
	})
	last.Subject = uint64(f.node)
	last.Routine = false

	r.recording, _ = json.Marshal(rec.Recording) // cannot fail, because a recording holds only plain values
}
