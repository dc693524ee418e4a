package judge

import (
	"slices"

	"insideetcd/labs/own/node"
)

// updateStatus stores the status s, which the node reported while handling the event cause. It also checks
// the rules that depend on a node's votes or its disk, since the simulator can see neither.
func (m *member) updateStatus(s node.Status, cause node.Event) {
	r := m.run
	if max(s.Term, s.Commit, s.Snapshot, len(s.Terms)) > maxNumber {
		r.fail(bounds, m.id, tooHigh, maxNumber)
		return
	}

	// The judge cannot tell which messages are votes. However, a leader must at least have heard from
	// enough peers in its term that it and those peers form a majority.
	if s.Term != m.status.Term {
		clear(m.heard)
		if cause.Message != nil {
			m.heard[cause.Message.From] = true
		}
	}
	if s.Role == "leader" && !r.isMajority(len(m.heard)+1) {
		r.fail(majority, m.id, notElected, s.Term, len(m.heard), r.plan.Nodes-1)
	}

	// The judge cannot count the entries in a message either, but it can see how much a follower's log grew.
	appended := lastIndex(s) - max(m.last(), s.Snapshot)
	if cause.Message != nil && s.Role == "follower" && appended > r.maxEntries {
		r.fail(bounds, m.id, tooManyEntries, appended, r.maxEntries)
	}

	before := m.status
	m.status = s
	m.checkTruncation(before)
	m.show(s)
	if term := termAt(m.shown, s.Commit); s.Commit > r.commit.index && term > 0 {
		r.commit = entryID{index: s.Commit, term: term}
	}
	m.checkReplication()
}

// show sets the status that the simulator sees. The simulator can check a committed entry only while the
// entry is in the log, but a node may commit and compact an entry in a single event. Therefore, if the
// snapshot in s merely replaces entries that the simulator has already seen, the snapshot is hidden from
// the simulator until the next tick.
func (m *member) show(s node.Status) {
	replaced := s.Snapshot - m.shown.Snapshot
	if replaced >= 0 && termAt(m.shown, s.Snapshot) == s.SnapshotTerm {
		s.Snapshot, s.SnapshotTerm = m.shown.Snapshot, m.shown.SnapshotTerm
		s.Terms = slices.Concat(m.shown.Terms[:replaced], s.Terms)
	}
	m.shown = s
}

// checkTruncation checks that the node has not removed an entry that its leader holds. The leader may have counted that
// entry toward a majority, so the removal is a bug even if no committed entry happens to be lost.
func (m *member) checkTruncation(before node.Status) {
	leader := m.run.leader()
	if !leader.leads() || leader == m || leader.status.Term != m.status.Term {
		return
	}

	for index := lastIndex(before); index > before.Snapshot; index-- {
		entry := entryID{index, termAt(before, index)}
		if termAt(leader.status, index) != entry.term {
			continue
		}
		if !m.holds(entry) {
			m.run.fail(truncation, m.id, wronglyRemoved, entry.index, entry.term, leader.id)
		}
		return
	}
}

// checkReplication checks that a majority of the nodes holds the last committed entry, either in the
// log or in a snapshot. For a node that is down, the check uses the last status that the node reported.
func (m *member) checkReplication() {
	r := m.run
	var holders []*member
	for _, other := range r.members {
		if other.holds(r.commit) {
			holders = append(holders, other)
		}
	}

	if r.commit.index > 0 && !r.isMajority(len(holders)) {
		r.fail(majority, m.id, notReplicated, r.commit.index, r.commit.term, names(holders), r.statuses())
	}
}

func (r *run) isMajority(nodes int) bool { return 2*nodes > r.plan.Nodes }

func lastIndex(s node.Status) int { return s.Snapshot + len(s.Terms) }

// termAt returns the term of the entry with the given index, or -1 if the status does not include it.
func termAt(s node.Status, index int) int {
	switch offset := index - s.Snapshot; {
	case offset == 0:
		return s.SnapshotTerm
	case offset < 0 || offset > len(s.Terms):
		return -1
	default:
		return s.Terms[offset-1]
	}
}
