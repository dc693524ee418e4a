package judge

import (
	"bytes"
	"slices"

	"insideetcd/ch02-raft/sim"
)

// These constants limit the number of old messages that one action delivers to a node.
const (
	maxReplayed = 12
	maxBacklog  = 60 // higher, because a backlog is of little use without its beginning
)

// An oldMessage is a message that has already been delivered or lost. Raft has to tolerate delays and duplicates,
// so the network may still deliver it at any later time.
type oldMessage struct {
	sim.Flight
	role   string // the receiver's role when the message was due to arrive
	isLost bool
}

func (old oldMessage) size() int { return len(old.Body.(body)) }

// equals reports whether two messages have the same sender and the same content.
func (old oldMessage) equals(other oldMessage) bool {
	return other.From == old.From && bytes.Equal(other.Body.(body), old.Body.(body))
}

// isTooLarge reports whether the network would lose a message to the node because of its size.
func (m *member) isTooLarge(f sim.Flight) bool {
	return m.maxSize > 0 && len(f.Body.(body)) > m.maxSize
}

// recent returns up to limit old messages to the node, newest first. It chooses the most recent ones that match,
// skipping duplicates.
func (m *member) recent(limit int, matches func(oldMessage) bool) (chosen []oldMessage) {
	for _, old := range slices.Backward(m.oldMessages) {
		if len(chosen) < limit && matches(old) && !slices.ContainsFunc(chosen, old.equals) {
			chosen = append(chosen, old)
		}
	}
	return chosen
}

// replay delivers the messages that [member.recent] chooses, either in their original order or in reverse.
func (d *director) replay(m *member, limit int, matches func(oldMessage) bool) {
	chosen := m.recent(limit, matches)
	if d.oneIn(2) {
		slices.Reverse(chosen)
	}
	d.redeliver(chosen)
}

// redeliver delivers the given old messages, each in a move of its own.
func (d *director) redeliver(chosen []oldMessage) {
	for _, old := range chosen {
		d.deliverOld(old.Flight)
		d.endMove()
	}
}

// deliverOld delivers a message that has already been delivered or lost. It begins a new step of the recording, because
// the step's caption says that its message is old.
func (d *director) deliverOld(f sim.Flight) {
	d.collectViolation()
	d.recordStep()

	to := d.members[f.To-1]
	to.isReplaying = true
	d.bench.Redeliver(f)
	to.isReplaying = false
}

// replaySome delivers a selection of old messages to a node. The judge cannot read them, so it guesses which ones might
// matter: those that were meant for the node's present role, those that were lost, or large ones, which may hold
// entries or a snapshot.
func (d *director) replaySome(m *member) {
	if len(m.oldMessages) == 0 {
		return
	}
	large := max(pick(d, m.oldMessages...).size(), pick(d, m.oldMessages...).size())

	mightMatter := pick(d,
		func(old oldMessage) bool { return old.role == m.status.Role },
		func(old oldMessage) bool { return old.isLost },
		func(old oldMessage) bool { return old.size() >= large },
		func(oldMessage) bool { return d.oneIn(4) },
	)
	maxTerm := m.status.Term + pick(d, -1, 0, 0, maxNumber)
	d.replay(m, maxReplayed, func(old oldMessage) bool { return int(old.Term) <= maxTerm && mightMatter(old) })
}

// replayToLeader delivers the replies that the leader received, or missed, when it led an earlier term.
func (d *director) replayToLeader() {
	leader := d.leader()
	d.replay(leader, maxReplayed, func(old oldMessage) bool {
		return old.role == "leader" && int(old.Term) < leader.status.Term
	})
}

// replayLast delivers the last messages that were lost between two nodes, if they are from the sender's current term.
func (d *director) replayLast(from, to *member) {
	d.replay(to, 2, func(old oldMessage) bool {
		return old.isLost && int(old.From) == from.id && int(old.Term) == from.status.Term
	})
}

// limitSize makes the network lose all large messages to the node in focus, as a link with a wrong MTU does. The
// judge does not know what is large for this node, so it guesses from the messages so far.
func (d *director) limitSize() {
	if m := d.focus; len(m.oldMessages) > 0 {
		d.setMaxSize(m, pick(d, m.oldMessages...).size()*pick(d, 3, 4, 6))
	}
}

// replayBacklog delivers the messages that the node in focus has missed in the leader's term, in their original order.
// It leaves out those that are too large.
func (d *director) replayBacklog() {
	m, term := d.focus, d.leader().status.Term
	backlog := m.recent(maxBacklog, func(old oldMessage) bool {
		return old.isLost && int(old.Term) == term && !m.isTooLarge(old.Flight)
	})
	slices.Reverse(backlog)
	d.redeliver(backlog)
}

// liftLimit undoes [director.limitSize], and delivers the large messages, which small ones have overtaken by now.
func (d *director) liftLimit() {
	m := d.focus
	large := m.recent(maxReplayed, func(old oldMessage) bool { return old.isLost && m.isTooLarge(old.Flight) })
	d.setMaxSize(m, 0)
	d.redeliver(large)
}

// provokeStaleRead sends a read to every node that believes that it leads, and to the node in focus. Except for the
// real leader, each of them then receives old messages from its current term, which it could mistake for a
// confirmation that its data is up to date.
func (d *director) provokeStaleRead() {
	for _, m := range d.members {
		if !m.leads() && m != d.focus {
			continue
		}
		op := d.send(m, everything)
		switch {
		case op.call == nil: // The node has responded or refused.
			d.end(op)
		case m != d.leader():
			d.replay(m, maxReplayed, func(old oldMessage) bool { return int(old.Term) == m.status.Term })
		}
	}
}
