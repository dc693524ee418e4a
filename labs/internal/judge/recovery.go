package judge

import (
	"math/rand/v2"

	"insideetcd/ch02-raft/sim"
	"insideetcd/labs/own/node"
)

// checkRecovery runs the second phase of every run. It ends the faults, after which the cluster must provide
// everything that is required in the student's current stage.
func (d *director) checkRecovery() {
	d.recovering = true
	d.Rand = rand.New(rand.NewPCG(d.plan.Seed, 3))
	if d.check.faults {
		// If a minority stays down, the cluster needs every remaining node, which exposes any that is stuck.
		if d.oneIn(3) {
			d.crash(d.others(d.focus)[:(d.plan.Nodes-1)/2]...)
		}
		d.note(faultsEnd)
	}
	d.endFaults()

	if d.Stage == 2 { // this stage has elections, but no clients
		d.awaitStableLeader()
		return
	}

	// The nodes must catch up without the help of new writes.
	if d.Stage > 1 {
		d.await(recoveryTimeouts, notCaughtUp, d.haveCaughtUp)
	}
	d.finishRequests()
	if d.Stage == 1 { // this stage has a single node, without Raft
		return
	}

	if d.check.faults {
		d.audit(d.focus)
	}
	committed := d.commit.index
	d.ask(d.put())
	d.await(recoveryTimeouts, noCommit, func() bool { return d.commit.index > committed })
	d.await(recoveryTimeouts, leaseLives, d.history.isSettled)
	d.ask(everything)

	// The other nodes and the watches must catch up.
	d.await(recoveryTimeouts, notCaughtUp, d.haveCaughtUp)
	d.await(recoveryTimeouts, noSnapshot, d.haveCompacted)
	if d.Stage >= 6 { // the stage that introduces serializable reads
		for _, m := range d.running() {
			d.readState(m)
		}
	}
	d.await(recoveryTimeouts, eventsMissing, d.watchesAreComplete)
}

// endFaults repairs the network, the clocks and the disks.
func (d *director) endFaults() {
	d.rates = sim.Rates{Ordered: true}
	d.heal()
	for _, m := range d.members {
		d.resumeDisk(m)
		d.setMaxSize(m, 0)
	}
}

// recoverBriefly suspends the faults until all nodes have caught up. That finds a follower that its leader has given
// up on, before the next election can rescue it.
func (d *director) recoverBriefly() {
	d.endFaults()
	d.await(recoveryTimeouts, notCaughtUp, d.haveCaughtUp)
	d.await(recoveryTimeouts, eventsMissing, d.watchesAreComplete)
	d.rates = d.plan.Rates
}

// auditBriefly suspends the faults to audit the node in focus.
func (d *director) auditBriefly() {
	d.endFaults()
	d.finishRequests()
	d.audit(d.focus)
	d.rates = d.plan.Rates
}

// finishRequests waits until every request other than a watch has been answered.
func (r *run) finishRequests() {
	r.resumeRetries()
	ticks := r.timeouts(2 * recoveryTimeouts)
	if !r.until(ticks, func() bool { return r.unfinished() == nil }) {
		r.fail(liveness, 0, unanswered, r.unfinished(), ticks, r.statuses())
	}
}

// audit tries to make m the leader, because damage to a follower's store is invisible until then. It then asks about
// everything that a store has to remember: each client's last write, the old revisions, and the last compaction.
func (d *director) audit(m *member) {
	if m.process != nil && m != d.leader() {
		d.await(recoveryTimeouts, notCaughtUp, d.haveCaughtUp)
		d.elect(m, d.others(m)...)
		d.heal()
	}

	for _, op := range d.written {
		d.repeatLastWrite(op, d.leader())
	}
	d.finishRequests()

	compacted := d.history.compacted(never)
	for _, revision := range []int64{compacted - 1, compacted, d.revision()} {
		old := everything
		old.Revision = max(1, revision)
		d.ask(old)
	}
	if d.check.level >= watches {
		d.begin(node.Request{Op: "watch", Key: "\x00", End: "\x00", Revision: max(1, compacted)}, m)
	}
}

// awaitStableLeader waits until the nodes have agreed on a leader for three election timeouts in a row.
func (r *run) awaitStableLeader() {
	since := r.now()
	r.await(recoveryTimeouts, noLastingLeader, func() bool {
		if r.agreed() == nil {
			since = r.now()
		}
		return r.now()-since > int64(r.timeouts(3))*sim.Tick
	})
}

// readState reads a node's whole store with a serializable range request, whose response is checked like
// any other. readState retries until the store has reached the highest revision that clients have seen.
func (r *run) readState(m *member) {
	const maxRetries = 10
	request := everything
	request.Serializable = true

	for retries := 0; !r.hasFailed(); retries++ {
		op := r.begin(request, m)
		op.pinned = true
		r.awaitResponse(op)
		if r.hasFailed() || op.response.Revision >= op.floor {
			return
		}

		if retries == maxRetries {
			r.fail(liveness, m.id, storeBehind, op.response.Revision, op.floor)
		}
		r.wait(r.timeouts(1))
	}
}
