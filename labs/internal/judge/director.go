package judge

import (
	"math/rand/v2"
	"slices"

	"insideetcd/ch02-raft/sim"
	"insideetcd/final/node"
)

const maxInFlight = 2000

// director aims faults. It cannot read a node's messages, so it decides only whose clock runs, which links are open and who
// crashes, by what the statuses show. Messages take no time, and arrive one by one in the order of their sending.
//
// A schedule may miss its aim, if a node works differently than most. That is no failure: the run then goes on to its end.
type director struct {
	*run
	*rand.Rand
	bench   *sim.Bench
	linked  func(from, to *member) bool
	holding func(from, to *member) bool // such messages wait for releaseMessages
	held    []uint64
	ticking []*member
}

func (r *run) direct() {
	config := sim.Config{ElectionTicks: r.plan.Rates.ElectionTicks, HeartbeatTicks: r.plan.Rates.HeartbeatTicks}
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

// next delivers or loses a message. If none is under way, a tick passes.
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

// link opens these links, and cuts all others.
func (d *director) link(linked func(from, to *member) bool) {
	before := d.cuts()
	d.linked = linked
	d.holding = noLinks
	if !slices.Equal(before, d.cuts()) {
		d.noteCuts(d.cuts())
	}
}

// connect opens only the links within a group.
func (d *director) connect(group ...*member) {
	d.link(func(from, to *member) bool { return slices.Contains(group, from) && slices.Contains(group, to) })
}

// clocks lets only these run.
func (d *director) clocks(running ...*member) {
	if names(running) != names(d.ticking) {
		d.note(clocksRun, names(running))
	}
	d.ticking = running
}

func (d *director) heal() {
	d.link(allLinks)
	d.clocks(d.members...)
}

// hold delays messages, until the links change. They arrive at releaseMessages, whatever is cut then.
func (d *director) hold(from, to []*member) {
	d.note(messagesWait, names(from), names(to))
	d.holding = func(a, b *member) bool { return slices.Contains(from, a) && slices.Contains(to, b) }
}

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

// slow keeps the syncs of a node from ending, until it crashes or is fast again.
func (d *director) slow(m *member) {
	d.noteAt(m, diskStalls)
	d.bench.Slow(uint64(m.id))
}

// fast undoes slow.
func (d *director) fast(m *member) { d.bench.Fast(uint64(m.id)) }

func (d *director) crash(group ...*member) {
	for _, m := range group {
		d.bench.Crash(uint64(m.id), 0)
		d.fast(m)
	}
}

func (d *director) restart(group ...*member) {
	d.crash(group...)
	for _, m := range group {
		d.bench.Start(uint64(m.id))
	}
}

// shuffled returns the members in the order of the seed.
func (d *director) shuffled() []*member {
	all := slices.Clone(d.members)
	d.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all
}

// settle waits for a leader, and from stage 3 on for a write that all have. It returns the members, the leader first.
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

// forget lets an election timeout pass for some nodes, unheard. Before that they may refuse to vote (dissertation §4.2.3).
func (d *director) forget(voters ...*member) {
	d.connect()
	d.clocks(voters...)
	d.wait(d.timeouts(1))
}

// campaign runs only the clock of a candidate, until it has a role in a new term. What it has sent then is still under way.
func (d *director) campaign(role string, candidate *member, voters ...*member) bool {
	term := candidate.status.Term
	d.connect(append(voters, candidate)...)
	d.clocks(candidate)
	return d.until(d.timeouts(10), func() bool { return candidate.status.Role == role && candidate.status.Term > term })
}

func (d *director) elect(candidate *member, voters ...*member) bool {
	d.forget(voters...)
	return d.campaign("leader", candidate, voters...)
}

// send gives a request to one node, now. No other node gets it before the schedule has ended.
func (d *director) send(to *member, request node.Request) *operation {
	op := d.begin(request, to)
	op.pinned = true
	if !d.hasFailed() {
		d.attempt(op)
	}
	return op
}

// write asks for n puts, one after the other.
func (d *director) write(n int) {
	for range n {
		d.ask(d.put())
	}
}
