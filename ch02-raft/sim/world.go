package sim

import (
	"slices"

	"insideetcd/ch01-intro/support/trace"
)

// This file implements the random side of a run: the network, the timing of disks, and the faults.

// A link is the connection from one server to another, in one direction.
type link struct {
	rand   stream
	cut    bool
	extra  int64 // additional delay of messages
	lastAt int64 // arrival time of the latest message, used with Rates.Ordered
}

// A networkCut is a network fault that is currently in effect.
type networkCut struct {
	id     uint64
	blocks []uint64 // for each server, a bit mask of the servers that it cannot reach
}

func (s *Sim) link(from, to uint64) *link {
	return &s.links[int(from-1)*len(s.members)+int(to-1)]
}

// post sends a message. The message is either lost, or delivered once or twice after a random delay.
func (s *Sim) post(m Message) {
	l, r := s.link(m.From, m.To), &s.plan.Rates
	sent := s.seq
	if l.cut {
		s.drop(m, sent, "cut")
		return
	}
	if l.rand.happens(r.Loss) {
		s.drop(m, sent, "loss")
		return
	}

	copies := 1
	if l.rand.happens(r.Repeat) {
		copies = 2
	}
	for range copies {
		delay := l.rand.between(r.DelayMin, r.DelayMax)
		if l.rand.happens(r.Late) {
			delay = l.rand.between(r.DelayMin, r.LateMax)
		}
		at := s.now + delay + l.extra
		if r.Ordered {
			at = max(at, l.lastAt)
			l.lastAt = at
		}
		s.queue.push(event{at: at, kind: messageArrives, node: sent, arg: uint64(s.now), msg: m})
	}
}

func (s *Sim) arrive(e event) {
	switch m := s.member(e.msg.To); {
	case s.link(e.msg.From, e.msg.To).cut:
		s.drop(e.msg, e.node, "cut")
	case !m.up:
		s.drop(e.msg, e.node, "down")
	default:
		s.deliver(e.msg, e.node)
	}
}

// write starts a server's oldest pending write, and schedules its completion.
func (s *Sim) write(m *member) {
	faults := &s.disks[m.id-1]
	if m.disk.writing[0].Save.IsEmpty() {
		s.finishWrite(m)
		return
	}
	if faults.crashNext {
		faults.crashNext = false
		s.stop(m, faults.crashKeep, faults.crashTime)
		return
	}

	took := faults.rand.between(s.plan.Rates.SyncMin, s.plan.Rates.SyncMax) * int64(faults.factor)
	if took == 0 {
		s.finishWrite(m)
		return
	}
	s.queue.push(event{at: s.now + took, kind: writeEnds, node: m.id, arg: m.life})
}

// apply starts applying a server's oldest saved Ready, and schedules its completion.
func (s *Sim) apply(m *member) {
	took := int64(0)
	if rd := &m.applying[0]; len(rd.Committed) > 0 || rd.Snapshot != nil {
		took = s.disks[m.id-1].rand.between(0, s.plan.Rates.ApplyMax)
		if rd.Snapshot != nil {
			took += s.disks[m.id-1].rand.between(0, s.plan.Rates.InstallMax)
		}
	}
	if took == 0 {
		s.finishApply(m)
		return
	}
	s.queue.push(event{at: s.now + took, kind: applyEnds, node: m.id, arg: m.life})
}

// applied is called after a server has applied entries. If enough entries have accumulated, the state
// machine is made durable (Rates.KeepEvery) and the log is compacted (Rates.CompactEvery).
func (s *Sim) applied(m *member) {
	r := &s.plan.Rates
	if r.KeepEvery > 0 && m.applied >= m.kept+r.KeepEvery {
		s.keep(m)
	}
	if r.CompactEvery > 0 && m.applied >= m.compacted+r.CompactEvery {
		s.compact(m)
	}
}

// stop crashes a server. The down argument is the number of microseconds until the server restarts, or
// 0 if no restart should be scheduled. The draw argument is a random number that determines how much of
// the unsynced data survives.
func (s *Sim) stop(m *member, draw uint64, down int64) {
	if !m.up {
		return
	}

	keep := m.disk.pending()
	switch r := &s.plan.Rates; {
	case r.LoseTail && r.Torn:
		keep = int(draw % uint64(keep+1))
	case r.LoseTail:
		keep = wholeWrites(&m.disk, draw)
	}
	s.crash(m, keep)
	if down > 0 {
		s.queue.push(event{at: s.now + down, kind: serverRestarts, node: m.id, arg: m.life})
	}
}

// wholeWrites chooses how many of the pending writes survive a crash, based on the random number draw,
// and returns the number of records in those writes. It ignores Readies that have nothing to write,
// because the [Explain] option adds such Readies and must not change the course of a run.
func wholeWrites(d *disk, draw uint64) (count int) {
	ends := []int{0}
	for _, rd := range d.writing {
		if !rd.Save.IsEmpty() {
			count += len(records(rd.Save))
			ends = append(ends, count)
		}
	}
	return ends[draw%uint64(len(ends))]
}

// act executes a scheduled fault or client request.
func (s *Sim) act(a Action) {
	if a.Kind == Put || a.Kind == CAS || a.Kind == Get || a.Kind == Request {
		s.request(a)
		return
	}

	s.fault(a)
	if a.Kind == CrashElected || a.Kind == IsolateElected || a.Kind == MuteElected || a.Kind == DeafenElected {
		s.electionFaults = append(s.electionFaults, a)
		return
	}
	m := s.member(a.Node)
	if m == nil {
		m = s.member(s.leader)
	}
	if m == nil && a.Kind != Partition && a.Kind != Heal && a.Kind != Restart {
		return // there is no leader
	}

	switch a.Kind {
	case Crash:
		s.stop(m, a.Arg, a.For)
	case CrashWriting:
		faults := &s.disks[m.id-1]
		faults.crashNext = true
		faults.crashKeep = a.Arg
		faults.crashTime = a.For
	case Restart:
		s.restart(a.Node)
	case Partition, Isolate, Mute, Deafen, Cut:
		s.cut(a, m)
	case Lag:
		s.lag(m.id, int64(a.Arg))
		s.queue.push(event{at: s.now + a.For, kind: lagEnds, node: m.id})
	case Heal:
		s.heal()
	case SlowDisk:
		s.disks[m.id-1].factor = max(1, a.Arg)
		s.queue.push(event{at: s.now + a.For, kind: diskRecovers, node: m.id})
	case Transfer:
		if m.up && s.member(a.Peer) != nil {
			m.node.Transfer(a.Peer)
			s.settle(m)
		}
	case Change:
		s.changeMembers(m, a.Arg)
	case CompactLog:
		s.compact(m)
		s.settle(m)
	case JumpClock:
		for range a.Arg {
			s.tick(m)
		}
	}
}

func (s *Sim) fault(a Action) {
	event := trace.Event{Kind: trace.Fault, Msg: a.Kind, Node: a.Node, Peer: a.Peer, Value: a.Arg}
	if s.sink != nil {
		event.Text = a.String()
	}
	s.emit(event)
}

func (s *Sim) restart(id uint64) {
	for _, m := range s.members {
		if id == 0 || id == m.id {
			s.start(m)
		}
	}
}

// cut adds a network fault, on top of any that are already in effect.
func (s *Sim) cut(a Action, m *member) {
	s.stats.Partitions++
	s.cuts++
	c := networkCut{id: s.cuts, blocks: make([]uint64, len(s.members))}
	for i, from := range s.members {
		for _, to := range s.members {
			if from != to && cutsLink(a, m, from, to) {
				c.blocks[i] |= 1 << (to.id - 1)
			}
		}
	}

	s.networkCuts = append(s.networkCuts, c)
	s.setCuts()
	if a.For > 0 {
		s.queue.push(event{at: s.now + a.For, kind: cutHeals, arg: c.id})
	}
}

// cutsLink reports whether action a, aimed at server m, cuts the one-way link from → to.
func cutsLink(a Action, m, from, to *member) bool {
	switch a.Kind {
	case Partition:
		return a.Arg>>(from.id-1)&1 != a.Arg>>(to.id-1)&1
	case Isolate, IsolateElected:
		return from == m || to == m
	case Mute, MuteElected:
		return from == m
	case Deafen, DeafenElected:
		return to == m
	default: // Cut
		return from == m && to.id == a.Peer
	}
}

func (s *Sim) healCut(id uint64) {
	s.networkCuts = slices.DeleteFunc(s.networkCuts, func(c networkCut) bool { return c.id == id })
	s.setCuts()
}

func (s *Sim) heal() {
	s.networkCuts = nil
	s.setCuts()
}

func (s *Sim) setCuts() {
	for from := range s.members {
		var blocks uint64
		for _, c := range s.networkCuts {
			blocks |= c.blocks[from]
		}
		for to := range s.members {
			s.links[from*len(s.members)+to].cut = blocks>>to&1 == 1
		}
	}
}

// lag delays all messages to a server by the given number of microseconds. A value of 0 removes the
// delay.
func (s *Sim) lag(to uint64, extra int64) {
	for _, from := range s.members {
		s.link(from.id, to).extra = extra
	}
}

// watchElections checks whether a new leader has been elected. If so, it schedules the next fault in
// s.electionFaults, which holds the faults that are meant to hit a new leader.
func (s *Sim) watchElections() {
	if s.stats.Elections == s.elections {
		return
	}
	s.elections = s.stats.Elections
	if len(s.electionFaults) > 0 {
		a := s.electionFaults[0]
		s.electionFaults = s.electionFaults[1:]
		s.queue.push(event{
			at:    s.now + int64(a.Arg),
			kind:  electionFaultBegins,
			node:  s.leader,
			arg:   uint64(a.For),
			fault: a.Kind,
		})
	}
}

func (s *Sim) beginElectionFault(e event) {
	m := s.member(e.node)
	a := Action{At: s.now, Kind: e.fault, Node: e.node, For: int64(e.arg)}
	if a.Kind == CrashElected {
		s.stop(m, trace.Mix(uint64(s.now), e.seq), a.For)
		return
	}
	s.cut(a, m)
}

// request offers a client's request to each server in turn, until a server accepts the request.
func (s *Sim) request(a Action) {
	op := Op{Kind: a.Kind, Key: a.Key, Draw: a.Arg}
	s.app.CompleteRequest(&op, s.history)
	first := a.Node
	if first == 0 {
		first = s.claimedLeader(a.Kind == Get)
	}

	for i := range s.members {
		m := s.members[(int(first)+i+len(s.members)-1)%len(s.members)]
		if !m.up || !s.call(m, op) {
			continue
		}
		deadline := s.now + s.plan.Rates.TimeoutTicks*Tick
		s.queue.push(event{at: deadline, kind: requestTimesOut, node: uint64(len(s.history))})
		return
	}
}

// claimedLeader returns the ID of a server that believes it is the leader, or 1 if there is none. If
// there are several such servers, claimedLeader picks the one with the highest term, or the one with the
// lowest term if lowest is set.
func (s *Sim) claimedLeader(lowest bool) uint64 {
	found, term := uint64(1), uint64(0)
	for _, m := range s.members {
		p := &m.shadow.prev
		if m.up && p.Role == Leader && (term == 0 || lowest == (p.Term < term)) {
			found, term = m.id, p.Term
		}
	}
	return found
}

// An event is something that is scheduled to happen at a given time.
type event struct {
	at   int64
	seq  uint64 // breaks ties in favor of the event that was scheduled first
	kind eventKind

	// node is normally the ID of a server. For messageArrives it is the number of the event that sent
	// the message, and for requestTimesOut it is the ID of the request.
	node uint64

	// The meaning of arg depends on kind. For writeEnds, applyEnds and serverRestarts, it is the number
	// of times that the server had started (member.life). For messageArrives it is the time of sending,
	// for cutHeals the ID of the networkCut, and for electionFaultBegins the duration of the fault.
	arg uint64

	msg   Message
	fault string // for electionFaultBegins, the kind of action
}

type eventKind uint8

const (
	messageArrives eventKind = iota
	writeEnds
	applyEnds
	requestTimesOut
	serverRestarts
	cutHeals
	lagEnds
	electionFaultBegins
	nothing // an event that has been canceled
	diskRecovers
)

// A queue is a priority queue of events, ordered by time. The heap holds only small keys, so it is
// cheap to reorder. The events themselves stay in reusable slots, so that a run without client requests
// does not need to allocate memory.
//
// Invariant: slots[i] is in use if and only if exactly one key in heap refers to it.
type queue struct {
	heap  []key
	slots []event
	free  []uint32
	next  uint64
}

type key struct {
	at   int64
	seq  uint64
	slot uint32
}

func (k key) before(o key) bool { return k.at < o.at || k.at == o.at && k.seq < o.seq }

// push schedules an event.
func (q *queue) push(e event) {
	q.next++
	e.seq = q.next
	var slot uint32
	if n := len(q.free); n > 0 {
		slot, q.free = q.free[n-1], q.free[:n-1]
		q.slots[slot] = e
	} else {
		slot = uint32(len(q.slots))
		q.slots = append(q.slots, e)
	}

	q.heap = append(q.heap, key{at: e.at, seq: e.seq, slot: slot})
	for i := len(q.heap) - 1; i > 0; {
		parent := (i - 1) / 2
		if !q.heap[i].before(q.heap[parent]) {
			break
		}
		q.heap[i], q.heap[parent] = q.heap[parent], q.heap[i]
		i = parent
	}
}

// pop removes and returns the earliest event. The queue must not be empty.
func (q *queue) pop() event {
	slot := q.heap[0].slot
	n := len(q.heap) - 1
	q.heap[0] = q.heap[n]
	q.heap = q.heap[:n]
	for i := 0; ; {
		child := 2*i + 1
		if child >= n {
			break
		}
		if child+1 < n && q.heap[child+1].before(q.heap[child]) {
			child++
		}
		if !q.heap[child].before(q.heap[i]) {
			break
		}
		q.heap[i], q.heap[child] = q.heap[child], q.heap[i]
		i = child
	}

	e := q.slots[slot]
	q.slots[slot].msg = Message{}
	q.free = append(q.free, slot)
	return e
}
