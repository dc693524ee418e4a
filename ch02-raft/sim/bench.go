package sim

import (
	"fmt"
	"slices"

	"insideetcd/ch01-intro/support/trace"
)

// A Bench is a cluster that scripts and tests control step by step. Every tick, delivery and crash
// is an explicit method call. The invariants are checked just as they are in a random run.
type Bench struct {
	*Cluster
	wire []Flight
	cut  map[[2]uint64]bool
	slow map[uint64]bool
}

// A Flight is a message that has been sent but not yet delivered or dropped.
type Flight struct {
	Message
	Seq uint64 // number of the event that sent the message
}

// NewBench starts a cluster with the given number of nodes. It ignores the ID, Servers, Voters and
// Rand fields of config. Every event is sent to sink, which may be nil.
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

// Wire returns the messages in flight, oldest first.
func (b *Bench) Wire() []Flight { return slices.Clone(b.wire) }

// Up reports whether a server is running.
func (b *Bench) Up(id uint64) bool {
	m := b.member(id)
	return m != nil && m.up
}

// Servers returns the IDs of all servers.
func (b *Bench) Servers() []uint64 { return b.config.Voters }

// Tick advances a server's clock by one tick.
func (b *Bench) Tick(id uint64) { b.tick(b.members[id-1]) }

// Advance moves the trace's timestamps forward by the given number of microseconds. It does not tick
// any server's clock.
func (b *Bench) Advance(micros int64) { b.now += micros }

// Deliver delivers the message in flight with the given Seq. If the message's link is cut or its
// receiver is down, the message is dropped instead.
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

// Redeliver delivers a message that has already been delivered or dropped, as a network may do at any time.
func (b *Bench) Redeliver(f Flight) {
	b.wire = append(b.wire, f)
	b.Deliver(f.Seq)
}

// Drop discards the message in flight with the given Seq.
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

// Cut breaks the link from one server to another, in that direction only.
func (b *Bench) Cut(from, to uint64) { b.cut[[2]uint64{from, to}] = true }

// Heal restores all links.
func (b *Bench) Heal() { clear(b.cut) }

// Slow holds up a server's disk writes until [Bench.Sync] or [Bench.Fast] is called.
func (b *Bench) Slow(id uint64) { b.slow[id] = true }

// IsSlow reports whether a server's disk writes are being held up.
func (b *Bench) IsSlow(id uint64) bool { return b.slow[id] }

// Fast undoes [Bench.Slow] and completes the server's pending writes.
func (b *Bench) Fast(id uint64) {
	delete(b.slow, id)
	b.Sync(id)
}

// Sync completes a server's pending writes.
func (b *Bench) Sync(id uint64) {
	m := b.members[id-1]
	for m.up && len(m.disk.writing) > 0 && b.failed == nil {
		b.finishWrite(m)
	}
	b.settle(m)
}

// Crash crashes a server. If the server is in the middle of writing, keep says how many records
// reach the disk before the crash. The remaining records are lost.
func (b *Bench) Crash(id uint64, keep int) { b.crash(b.members[id-1], keep) }

// Forget removes the last count entries from the disk of a server that is down. Raft assumes that this
// never happens, so an invariant may be violated later. The cluster then keeps running (see [Bench.Tolerate]).
func (b *Bench) Forget(id uint64, count int) {
	stored := &b.members[id-1].disk.synced
	stored.Entries = stored.Entries[:max(0, len(stored.Entries)-count)]
	b.Tolerate()
}

// Start starts a server from the state on its disk.
func (b *Bench) Start(id uint64) { b.start(b.members[id-1]) }

// ReadLocally serves a read from a server's own state machine, without consulting any other server.
// Such a read is not linearizable even on the leader, which may have been replaced without knowing it.
// ReadLocally works only with the default application.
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

// GiveUp makes the client stop waiting for the request with the given number.
func (b *Bench) GiveUp(number uint64) { b.giveUp(&b.history[number-1]) }

// Transfer asks the server with the given id to transfer leadership. The to argument is the target's ID.
func (b *Bench) Transfer(id, to uint64) {
	if m := b.members[id-1]; m.up {
		m.node.Transfer(to)
		b.settle(m)
	}
}

// Compact makes a server take a snapshot of everything that it has applied.
func (b *Bench) Compact(id uint64) {
	m := b.members[id-1]
	b.compact(m)
	b.settle(m)
}

// History returns all the client requests that have been made so far.
func (b *Bench) History() []Op { return slices.Clone(b.history) }

// Tolerate lets the cluster keep running after a violation, so that the consequences can reach a client.
// The first violation is still reported as an event, but only a breach of [EngineContract] ends the run.
func (b *Bench) Tolerate() { b.tolerant = true }

// Watch sends all subsequent events to sink.
func (b *Bench) Watch(sink trace.Sink) { b.sink = sink }
