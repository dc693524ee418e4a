// Package tracker records what a node knows about its cluster (book §3.1.5): the members and their
// roles ([Config]), how much of the leader's log each of them has ([Progress]), and the votes cast in
// an election. Package raft uses it to decide what to send, and to whom.
package tracker

import (
	"fmt"
	"strings"
)

// StateType is the mode in which a leader replicates its log to one member.
type StateType uint64

const (
	// StateProbe means that the leader does not know where the member's log matches its own. It
	// sends one message at a time until it finds out.
	StateProbe StateType = iota

	// StateReplicate means that the leader streams entries without waiting for each response.
	StateReplicate

	// StateSnapshot means that the leader has sent a snapshot, and sends no entries until the
	// snapshot has arrived or failed.
	StateSnapshot
)

var stateNames = [...]string{"StateProbe", "StateReplicate", "StateSnapshot"}

// String returns the constant's name.
func (s StateType) String() string {
	if int(s) < len(stateNames) {
		return stateNames[s]
	}
	return fmt.Sprintf("StateType(%d)", uint64(s))
}

// Progress is a leader's view of one member: how much of the log the member has, and how the leader is
// sending it the rest. Match and Next are called matchIndex and nextIndex in Figure 2 of the Raft paper.
//
//	                 the member accepts a probe
//	StateProbe ───────────────────────────────────────▶ StateReplicate
//	  ▲  │ ◀────────────────────────────────────────────     │
//	  │  │      it rejects entries, or is unreachable        │
//	  │  └───── Next has been compacted ───▶ StateSnapshot ◀─┘
//	  └──────── the snapshot arrived or failed ────┘
//
// Invariants (package raft checks P1 as it runs):
//
//	P1. Match < Next ≤ the leader's last index + 1.
//	P2. Match never decreases during the leader's term.
//	P3. PendingSnapshot is 0 except in StateSnapshot.
//	P4. Inflights is empty except in StateReplicate.
//	P5. sentCommit < Next, because a member cannot commit entries that it has not been sent.
type Progress struct {
	Match uint64 // the highest index up to which the member's log is known to match
	Next  uint64 // the index of the next entry to send
	State StateType

	// PendingSnapshot is the index of the snapshot that is on its way to the member.
	PendingSnapshot uint64

	// RecentActive reports whether the member has responded since the leader's last quorum check.
	RecentActive bool

	// ProbeSent reports whether a probe is waiting for its response. It is used only in StateProbe.
	ProbeSent bool

	Inflights *Inflights
	IsLearner bool

	// sentCommit is the commit index that the member will have once all the messages sent to it have
	// arrived. Knowing this index lets the leader skip messages that would tell the member nothing new.
	sentCommit uint64
}

// ResetState switches to the given state and forgets the messages in flight. Because those messages may
// have been lost, ResetState also clears sentCommit, the commit index that they would have given the member.
func (pr *Progress) ResetState(state StateType) {
	pr.State = state
	pr.ProbeSent = false
	pr.PendingSnapshot = 0
	pr.sentCommit = 0
	pr.Inflights.reset()
}

// ProbeAcked records that the member has responded, which allows the leader to send another probe.
func (pr *Progress) ProbeAcked() { pr.ProbeSent = false }

// BecomeProbe switches to StateProbe. The first probe starts with the entry after pr.Match or, if the
// member has just been sent a snapshot, with the entry after that snapshot.
func (pr *Progress) BecomeProbe() {
	snapshot := pr.PendingSnapshot // 0 if none was sent
	pr.ResetState(StateProbe)
	pr.Next = max(pr.Match, snapshot) + 1
	pr.sentCommit = snapshot
}

// BecomeReplicate switches to StateReplicate, starting with the first entry that the member lacks.
// Unlike ResetState, it remembers the commit index sent with the last probe or snapshot (up to
// pr.Match), because the member's response shows that the probe or snapshot arrived.
func (pr *Progress) BecomeReplicate() {
	commit := min(max(pr.sentCommit, pr.PendingSnapshot), pr.Match)
	pr.ResetState(StateReplicate)
	pr.Next = pr.Match + 1
	pr.sentCommit = commit
}

// BecomeSnapshot switches to StateSnapshot, to wait for the member to receive the snapshot at index.
func (pr *Progress) BecomeSnapshot(index uint64) {
	pr.ResetState(StateSnapshot)
	pr.PendingSnapshot = index
}

// MaybeUpdate records that the member has acknowledged the entries up to index n. It reports whether
// pr.Match has advanced, which is not the case for a stale or duplicate response.
func (pr *Progress) MaybeUpdate(n uint64) bool {
	pr.Next = max(pr.Next, n+1)
	if n <= pr.Match {
		return false
	}
	pr.Match = n
	pr.ProbeAcked()
	return true
}

// OptimisticUpdate records that the entries up to n have been sent, and assumes that they will arrive.
func (pr *Progress) OptimisticUpdate(n uint64) { pr.Next = n + 1 }

// SentCommit records that the member has been sent a message that lets it commit up to index n.
func (pr *Progress) SentCommit(n uint64) { pr.sentCommit = n }

// CanBumpCommit reports whether sending the commit index n would let the member commit more entries,
// assuming that it receives all the entries that have been sent to it.
func (pr *Progress) CanBumpCommit(n uint64) bool { return min(n, pr.Next-1) > pr.sentCommit }

// MaybeDecrTo moves Next back after the member has rejected an append message. The rejected argument
// is that message's Index, and hint is the highest index at which the logs might still match.
// MaybeDecrTo returns false, and changes nothing, if the rejection is stale or a duplicate.
func (pr *Progress) MaybeDecrTo(rejected, hint uint64) bool {
	if pr.State == StateReplicate {
		if rejected <= pr.Match {
			return false // the member has since accepted these entries
		}
		pr.Next = pr.Match + 1
		return true
	}

	if pr.Next-1 != rejected {
		return false // this is not the response to the current probe
	}
	pr.Next = max(pr.Match+1, min(rejected, hint+1))
	pr.ProbeAcked()
	return true
}

// IsPaused reports whether the leader has to wait before it sends the member more entries.
func (pr *Progress) IsPaused() bool {
	switch pr.State {
	case StateProbe:
		return pr.ProbeSent
	case StateReplicate:
		return pr.Inflights.Full()
	default:
		return true
	}
}

// String returns a one-line summary, such as "StateProbe match=3 next=4 learner paused inactive".
func (pr *Progress) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s match=%d next=%d", pr.State, pr.Match, pr.Next)
	if pr.IsLearner {
		b.WriteString(" learner")
	}
	if pr.IsPaused() {
		b.WriteString(" paused")
	}
	if pr.PendingSnapshot > 0 {
		fmt.Fprintf(&b, " pendingSnap=%d", pr.PendingSnapshot)
	}
	if !pr.RecentActive {
		b.WriteString(" inactive")
	}
	if n := pr.Inflights.Count(); n > 0 {
		fmt.Fprintf(&b, " inflight=%d", n)
		if pr.Inflights.Full() {
			b.WriteString("[full]")
		}
	}
	return b.String()
}

// ProgressMap maps the ID of each member to its Progress.
type ProgressMap map[uint64]*Progress

// String describes each member on a line of its own, in order of ID.
func (m ProgressMap) String() string {
	var b strings.Builder
	for _, id := range m.ids() {
		fmt.Fprintf(&b, "%d: %s\n", id, m[id])
	}
	return b.String()
}
