package judge

import (
	"slices"

	"insideetcd/labs/own/node"
)

// Some bugs need several accidents at the same node, such as a snapshot from the leader and then a power failure, or a
// lost term and then another term in office. Independent random faults almost never line up in this way. This
// file therefore plans a series of accidents for the node in focus. Each accident is a situation, which the director
// brings about on purpose, followed by a fault. It may take place in difficult circumstances, such as a stalled disk or
// an election that is still open. All three are drawn at random, so any combination occurs in some runs.

// situations lists what the node in focus can be made to go through. The last action of each is the one in which the
// node's state changes, and it returns as soon as that has happened.
var situations = [][]string{
	{"fall behind", "rejoin"},
	{"fall behind", "rejoin"},
	{"include", "await snapshot"},
	{"include", "commit"},
	{"take over", "commit"},
	{"take over", "strand entries", "fall behind", "rejoin"},
	{"take over", "strand entries", "fall behind", "take over", "commit"},
}

// accidents plans a few accidents in a row for one node. A situation that is listed twice is twice as likely.
func (p *planner) accidents() {
	p.add("refocus")
	p.maybe(2, "include", "load")
	for range 2 + p.IntN(3) {
		p.accident()

		// The node has to work with whatever state it has now, before a later snapshot can repair that state.
		p.maybe(3, "include", "commit", "crash")
		p.maybe(4, "recover")
	}
	p.maybe(3, "audit")
}

// accident plans one situation, the circumstances in which its last action takes place, and the fault that follows.
func (p *planner) accident() {
	situation := pick(p, situations...)
	last := situation[len(situation)-1]
	p.add(situation[:len(situation)-1]...)

	switch {
	case p.oneIn(5):
		// The node must not promise anything that it would lose here.
		p.add("stall disk", last, "wait", "crash")
	case p.stage >= 5 && p.nodes == 3 && p.oneIn(2):
		// The node has just voted, and must still know that when a rival's request arrives. In a larger cluster, the
		// other voters would hide a second vote.
		p.add("ask focus", "add rivals", "vote", last, "sync")
		p.maybe(2, "sync")
		p.add(pick(p, "crash", "crash", "crash", "replay"), "vote")
	case p.stage >= 5 && p.oneIn(2):
		// Large messages are slow, and are out of date when they arrive.
		p.add("limit size", last, "replay backlog", "commit", "wait", "lift limit")
		p.strike()
	default:
		p.add(last)
		p.strike()
	}
}

// strike usually plans a fault for the node in focus.
func (p *planner) strike() {
	p.add(pick(p, []string{"sync", "crash"}, []string{"sync", "crash"}, []string{"replay"}, nil)...)
}

// fallBehind cuts off the node in focus, and lets the others continue without it. They elect a new leader if they need
// one. Usually they go so far that the node will need a snapshot.
func (d *director) fallBehind() {
	m, others := d.focus, d.others(d.focus)
	for _, other := range others {
		d.resumeDisk(other)
	}
	if leader := d.leader(); leader == m || !leader.leads() {
		// The successor's voters are the nodes that know least, so the node's latest entries will probably be replaced.
		slices.SortStableFunc(others, compareLogs)
		d.elect(others[d.plan.Nodes/2], others[:d.plan.Nodes/2]...)
	}

	leader := d.leader()
	d.connect(others...)
	d.clocks(leader)
	if d.Stage >= 5 && (!m.leads() || d.oneIn(2)) {
		end := pick(d, m.status.Commit, m.last())
		d.keepBusy(func() bool { return leader.status.Snapshot > end })
	}
	d.commitWrite()
}

// include makes the node in focus part of a bare majority around the leader.
func (d *director) include() { d.connectLeader(d.leader(), d.focus, d.plan.Nodes/2+1) }

// rejoin includes the node in focus again, and returns as soon as it has a new snapshot or the leader's whole log.
func (d *director) rejoin() {
	m, old := d.focus, d.focus.status.Snapshot
	d.include()
	d.until(d.timeouts(1), func() bool { return m.status.Snapshot > old || !m.isBehind(d.leader()) })
}

// takeOver makes the node in focus the leader of a bare majority. It returns before the node has told anyone.
func (d *director) takeOver() {
	m := d.focus
	if m.leads() && m == d.leader() {
		return
	}

	// The node inherits these writes without knowing whether they are committed.
	for range d.IntN(3) {
		d.send(d.leader(), d.generator.write(d.key()))
	}
	d.catchUp(m)
	d.elect(m, d.others(m)[:d.plan.Nodes/2]...)
}

// strandEntries makes the node in focus append entries that it cannot commit. Sometimes it waits for a lease to expire,
// because that is an entry which no client will ever send again.
func (d *director) strandEntries() {
	m := d.focus
	if d.oneIn(2) {
		d.commitWrite()
	}
	d.connectLeader(m, m, d.plan.Nodes/2)
	for range pick(d, 1, 3, 8) {
		d.send(m, d.generator.write(d.key()))
	}
	d.wait(d.plan.Rates.HeartbeatTicks)

	if last := m.last(); d.history.HasLeasedKeys() && d.oneIn(2) {
		d.until(leaseSeconds*ticksPerSecond, func() bool { return m.last() > last })
	}
}

// holdLease lets time pass at the leader and at the node in focus, while a client keeps a lease alive. Most other
// actions stop the followers' clocks, so their leases never get old.
func (d *director) holdLease() {
	d.include()
	d.clocks(slices.Compact([]*member{d.leader(), d.focus})...)
	for range 1 + d.IntN(5) {
		d.wait(1 + d.IntN(heldLeaseSeconds*ticksPerSecond/3))
		d.renewLease()
	}
}

// heldLeaseSeconds is the TTL of the held lease. It is long enough for the lease to outlast an election.
const heldLeaseSeconds = 6

// renewLease renews the held lease. If there is none, or it has ended, renewLease gets a new one and gives it a key.
func (d *director) renewLease() {
	if d.heldLease != 0 {
		renewal := d.try(node.Request{Op: "keepalive", Lease: d.heldLease})
		if renewal.succeeded() || !renewal.isAnswered() {
			return
		}
	}

	if grant := d.try(d.grant(heldLeaseSeconds)); grant.succeeded() {
		d.heldLease = grant.request.Lease
		d.try(node.Request{Op: "put", Key: "l/0", Lease: d.heldLease})
	}
}

// syncSome completes some of the syncs that the node in focus has requested, which may be none or all of them.
func (d *director) syncSome() {
	for range d.IntN(d.focus.syncs + 1) {
		d.focus.endSync()
	}
}
