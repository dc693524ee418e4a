package judge

import (
	"bytes"
	"cmp"
	"math/bits"
	"slices"
	"strings"

	"insideetcd/ch02-raft/sim"
	"insideetcd/final/node"
)

// A moment summarizes what a node did in response to one event. It leaves out all numbers, so that, for example, every
// event in which a follower installs a snapshot is the same moment.
type moment struct {
	oldRole, role                            string
	term, length, lastTerm, commit, snapshot int // the direction in which each has changed
	responded, synced, ticked                bool
	diskOps                                  string // what the node last asked of its disk, if that work is unfinished
	syncs                                    int    // how many syncs are unfinished
}

// noteMoment counts the moment that the node has just been through. before is its status before the event.
func (m *member) noteMoment(before node.Status, e node.Event, effects []node.Effect) {
	s := m.status
	now := moment{
		oldRole:  before.Role,
		role:     s.Role,
		term:     cmp.Compare(s.Term, before.Term),
		length:   cmp.Compare(lastIndex(s), lastIndex(before)),
		lastTerm: cmp.Compare(termAt(s, lastIndex(before)), termAt(before, lastIndex(before))),
		commit:   cmp.Compare(s.Commit, before.Commit),
		snapshot: cmp.Compare(s.Snapshot, before.Snapshot),
		synced:   e.Synced != nil,
		ticked:   e.Tick,
		syncs:    min(m.syncs, 4),
	}
	for _, effect := range effects {
		now.responded = now.responded || effect.Respond != nil
		if effect.Disk != nil && !strings.Contains(now.diskOps, effect.Disk.Op) {
			now.diskOps += effect.Disk.Op
		}
	}
	if now.synced && now.diskOps == "" {
		now.diskOps = m.diskOps
	}
	m.diskOps = cmp.Or(now.diskOps, m.diskOps)

	r := m.run
	r.moments[now]++
	r.latest, r.familiarity = m, r.moments[now]
	r.usesPreVote = r.usesPreVote || s.Role == "pre-candidate"
	isRoutine := now == moment{oldRole: s.Role, role: s.Role, ticked: e.Tick, syncs: now.syncs}
	if isRoutine {
		r.latest = nil
	}
}

// lurk runs the cluster until a node goes through an interesting moment, and focuses on that node. The less often a
// moment has occurred, the more likely it is to be chosen.
func (d *director) lurk() {
	d.latest = nil
	d.until(2*d.plan.Rates.HeartbeatTicks, func() bool {
		m := d.latest
		d.latest = nil
		if m == nil || !d.oneIn(1+min(d.familiarity, 12)) {
			return false
		}
		d.focus = m
		return true
	})
}

// A ghost is a message that has been delivered or lost. The network may deliver it again at any later time.
type ghost struct {
	sim.Flight
	role string // the receiver's role at the time
}

// haunt delivers old messages to a node. The judge cannot read them, so it guesses which ones might matter: those that
// were meant for the node's present role, those of one size, or those from one sender.
func (d *director) haunt(m *member) {
	if len(m.ghosts) == 0 {
		return
	}
	example := pick(d, m.ghosts...)
	size := func(g ghost) int { return bits.Len(uint(len(g.Body.(body)))) }
	matches := pick(d,
		func(g ghost) bool { return g.role == m.status.Role },
		func(g ghost) bool { return g.role == m.status.Role && g.Term < uint64(m.status.Term) },
		func(g ghost) bool { return g.Term == uint64(m.status.Term) },
		func(g ghost) bool { return size(g) >= size(example) },
		func(g ghost) bool { return g.From == example.From },
	)

	var chosen []ghost
	for _, g := range slices.Backward(m.ghosts) {
		isSame := func(other ghost) bool { return other.From == g.From && bytes.Equal(other.Body.(body), g.Body.(body)) }
		if len(chosen) < 12 && matches(g) && !slices.ContainsFunc(chosen, isSame) && !d.oneIn(4) {
			chosen = append(chosen, g)
		}
	}
	if d.oneIn(2) {
		slices.Reverse(chosen)
	}
	if len(chosen) > 0 {
		d.noteAt(m, ghostsArrive)
	}
	for _, g := range chosen {
		d.bench.Redeliver(g.Flight)
	}

	// Sometimes let the senders see what the node makes of their messages.
	if linked := d.linked; d.oneIn(2) {
		d.link(func(from, to *member) bool { return from == m || linked(from, to) })
		d.wait(1)
	}
}
