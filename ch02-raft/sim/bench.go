package sim

import (
	"fmt"
	"slices"

	"insideetcd/ch01-intro/support/trace"
)

// Bench is a cluster that a caller controls step by step: each tick, each message and each crash is
// a call. Scripts and tests use it. The invariants are checked as in any run.
type Bench struct {
	*Cluster
	wire []Flight
	cut  map[[2]uint64]bool
	slow map[uint64]bool
}

// Flight is a message under way.
type Flight struct {
	Message
	Seq uint64 // number of the event of its sending
}

// NewBench starts a cluster. The fields ID, Voters and Rand of config are not used. Every event
// goes to sink, which may be nil.
func NewBench(engine Engine, config Config, nodes int, seed uint64, sink trace.Sink) (*Bench, error) {
	if nodes < 1 || nodes > 63 {
		return nil, fmt.Errorf("sim: cannot simulate %d servers; the range is 1 to 63", nodes)
	}
	if adjuster, ok := engine.(ConfigAdjuster); ok {
		config = adjuster.AdjustConfig(config)
	}

	b := &Bench{cut: map[[2]uint64]bool{}, slow: map[uint64]bool{}}
	plan := Case{Engine: engine.Name(), Nodes: nodes, Seed: seed}
	var err error
	if b.Cluster, err = newCluster(engine, config, plan, b, sink); err != nil {
		return nil, err
	}
	for _, m := range b.members {
		b.start(m)
	}
	return b, b.Err()
}

func (b *Bench) post(m Message)    { b.wire = append(b.wire, Flight{m, b.seq}) }
func (b *Bench) apply(m *member)   { b.finishApply(m) }
func (b *Bench) applied(m *member) { b.keep(m) }

func (b *Bench) write(m *member) {
	if !b.slow[m.id] || m.disk.writing[0].Save.IsEmpty() {
		b.finishWrite(m)
	}
}

// Wire returns the messages under way, oldest first.
func (b *Bench) Wire() []Flight { return slices.Clone(b.wire) }

// Up reports whether a server is running.
func (b *Bench) Up(id uint64) bool {
	m := b.member(id)
	return m != nil && m.up
}

// Servers returns the numbers of all servers.
func (b *Bench) Servers() []uint64 { return b.config.Voters }

// Tick makes the clock of a server tick once.
func (b *Bench) Tick(id uint64) { b.tick(b.members[id-1]) }

// Advance lets time pass in the trace. The clocks of the servers do not tick.
func (b *Bench) Advance(micros int64) { b.now += micros }

// Deliver delivers one message that is under way, or drops it if it cannot arrive.
func (b *Bench) Deliver(seq uint64) {
	f, ok := b.remove(seq)
	switch {
	case !ok || b.failed != nil:
	case b.cut[[2]uint64{f.From, f.To}]:
		b.drop(f.Message, f.Seq, "cut")
	case !b.Up(f.To):
		b.drop(f.Message, f.Seq, "down")
	default:
		b.deliver(f.Message, f.Seq)
	}
}

// Drop loses one message that is under way.
func (b *Bench) Drop(seq uint64) {
	if f, ok := b.remove(seq); ok {
		b.drop(f.Message, f.Seq, "loss")
	}
}

func (b *Bench) remove(seq uint64) (f Flight, ok bool) {
	at := slices.IndexFunc(b.wire, func(f Flight) bool { return f.Seq == seq })
	if at < 0 {
		return f, false
	}
	f = b.wire[at]
	b.wire = slices.Delete(b.wire, at, at+1)
	return f, true
}

// Cut loses all messages from one server to the other.
func (b *Bench) Cut(from, to uint64) { b.cut[[2]uint64{from, to}] = true }

// Heal ends all cuts.
func (b *Bench) Heal() { clear(b.cut) }

// Slow makes a server's disk finish writes only when Sync is called; Fast ends that.
func (b *Bench) Slow(id uint64) { b.slow[id] = true }

// Fast makes a server's disk write at once again.
func (b *Bench) Fast(id uint64) {
	delete(b.slow, id)
	b.Sync(id)
}

// Sync finishes what a server is writing.
func (b *Bench) Sync(id uint64) {
	m := b.members[id-1]
	for m.up && len(m.disk.writing) > 0 && b.failed == nil {
		b.finishWrite(m)
	}
	b.settle(m)
}

// Crash stops a server. The first keep records of what it was writing survive.
func (b *Bench) Crash(id uint64, keep int) { b.crash(b.members[id-1], keep) }

// Start starts a server from its disk.
func (b *Bench) Start(id uint64) { b.start(b.members[id-1]) }

// ReadLocally answers a read from a server's own state machine, without asking other servers. A
// leader must not do this, since another one may have been elected. It works with the registers
// only.
func (b *Bench) ReadLocally(id uint64, key string) (number uint64) {
	m := b.members[id-1]
	op := Op{ID: uint64(len(b.history) + 1), Kind: "get", Key: key, Node: id}
	b.emit(trace.Event{Kind: trace.Call, Node: id, Msg: "get", Value: op.ID, Text: key + " (from its own state)"})
	op.Call = int64(b.seq)
	op.Seen = m.machine.(*replica).store.Get(key)
	op.Index = m.applied
	b.history = append(b.history, op)
	b.answer(&b.history[op.ID-1])
	return op.ID
}

// GiveUp lets a client stop waiting.
func (b *Bench) GiveUp(number uint64) { b.giveUp(&b.history[number-1]) }

// Transfer asks a server to hand over the leadership.
func (b *Bench) Transfer(id, to uint64) {
	if m := b.members[id-1]; m.up {
		m.node.Transfer(to)
		b.settle(m)
	}
}

// Compact makes a server take a snapshot of all it has applied.
func (b *Bench) Compact(id uint64) {
	m := b.members[id-1]
	b.compact(m)
	b.settle(m)
}

// History returns all requests so far.
func (b *Bench) History() []Op { return slices.Clone(b.history) }

// Watch sends every further event to sink.
func (b *Bench) Watch(sink trace.Sink) { b.sink = sink }
