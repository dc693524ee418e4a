package sim

import (
	"fmt"
	"math/rand/v2"

	"insideetcd/ch01-intro/support/trace"
)

// Cluster is the servers of a run. Each has a node of the engine, a disk, a state machine and
// waiting clients. Its methods (tick, deliver, crash …) act at once and check the invariants. When
// things happen is decided by a world.
type Cluster struct {
	engine  Engine
	config  Config // of every server, but for ID and Rand
	seed    uint64
	world   world
	members []*member
	check   checker
	history []Op
	app     Application
	now     int64 // microseconds
	seq     uint64
	leader  uint64 // the last one elected
	failed  *Violation
	// changing: the members change, so only the engine knows which disks count.
	changing bool
	opaque   bool // the engine is
	stats    Stats
	hash     trace.Hash
	sink     trace.Sink // may be nil
}

// world decides when things happen: at random in a Sim, by command in a Bench.
type world interface {
	// post sends a message.
	post(m Message)
	// write begins the oldest write of a server; finishWrite ends it, which may be at once.
	write(m *member)
	// apply begins to apply entries; finishApply ends it.
	apply(m *member)
	// applied is called when a state machine has applied something.
	applied(m *member)
}

// member is one server.
//
// Invariants
//  1. node is nil if the server is down; reads and applying are empty then.
//  2. applied is the last entry that machine has applied since the last start.
type member struct {
	id      uint64
	up      bool
	life    uint64 // counts starts
	node    Node
	disk    disk
	machine Machine
	applied uint64
	kept    uint64 // the entry up to which the state machine is durable
	// compacted is the index of the log's newest snapshot.
	compacted uint64
	// applying holds each Ready whose Save is durable and whose entries are not yet applied.
	applying []Ready
	reads    []ReadState
	shadow   shadow
}

// Stats counts what happened in a run.
type Stats struct {
	Ticks       int64 // of all servers
	Micros      int64
	Messages    int64
	Dropped     int64
	Crashes     int64
	Partitions  int64
	Elections   int64
	Requests    int64
	Answered    int64
	Snapshots   int64
	LostRecords int64
	// HealTicks is the most ticks that any run needed to heal, see Liveness.
	HealTicks int64
}

// Add sums up two runs.
func (s *Stats) Add(o Stats) {
	s.Ticks += o.Ticks
	s.Micros += o.Micros
	s.Messages += o.Messages
	s.Dropped += o.Dropped
	s.Crashes += o.Crashes
	s.Partitions += o.Partitions
	s.Elections += o.Elections
	s.Requests += o.Requests
	s.Answered += o.Answered
	s.Snapshots += o.Snapshots
	s.LostRecords += o.LostRecords
	s.HealTicks = max(s.HealTicks, o.HealTicks)
}

// newCluster makes the servers; none runs yet.
func newCluster(engine Engine, config Config, plan Case, w world, sink trace.Sink) (*Cluster, error) {
	c := &Cluster{engine: engine, config: config, seed: plan.Seed, world: w, sink: sink, check: newChecker()}
	_, c.opaque = engine.(Opaque)
	var err error
	if c.app, err = newApplication(engine, plan); err != nil {
		return nil, fmt.Errorf("sim: %w", err)
	}
	c.config.Servers, c.config.Voters = nil, nil
	for id := uint64(1); id <= uint64(plan.Nodes); id++ {
		c.config.Servers = append(c.config.Servers, id)
		c.config.Voters = append(c.config.Voters, id)
		c.members = append(c.members, &member{id: id})
	}
	return c, nil
}

// member returns the server with this number, nil if there is none.
func (c *Cluster) member(id uint64) *member {
	if id == 0 || id > uint64(len(c.members)) {
		return nil
	}
	return c.members[id-1]
}

// start starts a server from its disk.
func (c *Cluster) start(m *member) {
	if m.up {
		return
	}
	if err := m.disk.open(c.engine, m.id, c.seed); err != nil {
		c.fail(EngineContract, m.id, "its disk cannot be created: %v", err)
		return
	}
	if m.machine == nil {
		var err error
		if m.machine, err = c.app.NewMachine(host{c, m}); err != nil {
			c.fail(EngineContract, m.id, "its state machine cannot be created: %v", err)
			return
		}
	}
	stored := m.disk.found()
	var err error
	if stored.Applied, err = m.machine.Start(stored); err != nil {
		c.failMachine(m, err, "it cannot start after the snapshot up to %d", stored.Snapshot.Index)
		return
	}
	m.life++
	cfg := c.config
	cfg.ID = m.id
	cfg.Servers = append([]uint64(nil), c.config.Servers...)
	cfg.Voters = append([]uint64(nil), c.config.Voters...)
	cfg.Rand = rand.New(rand.NewPCG(c.seed, m.id<<32|m.life))
	node, err := c.engine.Start(cfg, stored)
	if err != nil {
		c.fail(EngineContract, m.id, "it refuses what is on its own disk (term %d, snapshot %d/t%d, %d entries, applied %d): %v",
			stored.State.Term, stored.Snapshot.Index, stored.Snapshot.Term, len(stored.Entries), stored.Applied, err)
		return
	}
	m.node = node
	m.up = true
	m.applied = stored.Applied
	m.compacted = stored.Snapshot.Index
	last, _ := m.disk.last()
	c.emit(trace.Event{Kind: trace.Start, Node: m.id, Index: stored.Applied, Last: last})
	base := chain{}
	if i := stored.Snapshot.Index; i > 0 {
		base, _ = c.known(i, stored.Snapshot.Term)
	}
	m.shadow = shadow{
		base:   stored.Snapshot.Index,
		chains: append(m.shadow.chains[:0], base),
		dirty:  stored.Snapshot.Index + 1,
		prev:   Status{Term: stored.State.Term, Vote: stored.State.Vote},
	}
	c.settle(m)
}

// known returns the chain of an entry, if any log ever had it.
func (c *Cluster) known(index, term uint64) (chain, bool) {
	if index < uint64(len(c.check.versions)) {
		for _, v := range c.check.versions[index] {
			if v.term == term {
				return v, true
			}
		}
	}
	return chain{}, false
}

// crash stops a server. The first keep records of what it was writing survive.
func (c *Cluster) crash(m *member, keep int) {
	if !m.up {
		return
	}
	m.node = nil
	m.up = false
	m.applying = nil
	m.reads = m.reads[:0]
	if err := m.machine.Crash(); err != nil {
		c.failMachine(m, err, "it crashes")
	}
	c.stats.Crashes++
	lost, err := m.disk.crash(keep)
	if err != nil {
		c.fail(EngineContract, m.id, "%v", err)
	}
	c.stats.LostRecords += int64(lost)
	last, _ := m.disk.last()
	text := ""
	if c.sink != nil && lost > 0 {
		text = fmt.Sprintf("%d unsynced records lost", lost)
	}
	c.emit(trace.Event{Kind: trace.Crash, Node: m.id, Last: last, Value: uint64(lost), Text: text})
	c.giveUpAll(m)
}

// tick makes a server's clock tick once.
func (c *Cluster) tick(m *member) {
	if m.up {
		c.stats.Ticks++
		m.node.Tick()
		if err := m.machine.Tick(); err != nil {
			c.failMachine(m, err, "its clock ticks")
		}
		c.settle(m)
	}
}

// deliver passes a message to its receiver; seq is the number of the event of its sending.
func (c *Cluster) deliver(msg Message, seq uint64) {
	m := c.member(msg.To)
	c.stats.Messages++
	if carrier, ok := m.machine.(Carrier); ok {
		if err := carrier.Unpack(&msg); err != nil {
			c.drop(msg, seq, err.Error())
			return
		}
	}
	c.emitArrival(trace.Deliver, msg, seq, c.body(msg))
	m.node.Step(msg)
	c.settle(m)
}

// drop records that a message will not arrive.
func (c *Cluster) drop(msg Message, seq uint64, why string) {
	c.stats.Dropped++
	c.emitArrival(trace.Drop, msg, seq, why)
}

// emitArrival emits the event for the delivery or the loss of the message sent by event seq.
func (c *Cluster) emitArrival(kind trace.Kind, msg Message, seq uint64, text string) {
	c.emit(trace.Event{Kind: kind, Node: msg.To, Peer: msg.From, Msg: msg.Kind, Term: msg.Term, Value: seq, Text: text})
}

func (c *Cluster) body(msg Message) string {
	if c.sink == nil || msg.Body == nil {
		return ""
	}
	return msg.Body.String()
}

// maxReadies is more than a server needs even if each Ready has a single entry of its log.
const maxReadies = 50_000

// settle takes every Ready that a server offers, and then checks the server.
func (c *Cluster) settle(m *member) {
	for n := 0; m.up && c.failed == nil; n++ {
		rd, ok := m.node.Ready()
		if !ok {
			break
		}
		if n == maxReadies {
			c.fail(EngineContract, m.id, "it offered %d Readies although nothing new has happened", n)
		}
		c.take(m, rd)
	}
	c.observe(m)
}

// take executes the part of a Ready that need not wait.
func (c *Cluster) take(m *member, rd Ready) {
	if !c.checkReady(m, &rd) {
		return
	}
	for _, rule := range rd.Rules {
		c.emit(trace.Event{Kind: trace.Rule, Node: m.id, Text: rule.Name, Values: rule.Values})
	}
	if n := len(rd.Save.Entries); n > 0 {
		if first := rd.Save.Entries[0].Index; m.shadow.dirty == 0 || first < m.shadow.dirty {
			m.shadow.dirty = first
		}
	}
	c.emitSave(m, &rd.Save)
	m.disk.writing = append(m.disk.writing, rd)
	c.observe(m) // before its messages leave: they depend on this state
	for i := range rd.Send {
		c.send(m, rd.Send[i])
	}
	m.reads = append(m.reads, rd.Reads...)
	c.answerReads(m)
	if len(m.disk.writing) == 1 {
		c.world.write(m)
	}
}

func (c *Cluster) checkReady(m *member, rd *Ready) bool {
	for i := 1; i < len(rd.Save.Entries); i++ {
		prev, next := rd.Save.Entries[i-1].Index, rd.Save.Entries[i].Index
		if next != prev+1 {
			c.fail(EngineContract, m.id, "it wants entry %d saved right after entry %d", next, prev)
		}
	}
	for _, list := range [2][]Message{rd.Send, rd.SendAfterSave} {
		for i := range list {
			if list[i].From != m.id || list[i].To == m.id || c.member(list[i].To) == nil {
				c.fail(EngineContract, m.id, "it sends a %s from S%d to S%d", list[i].Kind, list[i].From, list[i].To)
			}
		}
	}
	return c.failed == nil
}

func (c *Cluster) send(m *member, msg Message) {
	if c.failed != nil {
		return
	}
	var err error
	if carrier, ok := m.machine.(Carrier); ok {
		err = carrier.Pack(&msg)
	}
	c.emit(trace.Event{Kind: trace.Send, Node: m.id, Peer: msg.To, Msg: msg.Kind, Term: msg.Term, Text: c.body(msg)})
	if err != nil {
		c.drop(msg, c.seq, err.Error())
		return
	}
	c.world.post(msg)
}

// finishWrite makes the oldest write of a server durable, and continues with what waited for it.
func (c *Cluster) finishWrite(m *member) {
	rd := m.disk.writing[0]
	if err := m.disk.save(rd.Save); err != nil {
		c.fail(EngineContract, m.id, "%v", err)
		return
	}
	rest := copy(m.disk.writing, m.disk.writing[1:])
	m.disk.writing[rest] = Ready{}
	m.disk.writing = m.disk.writing[:rest]
	if !rd.Save.IsEmpty() {
		last, _ := m.disk.last()
		c.emit(trace.Event{Kind: trace.Saved, Node: m.id, Last: last})
	}
	m.node.Saved(rd)
	for i := range rd.SendAfterSave {
		c.send(m, rd.SendAfterSave[i])
	}
	m.applying = append(m.applying, rd)
	if len(m.applying) == 1 {
		c.world.apply(m)
	}
	if m.up && len(m.disk.writing) > 0 {
		c.world.write(m)
	}
}

// finishApply applies the oldest saved Ready of a server.
func (c *Cluster) finishApply(m *member) {
	rd := m.applying[0]
	rest := copy(m.applying, m.applying[1:])
	m.applying[rest] = Ready{}
	m.applying = m.applying[:rest]
	if rd.Snapshot != nil && !c.install(m, rd.Snapshot) {
		return
	}
	for i := range rd.Committed {
		if !c.applyEntry(m, &rd.Committed[i]) {
			return
		}
	}
	m.node.Applied(rd)
	if rd.Snapshot != nil || len(rd.Committed) > 0 {
		c.answerReads(m)
		c.world.applied(m)
	}
	if m.up && len(m.applying) > 0 {
		c.world.apply(m)
	}
}

func (c *Cluster) install(m *member, snap *Snapshot) bool {
	if snap.Index < m.applied {
		c.fail(StateMachineSafety, m.id, "a snapshot up to %d would replace its state machine, which is at %d", snap.Index, m.applied)
		return false
	}
	want, ok := c.known(snap.Index, snap.Term)
	if !ok || snap.Index >= uint64(len(c.check.committed)) || c.check.committed[snap.Index].chain != want {
		c.fail(StateMachineSafety, m.id, "it is about to install a snapshot up to %d of term %d, which is not committed", snap.Index, snap.Term)
		return false
	}
	if err := m.machine.Install(snap); err != nil {
		c.failMachine(m, err, "it installs a snapshot up to %d", snap.Index)
		return false
	}
	m.applied, m.compacted, m.kept = snap.Index, snap.Index, snap.Index
	c.stats.Snapshots++
	c.emit(trace.Event{Kind: trace.Install, Node: m.id, Term: snap.Term, Index: snap.Index})
	return c.checkState(m)
}

func (c *Cluster) applyEntry(m *member, e *Entry) bool {
	if !c.checkApplied(m, e) {
		return false
	}
	m.applied = e.Index
	event := trace.Event{Kind: trace.Apply, Node: m.id, Term: e.Term, Index: e.Index}
	if c.sink != nil {
		event.Text = string(e.Data)
	}
	c.emit(event)
	if err := m.machine.Apply(e); err != nil {
		c.failMachine(m, err, "it applies entry %d", e.Index)
		return false
	}
	return c.checkState(m)
}

// compact passes a snapshot of the state machine to a server, which can then remove the log before
// it. The caller calls settle.
func (c *Cluster) compact(m *member) {
	if m.up && m.applied > m.compacted && c.failed == nil {
		state, err := m.machine.Snapshot()
		if err != nil {
			c.failMachine(m, err, "it makes a snapshot up to %d", m.applied)
			return
		}
		m.compacted = m.applied
		c.emit(trace.Event{Kind: trace.Compact, Node: m.id, Index: m.applied})
		m.node.Compact(m.applied, state)
	}
}

// busy reports whether a server has a Ready that is not finished.
func (m *member) busy() bool { return len(m.disk.writing)+len(m.applying) > 0 }

// keep makes the state machine's current state durable.
func (c *Cluster) keep(m *member) {
	m.kept = m.applied
	if err := m.machine.Keep(); err != nil {
		c.failMachine(m, err, "it makes its state durable")
	}
}

// host implements Server for a state machine.
type host struct {
	c *Cluster
	m *member
}

func (h host) ID() uint64 { return h.m.id }
func (h host) Now() int64 { return h.c.now }
func (h host) Node() Node { return h.m.node }
func (h host) Disk() Disk { return h.m.disk.own }

func (h host) Waiting(request uint64) *Op { return h.c.waiting(h.m, request) }

func (h host) Answer(request uint64, seen string, index uint64) {
	if op := h.Waiting(request); op != nil {
		op.Seen, op.Index = seen, index
		h.c.answer(op)
	}
}

func (h host) Refuse(request uint64, why error) {
	if op := h.Waiting(request); op != nil {
		h.c.refuse(op, why)
	}
}
