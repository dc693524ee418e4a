package judge

import (
	"slices"

	"insideetcd/final/node"
)

// A schedule is a script for a requirement that the search cannot check, because it holds only under particular
// conditions, or for the first thing that a student should get working in a stage.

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

// restarts cuts the power of all nodes three times, while they are idle.
func restarts(d *director) {
	for range 3 {
		all := d.settle()
		d.write(2)
		d.wait(1)
		d.restart(all...)
	}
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

// farBehind lets a node miss so many entries that it needs a snapshot, and then checks what that node knows.
func farBehind(d *director) {
	straggler := d.settle()[2]
	d.crash(straggler)

	// These writes overlap, so the second comes from a client that will not write again.
	d.begin(d.put(), d.leader())
	d.write(5)
	d.ask(node.Request{Op: "compact", Revision: 4})
	d.write(3 * d.snapshotEntries())

	d.restart(straggler)
	d.await(20, notCaughtUp, d.haveCaughtUp)
	if d.plan.Seed%2 == 0 {
		d.restart(straggler)
	}
	d.audit(straggler)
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
		d.connect()
		d.send(a, renewal)
		d.wait(6)
	default:
		d.elect(all[1], all[2])
		d.wait(leaseSeconds * ticksPerSecond / 2)
		d.send(a, renewal)
	}
}
