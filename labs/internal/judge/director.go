package judge

import (
	"math/rand/v2"
	"slices"

	"insideetcd/ch02-raft/sim"
	"insideetcd/final/node"
)

// maxInFlight limits the number of messages in the simulated network during a scripted run.
const maxInFlight = 2000

// A director lets a schedule, which is a scripted test scenario, control a run. The judge cannot decode
// the nodes' messages, so a schedule relies only on the statuses that the nodes report. The schedule
// decides whose clock runs, which network links are open, and which nodes crash. Messages take no time,
// and arrive one by one in the order in which they were sent.
//
// If a student's node has an unusual design, a schedule may not produce the situation that it aims for.
// That is not a failure, and the run simply continues.
type director struct {
	*run
	*rand.Rand
	bench   *sim.Bench
	linked  func(from, to *member) bool // reports whether a link is open
	holding func(from, to *member) bool // reports whether messages on a link are being delayed
	held    []uint64                    // the sequence numbers of the delayed messages
	ticking []*member                   // the members whose clocks are running
}

// direct injects faults as scripted by the check's schedule function. Afterward it reopens all network
// links and restarts all clocks.
func (r *run) direct() {
	config := sim.Config{ElectionTicks: r.plan.Rates.ElectionTicks, HeartbeatTicks: r.plan.Rates.HeartbeatTicks}
	// If the nodes' first statuses violate an invariant, the main loop will report it.
	bench, _ := sim.NewBench(r, config, r.plan.Nodes, r.plan.Seed, r)
	if r.hasFailed() {
		return
	}

	d := &director{
		run:     r,
		Rand:    rand.New(rand.NewPCG(r.plan.Seed, 2)),
		bench:   bench,
		linked:  allLinks,
		holding: noLinks,
		ticking: r.members,
	}
	r.cluster = bench.Cluster
	r.move = d.next
	r.frame = func() sim.Frame {
		f := bench.Frame()
		f.Cuts = d.cuts()
		return f
	}

	r.check.schedule(d)
	d.heal()
	d.releaseMessages()
}

func allLinks(_, _ *member) bool { return true }
func noLinks(_, _ *member) bool  { return false }

// next advances the run by one step. It delivers the oldest message that can be delivered, and drops any
// older messages whose link is cut. If no message can be delivered, next advances the time by one tick.
func (d *director) next() {
	wire := d.bench.Wire()
	if len(wire) > maxInFlight {
		d.fail(bounds, 0, tooManyMessages, maxInFlight)
	}

	for _, f := range wire {
		from, to := d.members[f.From-1], d.members[f.To-1]
		switch {
		case slices.Contains(d.held, f.Seq): // the message is delayed until releaseMessages is called
		case d.holding(from, to):
			d.held = append(d.held, f.Seq)
		case d.linked(from, to):
			d.bench.Deliver(f.Seq)
			return
		default:
			d.bench.Drop(f.Seq)
		}
	}

	d.bench.Advance(sim.Tick)
	for _, m := range d.ticking {
		d.bench.Tick(uint64(m.id))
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

// link opens the network links for which linked returns true, and cuts all others. It also stops
// delaying new messages (see [director.hold]).
func (d *director) link(linked func(from, to *member) bool) {
	before := d.cuts()
	d.linked = linked
	d.holding = noLinks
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

// hold delays the messages that one group of members sends to another, until [director.releaseMessages]
// is called. Messages that are sent after the next change to the network links are not delayed.
func (d *director) hold(from, to []*member) {
	d.note(messagesWait, names(from), names(to))
	d.holding = func(a, b *member) bool { return slices.Contains(from, a) && slices.Contains(to, b) }
}

// releaseMessages delivers all delayed messages, even if their links have since been cut.
func (d *director) releaseMessages() {
	if len(d.held) > 0 {
		d.note(messagesArrive)
	}
	for _, seq := range d.held {
		d.bench.Deliver(seq)
	}
	d.held = nil
	d.holding = noLinks
}

// slow keeps a node's disk syncs from completing, until the node crashes or [director.fast] is called.
func (d *director) slow(m *member) {
	d.noteAt(m, diskStalls)
	d.bench.Slow(uint64(m.id))
}

// fast lets a node's disk syncs complete again after a call to [director.slow].
func (d *director) fast(m *member) { d.bench.Fast(uint64(m.id)) }

// crash simulates a power failure on each of the given members.
func (d *director) crash(group ...*member) {
	for _, m := range group {
		d.bench.Crash(uint64(m.id), 0)
		d.fast(m)
	}
}

// restart crashes the given members, and then starts them again.
func (d *director) restart(group ...*member) {
	d.crash(group...)
	for _, m := range group {
		d.bench.Start(uint64(m.id))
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
}

// campaign tries to make the candidate take on the given role in a later term, and reports whether it
// succeeded. To do so, it connects the candidate to its voters and runs only the candidate's clock. The
// messages that the candidate sent when it took on the role are still in flight when campaign returns.
func (d *director) campaign(role string, candidate *member, voters ...*member) bool {
	term := candidate.status.Term
	d.connect(append(voters, candidate)...)
	d.clocks(candidate)
	return d.until(d.timeouts(10), func() bool {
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

// write performs n puts, waiting for the response to each.
func (d *director) write(n int) {
	for range n {
		d.ask(d.put())
	}
}
