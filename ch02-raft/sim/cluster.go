package sim

import (
	"fmt"
	"math/rand/v2"

	"insideetcd/ch01-intro/support/trace"
)

// A Cluster is the set of servers in a run. Each server has a Raft node, a disk, a state machine and
// clients that are waiting for responses. Methods such as tick, deliver and crash take effect
// immediately and then check the invariants. The cluster's [world], a Sim or a Bench, decides when to
// call these methods.
type Cluster struct {
	engine  Engine
	config  Config // shared by all servers, except for ID and Rand
	seed    uint64
	world   world
	members []*member
	check   checker
	history []Op
	app     Application
	now     int64  // virtual time, in microseconds
	seq     uint64 // number of the most recent event
	leader  uint64 // the most recently elected leader
	failed  *Violation

	tolerant  bool // whether the run continues after a violation; see Bench.Tolerate
	tolerated bool // whether it has already continued after one

	// changing is set if the membership can change during the run. In that case only the engine knows
	// which disks form a majority.
	changing bool

	opaque bool // whether the engine implements Opaque
	stats  Stats
	hash   trace.Hash
	sink   trace.Sink // may be nil
}

// A world decides when things happen in a [Cluster]. It is either a [Sim], which decides at random, or
// a [Bench], which follows its caller's commands.
type world interface {
	// post sends a message.
	post(m Message)

	// write starts a server's oldest pending write. The world completes the write by calling
	// finishWrite, either immediately or later.
	write(m *member)

	// apply starts applying a server's oldest saved Ready. The world completes this work by calling
	// finishApply.
	apply(m *member)

	// applied is called after a state machine has applied entries or a snapshot.
	applied(m *member)
}

// A member is one simulated server.
//
// Invariants:
//  1. While the server is down, its node field is nil, and its reads and applying fields are empty.
//  2. While the server is up, its applied field is the index of the last entry that its state machine
//     reflects.
type member struct {
	id        uint64
	up        bool
	life      uint64 // number of times that the server has started
	node      Node
	disk      disk
	machine   Machine
	applied   uint64
	kept      uint64 // index up to which the state machine is durable
	compacted uint64 // index of the log's latest snapshot

	// applying holds the Readies that have been saved but not yet applied, oldest first.
	applying []Ready
	reads    []ReadState
	shadow   shadow
}

// Stats counts what happened in a run.
type Stats struct {
	Ticks       int64 // summed over all servers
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
	// HealTicks is the time that the cluster took to recover after the faults stopped (see Liveness).
	// When the Stats of several runs are added up, HealTicks is the longest of their recovery times.
	HealTicks int64
}

// Add adds the statistics of another run to s.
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

// newCluster creates the servers, but does not start them.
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

// member returns the server with the given ID, or nil if there is none.
func (c *Cluster) member(id uint64) *member {
	if id == 0 || id > uint64(len(c.members)) {
		return nil
	}
	return c.members[id-1]
}

// start starts a server from the state on its disk.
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

// known returns the [chain] of the entry with the given index and term, or false if no log has ever
// contained that entry.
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

// crash crashes a server. If the server is in the middle of writing, keep says how many records
// reach the disk before the crash. The remaining records are lost.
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

// tick advances a server's clock by one tick.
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

// deliver passes a message to its receiver. seq is the number of the trace event that sent the message.
func (c *Cluster) deliver(msg Message, seq uint64) {
	m := c.member(msg.To)
	c.stats.Messages++
	c.emitArrival(trace.Deliver, msg, seq, c.body(msg))
	m.node.Step(msg)
	c.settle(m)
}

// drop records that a message will not arrive.
func (c *Cluster) drop(msg Message, seq uint64, why string) {
	c.stats.Dropped++
	c.emitArrival(trace.Drop, msg, seq, why)
}

// emitArrival emits a trace event for the delivery or the loss of a message. seq is the number of the
// event that sent the message.
func (c *Cluster) emitArrival(kind trace.Kind, msg Message, seq uint64, text string) {
	c.emit(trace.Event{Kind: kind, Node: msg.To, Peer: msg.From, Msg: msg.Kind, Term: msg.Term, Value: seq, Text: text})
}

func (c *Cluster) body(msg Message) string {
	if c.sink == nil || msg.Body == nil {
		return ""
	}
	return msg.Body.String()
}

// maxReadies limits the number of consecutive [Ready] values that a node may return, in order to catch
// a node that never stops. The limit is high enough even for a node that returns its whole log one
// entry at a time.
const maxReadies = 50_000

// settle takes each [Ready] from m's node until there are none left, and then checks the invariants
// for m.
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

// take queues rd to be saved, and does the parts of rd that need not wait for the disk.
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
	c.observe(m) // check the state before sending messages that depend on it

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

	c.emit(trace.Event{Kind: trace.Send, Node: m.id, Peer: msg.To, Msg: msg.Kind, Term: msg.Term, Text: c.body(msg)})
	c.world.post(msg)
}

// finishWrite makes a server's oldest pending write durable, and starts the work that was waiting
// for that write.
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

// finishApply applies the snapshot and the committed entries of a server's oldest saved [Ready].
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

// compact takes a snapshot of a server's state machine and gives the snapshot to the server's node,
// which can then discard the entries that the snapshot covers. The caller must call settle afterward.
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

// busy reports whether the server is still saving or applying a Ready.
func (m *member) busy() bool { return len(m.disk.writing)+len(m.applying) > 0 }

// keep makes the state machine's current state durable.
func (c *Cluster) keep(m *member) {
	m.kept = m.applied
	if err := m.machine.Keep(); err != nil {
		c.failMachine(m, err, "it makes its state durable")
	}
}

// A host implements [Server], which is a state machine's view of the server that it runs on.
type host struct {
	c *Cluster
	m *member
}

func (h host) ID() uint64 { return h.m.id }
func (h host) Now() int64 { return h.c.now }
func (h host) Node() Node { return h.m.node }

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
