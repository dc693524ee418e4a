package judge

import (
	"cmp"
	"fmt"
	"reflect"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch02-raft/sim"
	"insideetcd/ch02-raft/sim/record"
	"insideetcd/labs/own/node"
)

const (
	ticksPerSecond = 10

	// noSnapshots is a snapshot interval, in entries, that no run ever reaches.
	noSnapshots = 1_000_000

	// recoveryTimeouts is the number of election timeouts that the cluster gets for each step of its
	// recovery. Package sim uses the same limit for its own clusters; see healTimeouts there.
	recoveryTimeouts = 60

	// recordedMoves is how many moves of a failed run can be replayed in a browser.
	recordedMoves = 4000

	// stuckMoves is how many moves a replay shows of a cluster that is stuck; see [run.window].
	stuckMoves = 100
)

// A run is one simulation of a cluster. It lasts until the cluster has either recovered from all faults
// or broken a rule.
//
// A run advances in moves, each of which is an iteration of the main loop, [run.until], or an action of the
// search. Only the main loop advances the simulated time, and many moves take no time at all. A move causes any
// number of turns. In a turn, one node is sent one event and responds to it (see [member.turn]).
//
// A run keeps only its first failure. After that, the methods that wait for the cluster return
// immediately, so a script of several steps does not have to check for a failure after each one.
type run struct {
	trial
	plan       sim.Case // the settings, faults and requests of this run
	seed       uint64   // the seed that generated the plan, which may since have been minimized
	maxEntries int      // the maximum number of entries in a message

	bench      *sim.Bench
	director   *director
	action     int64 // the position in the original plan of the action that is being performed
	recovering bool  // whether the second phase has begun

	moments     map[string]int // how often each moment has occurred; see moments.go
	rarest      *member        // the node at which the rarest of the recent moments occurred, or nil
	rarestCount int            // how often that moment has occurred

	members []*member
	commit  entryID // the last entry that any node has committed
	clients
	history *history

	story   []turn   // everything that has happened so far
	failure *failure // the first rule that a node broke
	err     error    // a problem that is not a node's fault, such as an interrupt

	moves    int           // the number of moves so far
	cost     int           // the work done so far, measured in events
	bytes    int           // the total size of the nodes' output
	lastTurn time.Duration // how long the most recent event took, in real time

	// These fields are used only when a failure is recorded so that it can be replayed in a browser.
	recorder  *record.Recorder
	recorded  window   // the moves to record
	hasNews   bool     // whether the recorder has received an event since its last step
	preface   sentence // what to say before the caption of the next step, if anything
	recording []byte
}

// A window is a range of moves. It includes both ends.
type window struct{ first, last int }

// An entryID identifies an entry of the Raft log.
type entryID struct{ index, term int }

// play runs one simulation according to plan, and returns the finished run. To record the run for replay
// in a browser, pass an earlier run of the same plan that has failed. If earlier is nil, nothing is recorded.
func (t trial) play(plan sim.Case, earlier *run) (r *run) {
	r = &run{trial: t, plan: plan, seed: plan.Seed, maxEntries: t.check.maxEntriesFor(plan.Seed)}
	r.history = newHistory(r)
	r.moments = map[string]int{}
	r.calls = map[int]*call{}
	if earlier != nil && earlier.moves > 0 {
		r.recorder = record.NewRecorder()
		r.recorder.Suspect = true
		r.recorder.Opaque = true
		r.recorded = earlier.window()
	}

	defer r.Close()
	defer func() {
		// A node that makes the judge panic must not abort the grading of a whole class.
		if v := recover(); v != nil {
			r.fail(protocol, 0, judgeFails, fmt.Sprintf("%v\n%s", v, debug.Stack()))
		}
	}()

	r.direct()
	return r
}

// window returns the moves that a replay of the failed run should show. Those are usually its last moves. However, the
// judge waits so long before it reports a failure of liveness that the wait alone could fill the replay. The window
// then ends shortly after the last change of a status, or after the unanswered request was sent, whichever is later.
func (r *run) window() window {
	if r.failure.rule != liveness || r.moves <= recordedMoves {
		return window{r.moves - recordedMoves, r.moves}
	}

	stuckSince := 0
	statuses := map[int]*node.Status{}
	for _, t := range r.story {
		if t.event.Start != nil || t.note != nil && t.note.text == crashes {
			stuckSince = t.move
		}
		for _, e := range t.effects {
			if e.Status != nil && !reflect.DeepEqual(e.Status, statuses[t.node]) {
				statuses[t.node] = e.Status
				stuckSince = t.move
			}
		}
	}
	if op, ok := r.failure.detail.args[0].(*operation); ok {
		stuckSince = max(stuckSince, op.move)
	}

	last := min(stuckSince+stuckMoves, r.moves)
	return window{last - recordedMoves, last}
}

// now returns the simulated time. One tick is sim.Tick units long.
func (r *run) now() int64 { return r.members[0].host.Now() }

// timeouts returns the number of ticks in n election timeouts.
func (r *run) timeouts(n int) int { return n * r.plan.Rates.ElectionTicks }

// hasFailed reports whether a broken rule or an error has stopped the run.
func (r *run) hasFailed() bool { return r.failure != nil || r.err != nil }

// until is the judge's main loop. It runs the cluster and its clients until done returns true, and
// reports whether that happened. It gives up after the given number of ticks, or if the run fails.
func (r *run) until(ticks int, done func() bool) bool {
	if r.hasFailed() {
		return false
	}

	deadline := r.now() + int64(ticks)*sim.Tick
	for !done() {
		if r.now() >= deadline {
			return false
		}

		// Both next and runClients lead to member.turn, which passes the node's responses to r.history.
		// A response is checked there as soon as the writes that it depends on are known.
		r.director.next()
		r.runClients()
		r.collectViolation()
		r.err = cmp.Or(r.err, r.ctx.Err())
		if r.hasFailed() {
			return false
		}
		r.endMove()
	}
	return true
}

// endMove counts a move, and records it if necessary.
func (r *run) endMove() {
	r.collectViolation()
	r.recordStep()
	r.moves++
	if r.moves == r.recorded.first {
		r.recordGap()
	}
}

// recordGap adds a step to the recording that stands for the moves that were not recorded.
func (r *run) recordGap() {
	rec := r.recorder
	wire := r.bench.Wire()
	for i, m := range rec.Messages {
		// A message that has no end would be drawn in flight for the rest of the replay.
		if m.Ended == 0 && !slices.ContainsFunc(wire, func(f sim.Flight) bool { return f.Seq == m.Seq }) {
			rec.Messages[i].Ended = len(rec.Steps)
		}
	}

	rec.Moved("…", r.picture())
	gap := &rec.Steps[len(rec.Steps)-1]
	gap.Sentence = rec.Add(lang.Text{
		EN: fmt.Sprintf("The replay leaves out some steps here, and skips to tick %.0f.", ticks(r.now())),
		ZH: fmt.Sprintf("這裡省略了一些步驟，直接跳到tick %.0f。", ticks(r.now())),
	})
	gap.Routine = false
}

// recordStep adds a step to the recording, if the recorder has received an event since the last one.
func (r *run) recordStep() {
	if r.hasNews && !r.hasFailed() {
		rec := r.recorder
		rec.Moved("", r.picture())
		step := &rec.Steps[len(rec.Steps)-1]
		step.Sentence = r.caption(rec.Texts[step.Sentence])
		r.hasNews = false
	}
}

// wait runs the cluster and its clients for the given number of ticks.
func (r *run) wait(ticks int) {
	r.until(ticks, func() bool { return false })
}

// await is like [run.until], but fails the run if done still returns false after the given number of
// election timeouts. The missing argument says what did not happen, for use in the failure message.
func (r *run) await(timeouts int, missing lang.Text, done func() bool) {
	ticks := r.timeouts(timeouts)
	if !r.until(ticks, done) {
		r.fail(liveness, 0, waited, ticks, missing, r.statuses())
	}
}

// ask sends a request, trying the leader first, and waits for the response.
func (r *run) ask(request node.Request) *operation {
	op := r.begin(request, r.leader())
	r.awaitResponse(op)
	return op
}

// awaitResponse waits until op is answered, and fails the run if that takes too long.
func (r *run) awaitResponse(op *operation) {
	ticks := r.timeouts(recoveryTimeouts)
	if !r.until(ticks, op.isAnswered) {
		r.fail(liveness, 0, unanswered, op, ticks, r.statuses())
	}
}

// snapshotEntries returns the usual number of entries that a node should apply between two snapshots. See also
// [member.snapshotEntries].
func (r *run) snapshotEntries() int {
	return cmp.Or(int(r.plan.Rates.CompactEvery), noSnapshots)
}

// haveCompacted reports whether snapshots have kept the log of every running node short enough.
func (r *run) haveCompacted() bool {
	isTooLong := func(m *member) bool { return m.status.Commit-m.status.Snapshot > 3*m.snapshotEntries() }
	return !slices.ContainsFunc(r.running(), isTooLong)
}

// haveCaughtUp reports whether every running node has reached the highest commit index.
func (r *run) haveCaughtUp() bool {
	return !slices.ContainsFunc(r.running(), func(m *member) bool { return m.status.Commit < r.commit.index })
}

// running returns the members that have not crashed.
func (r *run) running() []*member {
	return slices.DeleteFunc(slices.Clone(r.members), func(m *member) bool { return m.process == nil })
}

// leader returns the running leader with the highest term, or the first member if there is no leader.
func (r *run) leader() *member {
	best := r.members[0]
	for _, m := range r.members {
		if m.leads() && (!best.leads() || m.status.Term > best.status.Term) {
			best = m
		}
	}
	return best
}

// agreed returns the leader if all other running nodes follow it in the same term, and nil otherwise.
func (r *run) agreed() *member {
	leader := r.leader()
	if !leader.leads() {
		return nil
	}

	for _, m := range r.members {
		follows := m.status.Term == leader.status.Term && m.status.Leader == leader.id
		if m != leader && m.process != nil && !follows {
			return nil
		}
	}
	return leader
}

// collectViolation fails the run if the simulator has found a violation of Raft's invariants.
func (r *run) collectViolation() {
	v, found := r.bench.Err().(*sim.Violation)
	if !found {
		return
	}

	if strings.HasPrefix(v.Message, "panic:") {
		r.fail(protocol, 0, judgeFails, v.Message)
	} else {
		r.fail(cmp.Or(invariants[v.Invariant], protocol), int(v.Node), verbatim, v.Message)
	}
}

// The remaining methods let a run serve as the simulator's engine and application. Most of them do
// nothing, because the judge has its own clients and checks their responses itself.

func (r *run) Name() string                                     { return "own" }
func (r *run) Opaque()                                          {}
func (r *run) NewApplication(sim.Case) (sim.Application, error) { return r, nil }
func (r *run) DrawRequests(sim.Case) []sim.Action               { return nil }
func (r *run) CompleteRequest(*sim.Op, []sim.Op)                {}
func (r *run) CheckHistory([]sim.Op) error                      { return nil }

// NewMachine adds a member for one of the simulator's servers.
func (r *run) NewMachine(host sim.Server) (sim.Machine, error) {
	m := newMember(r, host)
	r.members = append(r.members, m)
	return machine{member: m}, nil
}

// Start starts a member's process, both at the beginning of the run and after a crash.
func (r *run) Start(cfg sim.Config, _ sim.Stored) (sim.Node, error) {
	m := r.members[cfg.ID-1]
	m.start(cfg)
	return m, nil
}

// Close stops all processes.
func (r *run) Close() {
	for _, m := range r.members {
		m.stop()
	}
}
