package judge

import (
	"math/rand/v2"
	"slices"

	"insideetcd/ch02-raft/sim"
	"insideetcd/final/node"
)

// maxInFlight limits the number of messages that a schedule's network holds at one time.
const maxInFlight = 2000

// A director gives a schedule control over a run. It cannot read the nodes' messages, so a schedule
// works only from their statuses, and decides only whose clock runs, which links are open and who
// crashes. Messages take no time, and arrive one by one in the order in which they were sent.
//
// If a node works differently from most, a schedule may not produce the situation that it aims for.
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

// direct runs the first phase of a run that has a schedule. Afterward it restores all links and clocks.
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

// next makes one move. It delivers the oldest message that can be delivered, dropping older ones
// whose link is cut. If there is no such message, it advances the time by one tick.
func (d *director) next() {
	wire := d.bench.Wire()
	if len(wire) > maxInFlight {
		d.fail(bounds, 0, tooManyMessages, maxInFlight)
	}

	for _, f := range wire {
		from, to := d.members[f.From-1], d.members[f.To-1]
		switch {
		case slices.Contains(d.held, f.Seq): // it waits for releaseMessages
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

// link opens the links for which linked returns true, and cuts all others. It also undoes hold for
// any new messages.
func (d *director) link(linked func(from, to *member) bool) {
	before := d.cuts()
	d.linked = linked
	d.holding = noLinks
	if !slices.Equal(before, d.cuts()) {
		d.noteCuts(d.cuts())
	}
}

// connect opens the links within a group, and cuts all others.
func (d *director) connect(group ...*member) {
	d.link(func(from, to *member) bool { return slices.Contains(group, from) && slices.Contains(group, to) })
}

// clocks runs the clocks of the given members, and stops all others.
func (d *director) clocks(running ...*member) {
	if names(running) != names(d.ticking) {
		d.note(clocksRun, names(running))
	}
	d.ticking = running
}

// heal opens all links and runs all clocks.
func (d *director) heal() {
	d.link(allLinks)
	d.clocks(d.members...)
}

// hold delays the messages from one group to another, until the next change to the links.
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

// slow keeps a node's syncs from completing, until it crashes or fast is called.
func (d *director) slow(m *member) {
	d.noteAt(m, diskStalls)
	d.bench.Slow(uint64(m.id))
}

// fast undoes slow.
func (d *director) fast(m *member) { d.bench.Fast(uint64(m.id)) }

// crash cuts the power of the given members.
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

// settle waits until there is a leader and, from stage 3 on, until all nodes have committed a write.
// It returns the leader followed by the other members in random order.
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

// forget isolates the voters for an election timeout, so that they forget their leader. Until then
// they may refuse to vote for anyone else (dissertation §4.2.3).
func (d *director) forget(voters ...*member) {
	d.connect()
	d.clocks(voters...)
	d.wait(d.timeouts(1))
}

// campaign connects a candidate to its voters, and runs only the candidate's clock until it has the
// given role in a later term. It reports whether that happened. The messages that the candidate sent
// on taking the role are still in flight when campaign returns.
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

// send delivers a request to one node immediately. The operation is pinned, so its client does not
// retry it at another node.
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
