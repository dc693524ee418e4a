package sim

import (
	"fmt"

	"insideetcd/ch01-intro/support/trace"
)

// After the faults, all servers run, every message arrives, and a message, a disk write or an entry
// takes at most 1/delayShare of an election timeout (the timing that Raft requires, §5.6). Within
// healTicks election timeouts there must be a leader, and a write that is committed and applied on
// every server. The bound is large because elections are random: with the shortest timeouts, five
// servers split the vote about every second time. When the last message from the time of the faults
// has arrived, the leader must stay for stayTicks election timeouts. If it does not, because of old
// messages, this phase begins again, within the same bound.
const (
	healTimeouts = 60

	// stayTimeouts is how many election timeouts the leader must last after the final message from
	// the first phase has arrived.
	stayTimeouts = 4

	// delayShare limits each message, disk write and apply to 1/delayShare of an election timeout.
	delayShare = 20
)

// healing is the second phase of a run.
//
//  1. probe 0: waiting for a leader.
//  2. probe set: waiting until that request is answered, and then applied by all.
//  3. stayFrom set: the leader must not change from then until stayTo.
type healing struct {
	on       bool
	since    int64
	old      int64  // when the last message from the time of the faults arrives
	probe    uint64 // number of the request
	asked    int64  // when it was last sent to a leader
	stayFrom int64
	stayTo   int64
	term     uint64 // highest term at stayFrom
	deposed  int    // number of leaders that did not last until stayTo
}

// stepHealing starts the second phase, and ends it when the cluster has recovered.
func (s *Sim) stepHealing() {
	h := &s.healing
	switch {
	case !h.on:
		s.endFaults()
	case s.failed != nil || s.opaque:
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

// checkLeaderStays ends the run successfully if no term changes for some time.
func (s *Sim) checkLeaderStays() {
	h := &s.healing
	term := uint64(0)
	for _, m := range s.members {
		term = max(term, m.shadow.prev.Term)
	}
	switch {
	case s.now < h.stayFrom:
		h.term = term
	case h.term != 0 && term != h.term && !s.changing: // removing the leader starts a new term legitimately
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

// healed sends the probe, and reports whether all servers have applied it.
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

// sendProbe sends a write to the leader of the highest term. It returns the number of the request,
// 0 if there is no leader.
func (s *Sim) sendProbe() uint64 {
	leader := s.highestLeader()
	if leader == nil || s.now < s.healing.asked+Tick {
		return 0 // a leader that refuses gets another request a tick later
	}
	s.healing.asked = s.now
	if !s.call(leader, Op{Kind: "put", Key: "probe"}) {
		return 0
	}
	id := uint64(len(s.history))
	s.queue.push(event{at: s.now + 4*int64(s.plan.Rates.ElectionTicks)*Tick, kind: requestTimesOut, node: id})
	return id
}

// highestLeader returns the leader of the highest term; nil if there is none.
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
		list = append(list, fmt.Sprintf("S%d %v term %d log %d commit %d applied %d", m.id, p.Role, p.Term, p.Last, p.Commit, m.applied))
	}
	return list
}

// checkRun checks the run as a whole: the second half of invariant 7, and invariant 10.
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
