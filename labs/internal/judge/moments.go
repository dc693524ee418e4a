package judge

import (
	"fmt"
	"strings"

	"insideetcd/labs/own/node"
)

// noteMoments counts what the node did in response to an event, such as changing its role or installing a snapshot.
// Each such thing is called a moment. before is the node's status before the event.
func (m *member) noteMoments(before node.Status, e node.Event, effects []node.Effect) {
	r, after := m.run, m.status
	note := func(happened bool, moment ...any) {
		if !happened {
			return
		}
		name := fmt.Sprint(moment...)
		r.moments[name]++
		if r.rarest == nil || r.moments[name] < r.rarestCount {
			r.rarest, r.rarestCount = m, r.moments[name]
		}
	}

	oldEnd := lastIndex(before)
	note(after.Role != before.Role, after.Role)
	note(after.Term > before.Term, "new term")
	note(after.Commit > before.Commit, "commit as ", after.Role)
	note(lastIndex(after) > oldEnd && !m.leads(), "append")
	note(termAt(after, oldEnd) != termAt(before, oldEnd), "replace entries ", after.Snapshot > oldEnd)
	note(after.Snapshot > before.Snapshot, "snapshot")

	// The judge cannot read files, but saving a snapshot takes different operations than saving an entry does.
	ops := ""
	for _, effect := range effects {
		if effect.Disk != nil && !strings.Contains(ops, effect.Disk.Op) {
			ops += effect.Disk.Op
		}
	}
	note(ops != "", "request ", ops)

	// Operations take effect only when the syncs before them have completed.
	if unsynced := m.unsyncedOps(); ops != "" || e.Synced != nil {
		note(unsynced != "", "execute ", unsynced)
	}
}

// unsyncedOps returns the kinds of the disk operations that have been executed since the last sync completed.
func (m *member) unsyncedOps() (kinds string) {
	for _, op := range m.diskOps {
		if op == "sync" {
			break
		}
		if !strings.Contains(kinds, op) {
			kinds += op
		}
	}
	return kinds
}

// awaitMoment keeps the cluster busy until a node goes through an interesting moment, and then focuses on that
// node. The less often a moment has occurred in this run, the more likely it is to be chosen.
func (d *director) awaitMoment() {
	isChosen := func() bool {
		m := d.rarest
		d.rarest = nil
		if m == nil || !d.oneIn(2+d.rarestCount) {
			return false
		}
		d.focus = m
		return true
	}

	d.rarest = nil
	for range 5 {
		if d.until(1, isChosen) {
			return
		}
		if d.Stage >= 3 && len(d.pending()) < d.check.clients {
			d.sendRandom(d.leader())
		}
	}
}

// awaitSnapshot keeps the cluster busy until the node in focus gets a new snapshot.
func (d *director) awaitSnapshot() {
	m, old := d.focus, d.focus.status.Snapshot
	d.keepBusy(func() bool { return m.status.Snapshot > old })
}

// keepBusy sends a request to the leader at every tick until done returns true, or it has sent a dozen.
func (d *director) keepBusy(done func() bool) {
	for range 12 {
		if d.until(1, done) {
			return
		}
		d.sendRandom(d.leader())
	}
}
