package judge

import (
	"cmp"
	"fmt"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch02-raft/sim"
	"insideetcd/ch02-raft/sim/record"
	"insideetcd/final/node"
)

const (
	ticksPerSecond = 10

	// noSnapshots is a snapshot interval, in entries, that no run ever reaches.
	noSnapshots = 1_000_000

	// recoveryTimeouts is the number of election timeouts that the cluster gets for each step of its
	// recovery. Package sim uses the same limit for its own clusters; see healTimeouts there.
	recoveryTimeouts = 60

	// recordedMoves is how many steps of the simulation before a failure can be replayed in a browser.
	recordedMoves = 4000
)

// A run is one simulation of a cluster. It lasts until the cluster has either recovered from all faults
// or broken a rule.
//
// A run advances in moves, each of which is one iteration of the main loop, [run.until]. A move is the
// only thing that advances the simulated time, and many moves take no time at all. A move causes any
// number of turns. In a turn, one node is sent one event and responds to it (see [member.turn]).
//
// A run keeps only its first failure. After that, the methods that wait for the cluster return
// immediately, so a script of several steps does not have to check for a failure after each one.
type run struct {
	trial
	plan       sim.Case // the settings, faults and requests of this run
	seed       uint64   // the seed that generated the plan, which may since have been minimized
	maxEntries int      // the maximum number of entries in a message

	// These three fields are set by [run.simulate] or [run.direct], whichever drives the run.
	cluster *sim.Cluster
	move    func()           // makes the next thing happen, such as a tick or the arrival of a message
	frame   func() sim.Frame // returns the cluster's current state, for display

	members []*member
	paused  *member // a member that receives neither ticks nor messages, or nil
	commit  entryID // the last entry that any node has committed
	clients
	history *history

	story   []turn   // everything that has happened so far
	failure *failure // the first rule that a node broke
	err     error    // a problem that is not a node's fault, such as an interrupt

	moves    int           // the number of calls to the move function so far
	cost     int           // the work done so far, measured in events
	bytes    int           // the total size of the nodes' output
	lastTurn time.Duration // how long the most recent event took, in real time

	// These fields are used only when a failure is recorded so that it can be replayed in a browser.
	recorder   *record.Recorder
	recordFrom int  // the first move to record
	hasNews    bool // whether the recorder has received an event since its last step
	recording  []byte
}

// An entryID identifies an entry of the Raft log.
type entryID struct{ index, term int }

// play runs one simulation according to plan, and returns the finished run. To record the end of the run
// for replay in a browser, set knownMoves to the length (run.moves) of an earlier run of the same plan.
// If knownMoves is 0, nothing is recorded.
func (t trial) play(plan sim.Case, knownMoves int) (r *run) {
	r = &run{trial: t, plan: plan, seed: plan.Seed, maxEntries: t.check.maxEntriesFor(plan.Seed)}
	r.history = newHistory(r)
	r.calls = map[int]*call{}
	if knownMoves > 0 {
		r.recorder = record.NewRecorder()
		r.recordFrom = knownMoves - recordedMoves
	}

	defer r.Close()
	defer func() {
		// A node that makes the judge panic must not abort the grading of a whole class.
		if v := recover(); v != nil {
			r.fail(protocol, 0, judgeFails, fmt.Sprintf("%v\n%s", v, debug.Stack()))
		}
	}()

	if t.check.schedule != nil {
		r.direct()
	} else {
		r.simulate()
	}
	r.checkRecovery()
	return r
}

// simulate runs the first phase of a run that is random rather than scripted. The simulator injects the
// faults in the plan, while the judge's own clients send the requests in the plan.
func (r *run) simulate() {
	faults := r.plan
	faults.Actions = nil
	for _, a := range r.plan.Actions {
		if a.Kind == sim.Request {
			r.planned = append(r.planned, a)
		} else {
			faults.Actions = append(faults.Actions, a)
		}
	}

	// The run is the simulator's engine, so the simulator calls the run's methods to create
	// and start the nodes.
	s, err := sim.New(r, faults, sim.To(r))
	if err != nil {
		r.err = err
		return
	}
	var cuts [][2]uint64
	r.cluster = s.Cluster
	r.frame = s.Frame
	r.move = func() {
		s.Step()
		if !slices.Equal(cuts, s.Cuts()) {
			cuts = s.Cuts()
			r.noteCuts(cuts)
		}
	}

	// The simulator itself ends all faults after Rates.Ticks ticks, so wait until just past that time.
	r.wait(int(r.plan.Rates.Ticks) + 1)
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

		// Both move and runClients lead to member.turn, which passes the node's responses to r.history.
		// A response is checked there as soon as the writes that it depends on are known.
		r.move()
		r.runClients()
		r.collectViolation()
		r.err = cmp.Or(r.err, r.ctx.Err())
		if r.hasFailed() {
			return false
		}

		if r.hasNews {
			r.recorder.Moved("", r.picture())
			r.hasNews = false
		}
		r.moves++
	}
	return true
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

// checkRecovery runs the second phase of every run. The faults are over, so the cluster must now provide
// everything that is required in the student's current stage.
func (r *run) checkRecovery() {
	if r.hasFailed() {
		return
	}
	if r.Stage == 2 { // this stage has elections, but no clients
		r.replaceLeader()
		r.awaitStableLeader()
		return
	}

	r.resumeRetries()
	ticks := r.timeouts(2 * recoveryTimeouts)
	allAnswered := func() bool { return r.unfinished() == nil && len(r.planned) == 0 }
	if !r.until(ticks, allAnswered) {
		r.fail(liveness, 0, unanswered, r.unfinished(), ticks, r.statuses())
	}
	if r.Stage == 1 { // this stage has a single node, without Raft
		return
	}

	// A new leader must be able to commit a write, and must have all the data. The second argument of
	// await is the complaint to report if the condition never holds.
	r.replaceLeader()
	committed := r.commit.index
	r.ask(r.put())
	r.await(recoveryTimeouts, noCommit, func() bool { return r.commit.index > committed })
	r.await(recoveryTimeouts, leaseLives, r.history.isSettled)
	r.ask(everything)

	// The other nodes and the watches must catch up.
	r.await(recoveryTimeouts, notCaughtUp, r.haveCaughtUp)
	r.await(recoveryTimeouts, noSnapshot, r.haveCompacted)
	if r.Stage >= 6 { // the stage that introduces serializable reads
		for _, m := range r.running() {
			r.readState(m)
		}
	}
	r.await(recoveryTimeouts, eventsMissing, r.watchesAreComplete)
}

// replaceLeader stops the leader's clock and drops the messages addressed to the leader, until another
// node has taken over. Otherwise a student's program could pass by having one node remain the leader
// forever and never replicate its data. If a node is down, replaceLeader does nothing, because the
// remaining nodes might not be a majority.
func (r *run) replaceLeader() {
	if len(r.running()) < len(r.members) {
		return
	}
	r.await(recoveryTimeouts, noLeader, func() bool { return r.agreed() != nil })

	r.paused = r.leader()
	r.noteAt(r.paused, isPaused)
	r.await(recoveryTimeouts, noSuccessor, func() bool { return r.leader() != r.paused && r.leader().leads() })
	r.noteAt(r.paused, resumes)
	r.paused = nil
}

// awaitStableLeader waits until the nodes have agreed on a leader for three election timeouts in a row.
func (r *run) awaitStableLeader() {
	since := r.now()
	r.await(recoveryTimeouts, noLastingLeader, func() bool {
		if r.agreed() == nil {
			since = r.now()
		}
		return r.now()-since > int64(r.timeouts(3))*sim.Tick
	})
}

// readState reads a node's whole store with a serializable range request, whose response is checked like
// any other. readState retries until the store has reached the highest revision that clients have seen.
func (r *run) readState(m *member) {
	const maxRetries = 10
	request := everything
	request.Serializable = true

	for retries := 0; !r.hasFailed(); retries++ {
		op := r.begin(request, m)
		op.pinned = true
		r.awaitResponse(op)
		if r.hasFailed() || op.response.Revision >= op.floor {
			return
		}

		if retries == maxRetries {
			r.fail(liveness, m.id, storeBehind, op.response.Revision, op.floor)
		}
		r.wait(r.timeouts(1))
	}
}

// snapshotEntries returns the number of entries that a node should apply between two snapshots.
func (r *run) snapshotEntries() int {
	return cmp.Or(int(r.plan.Rates.CompactEvery), noSnapshots)
}

// haveCompacted reports whether snapshots have kept the log of every running node short enough.
func (r *run) haveCompacted() bool {
	limit := 3 * r.snapshotEntries()
	return !slices.ContainsFunc(r.running(), func(m *member) bool { return m.status.Commit-m.status.Snapshot > limit })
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
	v, found := r.cluster.Err().(*sim.Violation)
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
