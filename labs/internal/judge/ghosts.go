package judge

import (
	"bytes"
	"slices"

	"insideetcd/ch02-raft/sim"
)

// A ghost is a message that is no longer in flight. The network may deliver it at any later time.
type ghost struct {
	sim.Flight
	role   string // the receiver's role when the message was due to arrive
	isLost bool
}

// replay delivers up to limit of a node's ghosts. It chooses the most recent ones that match, skipping duplicates.
func (d *director) replay(m *member, limit int, matches func(ghost) bool) {
	var chosen []ghost
	for _, g := range slices.Backward(m.ghosts) {
		isSame := func(other ghost) bool {
			return other.From == g.From && bytes.Equal(other.Body.(body), g.Body.(body))
		}
		if len(chosen) < limit && matches(g) && !slices.ContainsFunc(chosen, isSame) {
			chosen = append(chosen, g)
		}
	}
	if d.oneIn(2) {
		slices.Reverse(chosen)
	}

	m.isHaunted = true
	for _, g := range chosen {
		d.bench.Redeliver(g.Flight)
		d.endMove()
	}
	m.isHaunted = false
}

// haunt delivers old messages to a node. The judge cannot read them, so it guesses which ones might matter: those that
// were meant for the node's present role, those that were lost, or large ones, which may hold entries or a snapshot.
func (d *director) haunt(m *member) {
	if len(m.ghosts) == 0 {
		return
	}
	size := func(g ghost) int { return len(g.Body.(body)) }
	large := max(size(pick(d, m.ghosts...)), size(pick(d, m.ghosts...)))

	isOfKind := pick(d,
		func(g ghost) bool { return g.role == m.status.Role },
		func(g ghost) bool { return g.isLost },
		func(g ghost) bool { return size(g) >= large },
		func(ghost) bool { return d.oneIn(4) },
	)
	maxTerm := m.status.Term + pick(d, -1, 0, 0, maxNumber)
	d.replay(m, 12, func(g ghost) bool { return int(g.Term) <= maxTerm && isOfKind(g) })
}

// mislead delivers the replies that a leader received, or missed, when it led an earlier term.
func (d *director) mislead(m *member) {
	d.replay(m, 12, func(g ghost) bool { return g.role == "leader" && int(g.Term) < m.status.Term })
}

// probe sends a read to every node that believes that it leads, and to the node in focus. It then tempts all but the
// real leader to respond, with old messages from their own term.
func (d *director) probe() {
	for _, m := range d.members {
		if !m.leads() && m != d.focus {
			continue
		}
		op := d.send(m, everything)
		switch {
		case op.call == nil: // The node has responded or refused.
			d.end(op)
		case m != d.leader():
			d.replay(m, 12, func(g ghost) bool { return int(g.Term) == m.status.Term })
		}
	}
}
