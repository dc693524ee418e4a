package judge

import (
	"slices"
	"strings"

	"insideetcd/final/node"
)

// The schedules reach in one run what chance needs thousands of seeds for. They check little themselves: invariants and
// history do that after each event. a is the first leader, unless a schedule says otherwise.

func one(m *member) []*member { return []*member{m} }

// calm: a leader that reaches a majority stays.
func calm(d *director) {
	all := d.settle()
	term := all[0].status.Term
	d.wait(d.timeouts(10))
	d.crash(all[1])
	d.wait(d.timeouts(10))
	d.keeps(all[0], term)
}

func (d *director) keeps(leader *member, term int) {
	if !leader.leads() || leader.status.Term != term {
		d.fail(stability, leader.id, deposed, term, d.statuses())
	}
}

// failover: leaders crash as long as a majority is left, each just after it has acknowledged a write. The rest elects no one.
func failover(d *director) {
	d.settle()
	for range d.plan.Nodes / 2 {
		if d.Stage >= 3 {
			d.write(2)
		}
		d.crash(d.leader())
		if 2*len(d.running()) > d.plan.Nodes {
			d.connect() // the followers do not learn of the last commit
			d.wait(1)
			d.heal()
			d.await(20, noLeader, func() bool { return d.agreed() != nil })
			d.await(20, notCaughtUp, d.haveCaughtUp)
		}
	}
	d.connect(d.running()[:d.plan.Nodes/2]...)
	d.wait(d.timeouts(5))
}

// twoCandidates: a and b ask c for its vote in the same term. From stage 4 on, c restarts between the two.
func twoCandidates(d *director) {
	all := d.shuffled()
	a, b, c := all[0], all[1], all[2]
	d.forget(c)
	d.campaign("candidate", b, c)
	d.hold(one(b), one(c))
	d.wait(1)
	d.campaign("candidate", a, c)
	if d.Stage >= 4 && d.plan.Seed%2 == 0 {
		d.slow(c)
	}
	if d.until(2, a.leads); d.Stage >= 4 {
		d.restart(c)
		d.forget(c)
	}
	d.connect(b, c)
	d.releaseMessages()
	d.wait(1)
}

// lateVotes: the votes for a arrive when it is a candidate in the next term, which b has won.
func lateVotes(d *director) {
	all := d.shuffled()
	a, b, c := all[0], all[1], all[2]
	d.forget(b, c)
	d.campaign("candidate", a, b, c)
	d.hold(all, one(a))
	d.wait(1)
	d.campaign("candidate", a, b, c)
	d.campaign("leader", b, c)
	d.releaseMessages()
}

// figure8 is Figure 8 of the paper, for three nodes: an entry of an old term reaches a majority, and is then replaced.
func figure8(d *director) {
	all := d.settle()
	a, b, c := all[0], all[1], all[2]
	d.connect()
	d.send(a, d.put())
	old := a.last()
	d.elect(b, c)
	d.connect()
	d.send(b, d.put())
	d.elect(a, c)
	d.until(d.timeouts(1), func() bool { return c.last() >= old })
	d.link(func(from, to *member) bool { return from == c && to == a })
	d.wait(1)
	d.elect(b, c)
}

// staleReply: b acknowledges entries that are then replaced. Its replies arrive when a leads again, with other entries.
func staleReply(d *director) {
	all := d.settle()
	a, b, c, rest := all[0], all[1], all[2], all[3:]
	writeAt := func(m *member, n int) {
		for range n {
			d.send(m, d.put())
		}
		d.wait(d.timeouts(1) / 2)
	}
	d.connect(a, b)
	d.clocks(a)
	d.hold(one(b), one(a))
	writeAt(a, 4)
	d.elect(c, rest...)
	d.connect(c, a)
	writeAt(c, 1)
	d.elect(a, rest...)
	d.connect(a, rest[0])
	writeAt(a, 3)
	d.releaseMessages()
}

// deposedLeader: a is paused while b is elected and writes. Then a is asked, and gets replies from before its pause.
// At last it campaigns, with the longest log.
func deposedLeader(d *director) {
	all := d.settle()
	a, b, c := all[0], all[1], all[2]
	d.hold(all, one(a))
	d.wait(d.plan.Rates.HeartbeatTicks + 1)
	d.elect(b, c)
	d.until(d.timeouts(1), d.send(b, d.put()).isAnswered)
	d.send(a, everything)
	d.releaseMessages()
	for range 4 {
		d.send(a, d.put())
	}
	d.elect(a, c)
}

// newLeader: b is asked to read before it can know what a has committed.
func newLeader(d *director) {
	all := d.settle()
	b, c := all[1], all[2]
	d.write(1)
	d.forget(c)
	d.campaign("candidate", b, c)
	d.slow(b)
	d.until(2, b.leads)
	d.until(d.timeouts(1)/2, d.send(b, everything).isAnswered)
	d.fast(b)
}

// restarts: the power fails for all nodes, while they are idle or while they write records of more than a sector.
func restarts(writing bool) func(*director) {
	return func(d *director) {
		for range 3 {
			all := d.settle()
			d.write(2)
			for _, m := range all {
				if writing {
					d.slow(m)
				}
			}
			for i := 0; writing && i < 2; i++ {
				long := d.put()
				long.Value += strings.Repeat(".", 700)
				d.send(all[0], long)
			}
			d.wait(1)
			d.restart(all...)
			d.resumeRetries()
		}
	}
}

// unsynced: only a and b are connected, and the sync of one of them does not end. That one loses power, and votes for c.
func unsynced(d *director) {
	all := d.settle()
	a, victim, c := all[0], all[d.plan.Seed%2], all[2]
	d.connect(a, all[1])
	d.slow(victim)
	d.until(d.timeouts(1)/2, d.send(a, d.put()).isAnswered)
	d.restart(victim)
	d.elect(c, victim)
}

// syncs: a write costs few syncs and bytes, however long the log is. An idle cluster costs none.
func syncs(d *director) {
	const writes, mostSyncs, mostBytes = 20, 3, 1024
	all := d.settle()
	d.write(60)
	d.resetUsage()
	d.write(writes)
	for _, m := range all {
		if m.usage.syncs > writes*mostSyncs || m.usage.bytes > writes*mostBytes {
			d.fail(bounds, m.id, tooExpensive, writes, m.usage.syncs, m.usage.bytes, mostSyncs, mostBytes)
		}
	}
	d.writesNothing(func() { d.wait(d.timeouts(3)) })
}

func (d *director) resetUsage() {
	for _, m := range d.members {
		m.usage = usage{}
	}
}

func (d *director) writesNothing(during func()) {
	d.wait(d.timeouts(1))
	d.resetUsage()
	last := d.leader().last()
	during()
	for _, m := range d.members {
		if m.usage.operations > 0 || m.last() > last {
			d.fail(bounds, m.id, needlessWrites, m.usage.operations, m.last()-last)
		}
	}
}

// boundedDisk: with the same keys and regular compactions, disk and log stop growing, also while a follower is down.
func boundedDisk(d *director) {
	all := d.settle()
	d.crash(all[2])
	var sizes [3][2]int64 // the greatest in each third, of the two nodes
	for i := range 240 {
		if d.write(1); i%10 == 0 {
			d.ask(node.Request{Op: "compact", Revision: d.history.Head()})
		}
		for n, m := range all[:2] {
			sizes[i/80][n] = max(sizes[i/80][n], m.files.Bytes())
		}
	}
	for n, m := range all[:2] {
		if most := 3 * int(d.plan.Rates.CompactEvery); 2*sizes[2][n] > 3*sizes[0][n] || len(m.status.Terms) > most {
			d.fail(bounds, m.id, growing, sizes[0][n], sizes[2][n], len(m.status.Terms), most)
		}
	}
	d.restart(all...)
}

// farBehind: c gets a snapshot, and then leads. It must know all that the entries would have told it.
func farBehind(d *director) {
	all := d.settle()
	a, b, c := all[0], all[1], all[2]
	d.crash(c)
	lost := d.begin(d.put(), a)
	lost.repeat, lost.pinned = true, true
	d.until(d.timeouts(1), lost.isAnswered)
	d.write(5)
	d.ask(node.Request{Op: "compact", Revision: 4})
	d.write(3 * int(d.plan.Rates.CompactEvery))
	d.restart(c)
	if d.await(20, notCaughtUp, d.haveCaughtUp); d.plan.Seed%2 == 0 {
		d.restart(c)
	}
	d.elect(c, b)
	d.heal()
	d.resumeRetries()
	for _, revision := range []int64{3, 4, 9} {
		old := everything
		old.Revision = revision
		d.ask(old)
	}
}

// snapshotCut: the power of b fails at one of the first syncs of its second snapshot. Only a has all that b has.
func snapshotCut(d *director) {
	all := d.settle()
	a, b, c := all[0], all[1], all[2]
	d.connect(a, b)
	d.clocks(a, b)
	left := int(d.plan.Seed % 3)
	b.stall = func() bool {
		if b.status.Snapshot > int(d.plan.Rates.CompactEvery)*3/2 {
			left--
		}
		return left < 0
	}
	for i := 0; i < 50 && left >= 0; i++ {
		d.until(d.timeouts(1)/2, d.send(a, d.put()).isAnswered)
	}
	d.restart(b)
	d.elect(c, b)
}

// cheapReads: reads change no log and no disk, and a serializable one needs no other node.
func cheapReads(d *director) {
	all := d.settle()
	d.writesNothing(func() {
		for i := range 12 {
			d.awaitResponse(d.begin(everything, all[i%len(all)]))
		}
	})
	d.connect()
	for _, m := range all {
		d.readState(m)
	}
}

// returning: b is cut off for long, and then reaches the other follower before it reaches the leader.
func returning(d *director) {
	all := d.settle()
	a, b, term := all[0], all[1], all[0].status.Term
	d.connect(slices.Delete(slices.Clone(all), 1, 2)...)
	d.wait(d.timeouts(6))
	d.link(func(from, to *member) bool { return from != a && to != a || from != b && to != b })
	d.wait(d.timeouts(3))
	d.heal()
	d.wait(d.timeouts(3))
	d.keeps(a, term)
}

const leaseSeconds = 5

// leasedKeys settles a cluster, and gives two keys a lease. It returns the members and a renewal.
func (d *director) leasedKeys() ([]*member, node.Request) {
	all := d.settle()
	d.observe()
	id := d.ask(d.grant(leaseSeconds)).request.Lease
	for _, key := range []string{"l/2", "l/1"} { // no other put overwrites them
		put := d.put()
		put.Key, put.Lease = key, id
		d.ask(put)
	}
	return all, node.Request{Op: "keepalive", Lease: id}
}

// renewals: a lease lives while it is renewed. Then the leader or all nodes may crash. Otherwise it ends in time.
func renewals(d *director) {
	all, renewal := d.leasedKeys()
	for range 6 {
		d.wait(leaseSeconds * ticksPerSecond / 3)
		d.write(3)
		d.ask(renewal)
	}
	switch d.plan.Seed % 3 {
	case 0:
		d.crash(all[0])
	case 1:
		d.write(2 * int(d.plan.Rates.CompactEvery))
		d.restart(all...)
	default:
		d.await(leaseSeconds*ticksPerSecond/d.timeouts(1)+2, leaseLives, d.history.isSettled)
	}
}

// lateRenewal: a renewal meets the expiry: just after it, just before it, or at a leader that has been deposed.
func lateRenewal(d *director) {
	all, renewal := d.leasedKeys()
	a, last := all[0], all[0].last()
	switch d.plan.Seed % 3 {
	case 0:
		d.until(2*leaseSeconds*ticksPerSecond, func() bool { return a.last() > last })
		d.send(a, renewal)
	case 1:
		d.wait(leaseSeconds*ticksPerSecond - 3)
		d.hold(one(a), all)
		d.send(a, renewal)
		d.wait(6)
	default:
		d.elect(all[1], all[2])
		d.wait(leaseSeconds * ticksPerSecond / 2)
		d.send(a, renewal)
	}
}
