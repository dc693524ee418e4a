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
	noSnapshots    = 1_000_000 // entries
	patience       = 60        // election timeouts for each step of finish; see sim's healTimeouts
	recordedMoves  = 4000
)

// run is one cluster, from its start until it has recovered or a rule is broken.
type run struct {
	trial
	plan    sim.Case
	seed    uint64 // from which the plan was drawn, before it was shrunk
	cluster *sim.Cluster
	move    func() // lets the next thing happen
	frame   func() sim.Frame
	members []*member
	paused  *member // gets no ticks and messages
	clients
	history *history

	maxEntries  int
	commit      [2]int // index and term of the last entry that any node has committed
	story       []turn
	moves, cost int
	bytes       int           // that all nodes have written
	waited      time.Duration // for the last turn
	failure     *failure
	err         error // of the machine

	recorder   *record.Recorder // may be nil
	recordFrom int              // move
	hasNews    bool             // since its last step
	recording  []byte
}

// play runs a case. If the number of its moves is known, the last ones are recorded.
func (t trial) play(plan sim.Case, moves int) (r *run) {
	r = &run{trial: t, plan: plan, seed: plan.Seed, maxEntries: cmp.Or(t.check.maxEntries, []int{64, 3}[plan.Seed/4%2])}
	r.history, r.clients = newHistory(r), newClients()
	if moves > 0 {
		r.recorder, r.recordFrom = record.NewRecorder(), moves-recordedMoves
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
	r.finish()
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
	r.cluster, r.frame, r.move = s.Cluster, s.Frame, func() {
		if s.Step(); !slices.Equal(cuts, s.Cuts()) {
			cuts = s.Cuts()
			r.noteCuts(cuts)
		}
	}
	r.until(int(r.plan.Rates.Ticks)+1, func() bool { return false })
}

func (r *run) now() int64         { return r.members[0].host.Now() }
func (r *run) timeouts(n int) int { return n * r.plan.Rates.ElectionTicks }
func (r *run) isOver() bool       { return r.failure != nil || r.err != nil }

// until lets the cluster and its clients work until done, for at most so many ticks. It reports whether done is true.
func (r *run) until(ticks int, done func() bool) bool {
	if r.isOver() {
		return false
	}
	for end := r.now() + int64(ticks)*sim.Tick; !done(); r.moves++ {
		if r.now() >= end {
			return false
		}
		r.move()
		r.act()
		r.checkInvariants()
		if r.err = cmp.Or(r.err, r.ctx.Err()); r.isOver() {
			return false
		}
		if r.hasNews {
			r.recorder.Moved("", r.picture())
			r.hasNews = false
		}
	}
	return true
}

// await is until for something that must happen.
func (r *run) await(timeouts int, missing lang.Text, done func() bool) {
	if !r.until(r.timeouts(timeouts), done) && !r.isOver() {
		r.fail(liveness, 0, waited, r.timeouts(timeouts), missing, r.statuses())
	}
}

// ask sends a request to any node, and waits for the response.
func (r *run) ask(request node.Request) *operation {
	op := r.begin(request, r.leader())
	r.awaitResponse(op)
	return op
}

func (r *run) awaitResponse(op *operation) {
	if !r.until(r.timeouts(patience), op.isAnswered) {
		r.fail(liveness, 0, unanswered, op, r.timeouts(patience), r.statuses())
	}
}

// finish is the end of every run. No fault is left, and all that the stage promises must come true.
func (r *run) finish() {
	if r.isOver() {
		return
	}
	if r.Stage == 2 {
		r.replaceLeader()
		since := r.now()
		r.await(patience, noLastingLeader, func() bool {
			if r.agreed() == nil {
				since = r.now()
			}
			return r.now()-since > int64(r.timeouts(3))*sim.Tick
		})
		return
	}
	r.release()
	if !r.until(r.timeouts(2*patience), func() bool { return r.unfinished() == nil && len(r.planned) == 0 }) {
		r.fail(liveness, 0, unanswered, r.unfinished(), r.timeouts(2*patience), r.statuses())
	}
	if r.Stage == 1 {
		return
	}
	r.replaceLeader()
	committed := r.commit[0]
	r.ask(r.put())
	r.await(patience, noCommit, func() bool { return r.commit[0] > committed })
	r.await(patience, leaseLives, r.history.isSettled)
	r.ask(everything)
	r.await(patience, notCaughtUp, r.haveCaughtUp)
	r.await(patience, noSnapshot, r.haveCompacted)
	for _, m := range r.running() {
		if r.Stage >= 6 {
			r.readState(m)
		}
	}
	r.await(patience, eventsMissing, r.watchesAreComplete)
}

// replaceLeader pauses the leader until there is another. Otherwise one node could lead for ever, and keep all data to itself.
func (r *run) replaceLeader() {
	if len(r.running()) < len(r.members) {
		return
	}
	r.await(patience, noLeader, func() bool { return r.agreed() != nil })
	r.paused = r.leader()
	r.noteAt(r.paused, isPaused)
	r.await(patience, noSuccessor, func() bool { return r.leader() != r.paused && r.leader().leads() })
	r.noteAt(r.paused, goesOn)
	r.paused = nil
}

// readState reads the whole store of one node, until that has all that clients have seen.
func (r *run) readState(m *member) {
	request := everything
	request.Serializable = true
	for try := 0; !r.isOver(); try++ {
		op := r.begin(request, m)
		op.pinned = true
		if r.awaitResponse(op); r.isOver() || op.response.Revision >= op.floor {
			return
		} else if try == 10 {
			r.fail(liveness, m.id, storeBehind, op.response.Revision, op.floor)
		}
		r.until(r.timeouts(1), func() bool { return false })
	}
}

func (r *run) haveCompacted() bool {
	most := 3 * cmp.Or(int(r.plan.Rates.CompactEvery), noSnapshots)
	return !slices.ContainsFunc(r.running(), func(m *member) bool { return m.status.Commit-m.status.Snapshot > most })
}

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
	for _, m := range r.members {
		if !leader.leads() || m.process != nil && (m.status.Term != leader.status.Term || m != leader && m.status.Leader != leader.id) {
			return nil
		}
	}
	return leader
}

func (r *run) haveCaughtUp() bool {
	return !slices.ContainsFunc(r.members, func(m *member) bool { return m.process != nil && m.status.Commit < r.commit[0] })
}

// checkInvariants takes over what the simulator has found.
func (r *run) checkInvariants() {
	v, found := r.cluster.Err().(*sim.Violation)
	switch {
	case !found:
	case strings.HasPrefix(v.Message, "panic:"):
		r.fail(protocol, 0, judgeFails, v.Message)
	default:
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
	return machine{m: m}, nil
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
