package judge

import (
	"math/rand/v2"
	"slices"

	"insideetcd/ch01-intro/support/trace"
	"insideetcd/ch02-raft/sim"
	"insideetcd/labs/own/node"
)

// maxInFlight limits the number of messages in the simulated network.
const maxInFlight = 2000

// A director controls the network, the clocks and the disks of a run, on behalf of either the search or a
// schedule. The judge cannot decode the nodes' messages, so it relies only on the statuses that the nodes report.
//
// If a student's node has an unusual design, the director may not produce the situation that it aims for.
// That is not a failure, and the run simply continues.
type director struct {
	generator
	linked  func(from, to *member) bool // reports whether a link is open
	ticking []*member                   // the members whose clocks are running
	rates   sim.Rates                   // how unreliable the open links are
	busy    int                         // the number of moves since the last tick

	focus          *member // the node that the search is most likely to strike next
	triedStaleNode bool    // whether [director.electStaleNode] has had its one attempt
	heldLease      int64   // the ID of the lease that [director.holdLease] renews, or 0
	election
}

// direct runs both phases of a run.
func (r *run) direct() {
	config := sim.Config{ElectionTicks: r.plan.Rates.ElectionTicks, HeartbeatTicks: r.plan.Rates.HeartbeatTicks}
	var sink trace.Sink
	if r.recorder != nil {
		sink = r
	}
	// If the nodes' first statuses violate an invariant, the main loop will report it.
	r.bench, _ = sim.NewBench(r, config, r.plan.Nodes, r.plan.Seed, sink)
	if r.hasFailed() {
		return
	}

	d := &director{
		generator: generator{r, rand.New(rand.NewPCG(r.plan.Seed, 2))},
		linked:    allLinks,
		ticking:   r.members,
		rates:     r.plan.Rates,
		focus:     r.members[0],
	}
	r.director = d
	r.recordStep()

	if r.check.schedule != nil {
		r.check.schedule(d)
	} else {
		search(d)
	}
	r.collectViolation()
	if !r.hasFailed() && !r.skipRecovery {
		d.checkRecovery()
	}
}

func allLinks(_, _ *member) bool { return true }

// next makes one move: it completes a sync, delivers a message, or lets a tick pass. In an orderly run, it does
// the first of these that is possible, and takes the oldest message. Otherwise it chooses at random.
func (d *director) next() {
	const maxMovesPerTick = 200 // Time has to pass even if the nodes never stop talking.

	if d.check.faults && !d.triedStaleNode {
		d.electStaleNode()
	}

	wire := d.openWire()
	syncing := slices.DeleteFunc(d.running(), func(m *member) bool { return m.syncs == 0 || m.stalled })
	choices := len(syncing) + len(wire)
	choice := 0
	if !d.rates.Ordered {
		choice = d.IntN(10*choices+1) / 10 // A tick is a tenth as likely as each other move.
	}

	d.busy++
	switch {
	case choice == choices || d.busy > maxMovesPerTick:
		d.busy = 0
		d.bench.Advance(sim.Tick)
		for _, m := range d.ticking {
			d.bench.Tick(uint64(m.id))
		}
	case choice < len(syncing):
		syncing[choice].endSync()
	default:
		d.transmit(wire[choice-len(syncing)], d.IntN(1000) < d.rates.Loss)
	}
}

// openWire drops the messages whose links are cut, and returns the others.
func (d *director) openWire() (open []sim.Flight) {
	wire := d.bench.Wire()
	if len(wire) > maxInFlight {
		d.fail(bounds, 0, tooManyMessages, maxInFlight)
	}

	for _, f := range wire {
		if d.linked(d.members[f.From-1], d.members[f.To-1]) {
			open = append(open, f)
		} else {
			d.transmit(f, true)
		}
	}
	return open
}

// transmit delivers or loses a message, and keeps it for [director.replay]. A message that is too large is always lost.
func (d *director) transmit(f sim.Flight, isLost bool) {
	to := d.members[f.To-1]
	isLost = isLost || to.isTooLarge(f)
	to.oldMessages = append(to.oldMessages, oldMessage{f, to.status.Role, isLost})
	if isLost {
		d.bench.Drop(f.Seq)
		return
	}

	d.bench.Deliver(f.Seq)
	if d.IntN(1000) < d.rates.Repeat {
		d.deliverOld(f)
	}
}

// cuts returns the links that are cut, as pairs of sender and receiver.
func (d *director) cuts() (cuts [][2]uint64) {
	for _, from := range d.members {
		for _, to := range d.members {
			if from != to && !d.linked(from, to) {
				cuts = append(cuts, [2]uint64{uint64(from.id), uint64(to.id)})
			}
		}
	}
	return cuts
}

// link opens the network links for which linked returns true, and cuts all others.
func (d *director) link(linked func(from, to *member) bool) {
	before := d.cuts()
	d.linked = linked
	if !slices.Equal(before, d.cuts()) {
		d.noteCuts(d.cuts())
	}
}

// connect opens the network links within a group of members, and cuts all other links.
func (d *director) connect(group ...*member) {
	d.link(func(from, to *member) bool { return slices.Contains(group, from) && slices.Contains(group, to) })
}

// clocks lets the clocks of the given members run, and stops the clocks of all other members.
func (d *director) clocks(running ...*member) {
	if names(running) != names(d.ticking) {
		d.note(clocksRun, names(running))
	}
	d.ticking = running
}

// heal opens all network links and lets all clocks run.
func (d *director) heal() {
	d.link(allLinks)
	d.clocks(d.members...)
}

// stallDisk keeps a node's disk syncs from completing, until the node crashes or [director.resumeDisk] is called.
func (d *director) stallDisk(m *member) {
	d.noteAt(m, diskStalls)
	m.stalled = true
}

// resumeDisk lets a node's disk syncs complete again after a call to [director.stallDisk].
func (d *director) resumeDisk(m *member) {
	if m.stalled {
		d.noteAt(m, diskResumes)
	}
	m.stalled = false
}

// setMaxSize makes the network lose messages to a node that have more than the given number of bytes. A size of 0
// means no limit.
func (d *director) setMaxSize(m *member, size int) {
	if size > 0 {
		d.noteAt(m, sizeLimited, size)
	} else if m.maxSize > 0 {
		d.noteAt(m, sizeUnlimited)
	}
	m.maxSize = size
}

// crash simulates a power failure on each of the given members.
func (d *director) crash(group ...*member) {
	for _, m := range group {
		d.bench.Crash(uint64(m.id), 0)
		d.recordStep()
	}
}

// restart crashes the given members, and then starts them again.
func (d *director) restart(group ...*member) {
	d.crash(group...)
	for _, m := range group {
		d.bench.Start(uint64(m.id))
		d.recordStep()
	}
}

// shuffled returns the members in a random order that depends on the seed.
func (d *director) shuffled() []*member {
	all := slices.Clone(d.members)
	d.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all
}

// settle waits until there is a leader. From stage 3 on, when nodes replicate a log, settle also waits until
// all nodes have committed a write. It returns the leader, followed by the other members in random order.
func (d *director) settle() []*member {
	d.await(20, noLeader, func() bool { return d.agreed() != nil })
	if d.Stage >= 3 {
		d.ask(d.put())
		d.await(20, notCaughtUp, d.haveCaughtUp)
	}

	all := d.shuffled()
	at := slices.Index(all, d.leader())
	all[0], all[at] = all[at], all[0]
	return all
}

// forget cuts all network links and runs the voters' clocks for one election timeout, so that the voters
// forget their leader. While they remember a leader, they may refuse to vote for anyone else (Raft
// dissertation §4.2.3).
func (d *director) forget(voters ...*member) {
	d.connect()
	d.clocks(voters...)
	d.wait(d.timeouts(1))
	d.openWire() // Drop what they sent at the last tick, which may be a heartbeat.
}

// campaign tries to make the candidate take on the given role in a later term, and reports whether it
// succeeded. To do so, it connects the candidate to its voters and runs only the candidate's clock. The
// messages that the candidate sent when it took on the role are still in flight when campaign returns.
func (d *director) campaign(role string, candidate *member, voters ...*member) bool {
	term := candidate.status.Term
	for _, voter := range voters {
		term = max(term, voter.status.Term)
	}
	d.connect(append(slices.Clone(voters), candidate)...)
	d.clocks(candidate)
	return d.until(d.timeouts(4), func() bool {
		return candidate.status.Role == role && candidate.status.Term > term
	})
}

// elect tries to make the candidate the leader, and reports whether it succeeded.
func (d *director) elect(candidate *member, voters ...*member) bool {
	d.forget(voters...)
	return d.campaign("leader", candidate, voters...)
}

// send delivers a request to one node immediately. The client does not retry the request, at this node or
// any other, until [run.resumeRetries] is called.
func (d *director) send(to *member, request node.Request) *operation {
	op := d.begin(request, to)
	op.pinned = true
	if !d.hasFailed() {
		d.attempt(op)
	}
	return op
}

// try sends a request to the leader, and returns as soon as it is answered, if that happens quickly.
func (d *director) try(request node.Request) *operation {
	op := d.send(d.leader(), request)
	d.until(2*d.plan.Rates.HeartbeatTicks, op.isAnswered)
	return op
}

// write performs n puts, waiting for the response to each.
func (d *director) write(n int) {
	for range n {
		d.ask(d.put())
	}
}
