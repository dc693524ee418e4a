package sim

import (
	"slices"

	"insideetcd/ch01-intro/support/trace"
)

// This file has the random part of a simulated run: what the network, the disks and the fault
// actions do.

// link is the connection from one server to another.
type link struct {
	dice   stream
	cut    bool
	extra  int64 // additional delay of messages
	lastAt int64 // when the last message arrives, for links that keep the order
}

// networkCut is a network fault: for each server, the bits of the servers that it cannot reach.
type networkCut struct {
	id     uint64
	blocks []uint64
}

func (s *Sim) link(from, to uint64) *link {
	return &s.links[int(from-1)*len(s.members)+int(to-1)]
}

// post sends a message: it is lost, or arrives once or twice, after a random delay.
func (s *Sim) post(m Message) {
	l, r := s.link(m.From, m.To), &s.plan.Rates
	sent := s.seq
	if l.cut {
		s.drop(m, sent, "cut")
		return
	}
	if l.dice.happens(r.Loss) {
		s.drop(m, sent, "loss")
		return
	}
	copies := 1
	if l.dice.happens(r.Repeat) {
		copies = 2
	}
	for range copies {
		delay := l.dice.between(r.DelayMin, r.DelayMax)
		if l.dice.happens(r.Late) {
			delay = l.dice.between(r.DelayMin, r.LateMax)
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

// write makes a server's disk begin its oldest write.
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
	took := faults.dice.between(s.plan.Rates.SyncMin, s.plan.Rates.SyncMax) * int64(faults.factor)
	if took == 0 {
		s.finishWrite(m)
		return
	}
	s.queue.push(event{at: s.now + took, kind: writeEnds, node: m.id, arg: m.life})
}

// apply makes a server's state machine begin with its oldest Ready.
func (s *Sim) apply(m *member) {
	took := int64(0)
	if rd := &m.applying[0]; len(rd.Committed) > 0 || rd.Snapshot != nil {
		took = s.disks[m.id-1].dice.between(0, s.plan.Rates.ApplyMax)
		if rd.Snapshot != nil {
			took += s.disks[m.id-1].dice.between(0, s.plan.Rates.InstallMax)
		}
	}
	if took == 0 {
		s.finishApply(m)
		return
	}
	s.queue.push(event{at: s.now + took, kind: applyEnds, node: m.id, arg: m.life})
}

// applied makes the state machine durable and compacts the log, as often as the rates require.
func (s *Sim) applied(m *member) {
	r := &s.plan.Rates
	if r.KeepEvery > 0 && m.applied >= m.kept+r.KeepEvery {
		s.keep(m)
	}
	if r.CompactEvery > 0 && m.applied >= m.compacted+r.CompactEvery {
		s.compact(m)
	}
}

// stop crashes a server and plans its restart; draw decides how much of an unfinished write
// survives.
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

// wholeWrites returns the number of records in the first writes; draw decides how many writes. A
// Ready without anything to write does not count, because with Explain there are more of them in
// the same run.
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

// act executes an action.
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

// cut adds a network fault to the current ones.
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

// cutsLink reports whether an action on m cuts the link between two servers.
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

// lag makes the links to a server slower; 0 makes them normal again.
func (s *Sim) lag(to uint64, extra int64) {
	for _, from := range s.members {
		s.link(from.id, to).extra = extra
	}
}

// watchElections plans the fault that waited for a new leader.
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

// request sends a client's request to one server after the other, until one accepts it.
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

// claimedLeader returns the server that considers itself the leader in the lowest or highest term;
// server 1 if none does.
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

// event is something that will happen at a given time.
type event struct {
	at    int64
	seq   uint64 // orders events of the same time by when they were planned
	kind  eventKind
	node  uint64 // message: its number; request: its number; else a server
	arg   uint64 // the life or number for which the event was planned; it is skipped if that has changed
	msg   Message
	fault string // kind of the action that begins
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
	nothing // canceled
	diskRecovers
)

// queue is a heap of events by time. Messages are kept in slots that are used again, so that moving
// events is cheap and a run without requests allocates nothing.
//
// Invariant: slots[i] is in use if and only if one key in heap names it.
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

// push plans an event.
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

// pop takes the earliest event; the queue must not be empty.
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
