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
	noSnapshots    = 1_000_000

	// recoveryTimeouts is the number of election timeouts that the cluster gets for each step of its
	// recovery. The simulator allows its own clusters the same; see healTicks in package sim.
	recoveryTimeouts = 60

	// recordedMoves is the number of moves before a failure that the playground can show.
	recordedMoves = 4000
)

// run is one cluster, from its start until it has recovered or a rule is broken.
type run struct {
	trial
	plan       sim.Case // the settings, faults and requests of this run
	seed       uint64   // the seed from which the plan was drawn, before any shrinking
	maxEntries int      // the maximum number of entries in a message

	// These three fields are set by simulate or by direct, whichever drives the run.
	cluster *sim.Cluster
	move    func() // lets the next thing happen
	frame   func() sim.Frame
	members []*member
	paused  *member // a member that receives neither ticks nor messages, or nil
	commit  entryID // the last entry that any node has committed
	clients
	history *history

	story   []turn   // everything that has happened so far
	failure *failure // the first rule that a node broke
	err     error    // a problem that is not a node's fault, such as an interrupt

	moves    int           // the number of moves so far
	cost     int           // the work done so far, in events
	bytes    int           // the total size of the nodes' output
	lastTurn time.Duration // how long the most recent event took, in real time

	// These fields are used only when a failure is recorded for the playground.
	recorder   *record.Recorder
	recordFrom int  // the first move to record
	hasNews    bool // whether the recorder has received an event since its last step
	recording  []byte
}

// play runs a case. If the number of its moves is known, the last ones are recorded.
type entryID struct{ index, term int }

// play carries out a plan and returns the finished run. To record the end of a run, pass the number
// of moves that the same plan took before as knownMoves. Otherwise pass 0.
func (t trial) play(plan sim.Case, knownMoves int) (r *run) {
	r = &run{trial: t, plan: plan, seed: plan.Seed, maxEntries: t.check.maxEntriesFor(plan.Seed)}
	r.history = newHistory(r)
	r.calls = map[int]*call{}
	if knownMoves > 0 {
		r.recorder = record.NewRecorder()
		r.recordFrom = knownMoves - recordedMoves
	}
	defer r.Close()
	defer func() { // one node must not end the grading of a class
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

// simulate runs the first phase of the plan.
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
	r.wait(int(r.plan.Rates.Ticks) + 1)
}

func (r *run) now() int64         { return r.members[0].host.Now() }
func (r *run) timeouts(n int) int { return n * r.plan.Rates.ElectionTicks }

// until lets the cluster and its clients work until done, for at most so many ticks. It reports whether done is true.
func (r *run) hasFailed() bool { return r.failure != nil || r.err != nil }

// until is the judge's main loop. It runs the cluster and its clients until done returns true, and
// then returns true. It returns false if the given number of ticks passes first, or if the run fails.
func (r *run) until(ticks int, done func() bool) bool {
	if r.hasFailed() {
		return false
	}
	deadline := r.now() + int64(ticks)*sim.Tick
	for !done() {
		if r.now() >= deadline {
			return false
		}
		r.move()
		r.runClients()
		r.checkInvariants()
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

// await is until for something that must happen.
func (r *run) wait(ticks int) {
	r.until(ticks, func() bool { return false })
}

// await is like until, but fails the run if done is still false after the given number of election
// timeouts. The failure uses missing to explain what did not happen.
func (r *run) await(timeouts int, missing lang.Text, done func() bool) {
	ticks := r.timeouts(timeouts)
	if !r.until(ticks, done) {
		r.fail(liveness, 0, waited, ticks, missing, r.statuses())
	}
}

// ask sends a request to any node, and waits for the response.
func (r *run) ask(request node.Request) *operation {
	op := r.begin(request, r.leader())
	r.awaitResponse(op)
	return op
}

func (r *run) awaitResponse(op *operation) {
	ticks := r.timeouts(recoveryTimeouts)
	if !r.until(ticks, op.isAnswered) {
		r.fail(liveness, 0, unanswered, op, ticks, r.statuses())
	}
}

// finish is the end of every run. No fault is left, and all that the stage promises must come true.
func (r *run) checkRecovery() {
	if r.hasFailed() {
		return
	}
	if r.Stage == 2 {
		r.replaceLeader()
		r.awaitStableLeader()
		return
	}
	r.release()
	ticks := r.timeouts(2 * recoveryTimeouts)
	allAnswered := func() bool { return r.unfinished() == nil && len(r.planned) == 0 }
	if !r.until(ticks, allAnswered) {
		r.fail(liveness, 0, unanswered, r.unfinished(), ticks, r.statuses())
	}
	if r.Stage == 1 {
		return
	}
	r.replaceLeader()
	committed := r.commit.index
	r.ask(r.put())
	r.await(recoveryTimeouts, noCommit, func() bool { return r.commit.index > committed })
	r.await(recoveryTimeouts, leaseLives, r.history.isSettled)
	r.ask(everything)
	r.await(recoveryTimeouts, notCaughtUp, r.haveCaughtUp)
	r.await(recoveryTimeouts, noSnapshot, r.haveCompacted)
	if r.Stage >= 6 { // the stage that introduces serializable reads
		for _, m := range r.running() {
			r.readState(m)
		}
	}
	r.await(recoveryTimeouts, eventsMissing, r.watchesAreComplete)
}

// replaceLeader pauses the leader until there is another. Otherwise one node could lead for ever, and keep all data to itself.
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

// readState reads the whole store of one node, until that has all that clients have seen.
func (r *run) awaitStableLeader() {
	since := r.now()
	r.await(recoveryTimeouts, noLastingLeader, func() bool {
		if r.agreed() == nil {
			since = r.now()
		}
		return r.now()-since > int64(r.timeouts(3))*sim.Tick
	})
}

// readState reads a node's whole store with a serializable range, which the history checks like any
// other response. It retries until the store has reached the highest revision that clients have seen.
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

func (r *run) snapshotEntries() int {
	return cmp.Or(int(r.plan.Rates.CompactEvery), noSnapshots)
}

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

// leader returns the running leader of the highest term, or else any member.
func (r *run) leader() *member {
	best := r.members[0]
	for _, m := range r.members {
		if m.leads() && (!best.leads() || m.status.Term > best.status.Term) {
			best = m
		}
	}
	return best
}

// agreed returns the leader that all running nodes name, or nil.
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

func (r *run) checkInvariants() {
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

// A run is the simulator's engine and application. Its clients act by themselves, and its history checks itself.

func (r *run) Name() string                                     { return "own" }
func (r *run) Opaque()                                          {}
func (r *run) NewApplication(sim.Case) (sim.Application, error) { return r, nil }
func (r *run) DrawRequests(sim.Case) []sim.Action               { return nil }
func (r *run) CompleteRequest(*sim.Op, []sim.Op)                {}
func (r *run) CheckHistory([]sim.Op) error                      { return nil }

func (r *run) NewMachine(host sim.Server) (sim.Machine, error) {
	m := newMember(r, host)
	r.members = append(r.members, m)
	return machine{member: m}, nil
}

func (r *run) Start(cfg sim.Config, _ sim.Stored) (sim.Node, error) {
	m := r.members[cfg.ID-1]
	m.start(cfg)
	return m, nil
}

func (r *run) Close() {
	for _, m := range r.members {
		m.stop()
	}
}
