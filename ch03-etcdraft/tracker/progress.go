// Package tracker has what a leader knows of its cluster: the members and their roles (Config), how
// far the log of each member is known to agree (Progress), and the votes of an election. See book
// §3.1.5. Package raft uses it to decide what to send.
package tracker

import (
	"fmt"
	"strings"
)

// StateType says how a leader sends to a member.
type StateType uint64

const (
	// StateProbe means one message at a time, until it is known where the logs agree.
	StateProbe StateType = iota
	// StateReplicate means messages are sent without waiting for responses.
	StateReplicate
	// StateSnapshot means no entries are sent until a snapshot has arrived.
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

// Progress is what a leader knows of one member's log (Raft figure 2: nextIndex and matchIndex) and
// how it sends to this member.
//
//	          first message, then a response that agrees
//	StateProbe ───────────────────────────────────────▶ StateReplicate
//	  ▲  │ ◀────────────────────────────────────────────    │
//	  │  │        a response that disagrees, or unreachable  │
//	  │  └──── the log before Next is gone ──▶ StateSnapshot ◀┘
//	  └──────── the snapshot arrived or failed ────┘
//
// Invariants, checked by raft at each change:
//
//	P1. Match < Next ≤ the leader's last index + 1.
//	P2. Match never decreases in the leader's term.
//	P3. PendingSnapshot is the index of the snapshot in StateSnapshot, otherwise 0.
//	P4. Inflights is empty outside StateReplicate.
//	P5. sentCommit < Next: a member cannot commit entries that were not sent to it.
type Progress struct {
	Match uint64 // the highest index up to which the member's log is known to match
	Next  uint64 // the index of the next entry to send
	State StateType

	PendingSnapshot uint64 // index of the snapshot that was sent

	// RecentActive reports whether the member has answered since the leader last checked its
	// quorum.
	RecentActive bool
	// ProbeSent reports whether a message was sent in StateProbe that is not answered yet.
	ProbeSent bool

	Inflights *Inflights
	IsLearner bool

	// sentCommit is the member's commit index after all messages to it have arrived.
	sentCommit uint64
}

// ResetState enters state with no messages in flight. Earlier messages, and the commit index in
// them, may be lost.
func (pr *Progress) ResetState(state StateType) {
	pr.State = state
	pr.ProbeSent = false
	pr.PendingSnapshot = 0
	pr.sentCommit = 0
	pr.Inflights.reset()
}

// ProbeAcked allows the next message in StateProbe: the member has answered.
func (pr *Progress) ProbeAcked() { pr.ProbeSent = false }

// BecomeProbe starts to search where the logs agree. After a snapshot they agree at least up to its
// index.
func (pr *Progress) BecomeProbe() {
	snapshot := pr.PendingSnapshot // 0 if none was sent
	pr.ResetState(StateProbe)
	pr.Next = max(pr.Match, snapshot) + 1
	pr.sentCommit = snapshot
}

// BecomeReplicate starts to send without waiting, from the first entry that the member lacks. The
// member has answered the last message or snapshot, so it knows the commit index in it, up to
// Match.
func (pr *Progress) BecomeReplicate() {
	commit := min(max(pr.sentCommit, pr.PendingSnapshot), pr.Match)
	pr.ResetState(StateReplicate)
	pr.Next = pr.Match + 1
	pr.sentCommit = commit
}

// BecomeSnapshot waits until the snapshot at index has arrived.
func (pr *Progress) BecomeSnapshot(index uint64) {
	pr.ResetState(StateSnapshot)
	pr.PendingSnapshot = index
}

// MaybeUpdate records that the member has all entries up to n, and reports whether Match has
// changed.
func (pr *Progress) MaybeUpdate(n uint64) bool {
	pr.Next = max(pr.Next, n+1)
	if n <= pr.Match {
		return false
	}
	pr.Match = n
	pr.ProbeAcked()
	return true
}

// OptimisticUpdate records that all entries up to n were sent.
func (pr *Progress) OptimisticUpdate(n uint64) { pr.Next = n + 1 }

// SentCommit records a message that lets the member commit up to n.
func (pr *Progress) SentCommit(n uint64) { pr.sentCommit = n }

// CanBumpCommit reports whether the commit index n would let the member commit more entries, once
// it has all that were sent to it.
func (pr *Progress) CanBumpCommit(n uint64) bool { return min(n, pr.Next-1) > pr.sentCommit }

// MaybeDecrTo records that the member has refused the entries after rejected, and that the logs may
// agree up to hint. It reports whether Next has changed: a response may be late, repeated or out of
// order.
func (pr *Progress) MaybeDecrTo(rejected, hint uint64) bool {
	if pr.State == StateReplicate {
		if rejected <= pr.Match {
			return false // an old response: the member has accepted these entries since
		}
		pr.Next = pr.Match + 1
		return true
	}
	if pr.Next-1 != rejected {
		return false // not the response to the current probe
	}
	pr.Next = max(pr.Match+1, min(rejected, hint+1))
	pr.ProbeAcked()
	return true
}

// IsPaused reports whether no entries may be sent to the member now.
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

// String shows the state, and what differs from the usual: StateProbe match=3 next=4 learner paused
// inactive.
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

// ProgressMap is the progress of each member.
type ProgressMap map[uint64]*Progress

// String shows one member a line, in ascending order.
func (m ProgressMap) String() string {
	var b strings.Builder
	for _, id := range m.ids() {
		fmt.Fprintf(&b, "%d: %s\n", id, m[id])
	}
	return b.String()
}
