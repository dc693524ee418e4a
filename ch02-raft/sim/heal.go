package sim

import (
	"fmt"

	"insideetcd/ch01-intro/support/trace"
)

// These constants govern the second phase of a run, in which the cluster must recover from the faults
// of the first phase. All servers are up, no messages are lost, and the timing meets the requirements
// of Raft §5.6. The cluster must elect a leader, apply a write on every server, and keep that leader
// for a while. Delayed messages from the first phase can still depose a leader. If that happens, the
// check starts over, but the deadline stays the same.
const (
	// healTimeouts is the deadline for recovery, in election timeouts. It is generous because
	// elections are random. With the shortest timeouts, five servers split the vote about half the
	// time.
	healTimeouts = 60

	// stayTimeouts is how many election timeouts the leader must last after the final message from
	// the first phase has arrived.
	stayTimeouts = 4

	// delayShare limits the time taken to deliver a message, write to disk or apply entries. Each may
	// take at most 1/delayShare of an election timeout.
	delayShare = 20
)

// The healing type holds the state of a run's second phase, in which the faults have stopped and the
// cluster must recover. The phase has three stages:
//
//  1. While probe is 0, the simulator is waiting for a leader to send a test write to.
//  2. Once probe is set, the simulator waits for that write to be answered and applied on every server.
//  3. Once stayFrom is set, the term must not change between stayFrom and stayTo.
type healing struct {
	on       bool
	since    int64  // when the phase began
	old      int64  // when the last message from the first phase arrives
	probe    uint64 // request ID of the test write
	asked    int64  // when a test write was last sent
	stayFrom int64
	stayTo   int64
	term     uint64 // highest term at stayFrom
	deposed  int    // number of leaders that did not last until stayTo
}

// stepHealing advances the second phase of a run, in which the cluster must recover from the faults.
// The first call stops all faults, and later calls check the progress of the recovery.
func (s *Sim) stepHealing() {
	h := &s.healing
	switch {
	case !h.on:
		s.endFaults()
	case s.failed != nil:
	case h.stayFrom > 0:
		s.checkLeaderStays()
	case s.healed():
		s.stats.HealTicks = (s.now - h.since) / Tick
		timeout := int64(s.plan.Rates.ElectionTicks) * Tick
		h.stayFrom = max(s.now, h.old) + timeout // allow for a leadership transfer in progress
		h.stayTo = h.stayFrom + stayTimeouts*timeout
	default:
		if bound := int64(healTimeouts * s.plan.Rates.ElectionTicks); s.now-max(h.since, h.old) > bound*Tick {
			s.failLiveness(bound)
		}
	}
}

// checkLeaderStays checks that a recovered cluster keeps its leader. If the term stays the same until
// s.healing.stayTo, the run is over. If the term changes earlier, the check for recovery starts again.
func (s *Sim) checkLeaderStays() {
	h := &s.healing
	term := uint64(0)
	for _, m := range s.members {
		term = max(term, m.shadow.prev.Term)
	}

	switch {
	case s.now < h.stayFrom:
		h.term = term
	case h.term != 0 && term != h.term && !s.changing: // a membership change may legitimately start a new term
		h.deposed++
		h.stayFrom, h.term, h.probe = 0, 0, 0
	case s.now >= h.stayTo:
		s.checkRun()
		s.done = true
	}
}

func (s *Sim) endFaults() {
	s.healing = healing{on: true, since: s.now}
	s.emit(trace.Event{Kind: trace.Fault, Msg: "calm", Text: "all faults end"})
	s.next = len(s.plan.Actions)
	s.electionFaults = nil
	s.heal()
	for _, k := range s.queue.heap {
		switch e := &s.queue.slots[k.slot]; e.kind {
		case messageArrives:
			s.healing.old = max(s.healing.old, e.at)
		case electionFaultBegins:
			e.kind = nothing
		}
	}
	for _, m := range s.members {
		s.lag(m.id, 0)
	}

	r := &s.plan.Rates
	limit := int64(r.ElectionTicks) * Tick / delayShare
	r.DelayMin, r.DelayMax = min(r.DelayMin, limit), min(r.DelayMax, limit)
	r.SyncMin, r.SyncMax = min(r.SyncMin, limit), min(r.SyncMax, limit)
	r.ApplyMax, r.InstallMax = min(r.ApplyMax, limit), min(r.InstallMax, limit)
	r.Loss, r.Repeat, r.Late = 0, 0, 0
	for i := range s.disks {
		s.disks[i].factor = 1
		s.disks[i].crashNext = false
	}
	s.restart(0)
}

// healed reports whether the cluster has recovered, meaning that every member has applied a test write.
// If no test write is outstanding, healed sends a new one.
func (s *Sim) healed() bool {
	h := &s.healing
	s.stopRemoved()
	if h.probe == 0 || s.history[h.probe-1].Outcome > Answered {
		h.probe = s.sendProbe()
		return false
	}

	op := &s.history[h.probe-1]
	if op.Outcome != Answered {
		return false
	}
	for _, m := range s.members {
		if m.applied < op.Index && s.isMember(m) {
			return false
		}
	}
	return true
}

// sendProbe sends a test write to the leader with the highest term, and returns the ID of the
// request. It returns 0 if no leader has accepted the write.
func (s *Sim) sendProbe() uint64 {
	leader := s.highestLeader()
	if leader == nil || s.now < s.healing.asked+Tick {
		return 0 // after a refusal, wait a tick before trying again
	}

	s.healing.asked = s.now
	if !s.call(leader, Op{Kind: "put", Key: "probe"}) {
		return 0
	}
	id := uint64(len(s.history))
	s.queue.push(event{at: s.now + 4*int64(s.plan.Rates.ElectionTicks)*Tick, kind: requestTimesOut, node: id})
	return id
}

// highestLeader returns the running leader with the highest term, or nil if there is none.
func (s *Sim) highestLeader() (leader *member) {
	for _, m := range s.members {
		if p := &m.shadow.prev; m.up && p.Role == Leader && (leader == nil || p.Term > leader.shadow.prev.Term) {
			leader = m
		}
	}
	return leader
}

func (s *Sim) failLiveness(bound int64) {
	h := &s.healing
	what := "there is no leader"
	if h.probe != 0 {
		what = fmt.Sprintf("%v, not applied by all", s.history[h.probe-1])
	}
	if h.deposed > 0 {
		what += fmt.Sprintf(" and %d leaders did not stay for %d election timeouts", h.deposed, stayTimeouts)
	}
	s.fail(Liveness, 0, "%d ticks after all faults ended %s: %v", bound, what, s.roles())
}

func (s *Sim) roles() (list []string) {
	for _, m := range s.members {
		p := &m.shadow.prev
		list = append(list, fmt.Sprintf("S%d %v term %d log %d commit %d applied %d",
			m.id, p.Role, p.Term, p.Last, p.Commit, m.applied))
	}
	return list
}

// checkRun checks the properties that concern the run as a whole. These are the second half of
// [NothingAcknowledgedLost] (invariant 7) and [Linearizability] (invariant 10).
func (s *Sim) checkRun() {
	for i := range s.history {
		if op := &s.history[i]; op.Outcome == Answered && op.Index > s.check.applied {
			s.fail(NothingAcknowledgedLost, op.Node, "%v was answered at index %d, but no server has applied that entry", op, op.Index)
		}
	}
	if err := s.app.CheckHistory(s.history); err != nil {
		s.failBy(err, Linearizability, 0, "")
	}
}
