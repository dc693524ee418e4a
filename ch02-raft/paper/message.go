package paper

import "fmt"

// A Message is the request or the reply of one of the Raft paper's RPCs. Because requests and replies
// are separate messages, a server never blocks waiting for a reply. Any message may be lost, duplicated
// or delayed. Once a message has been sent, neither it nor anything it points to may be modified.
type Message struct {
	From, To uint64
	Term     uint64 // the sender's currentTerm, except that a granted pre-vote echoes the request's term
	Body     Body
}

// A Body is the content of a message. It is a pointer to one of the request or reply types below.
type Body interface {
	Kind() Kind
	String() string
	wellFormed(m Message) bool
}

// Kind identifies the type of a [Body]. A Kind also serves as the second index into the handlers table.
type Kind uint8

// These are the kinds of messages. Those from the Raft paper come first, followed by those from
// Ongaro's dissertation.
const (
	KindRequestVote Kind = iota
	KindRequestVoteReply
	KindAppendEntries
	KindAppendEntriesReply
	KindInstallSnapshot
	KindInstallSnapshotReply
	KindPreVote
	KindPreVoteReply
	KindReadIndex
	KindReadIndexReply
	KindTimeoutNow
	kinds
)

var kindNames = [kinds]string{
	"RequestVote", "RequestVoteReply", "AppendEntries", "AppendEntriesReply",
	"InstallSnapshot", "InstallSnapshotReply", "PreVote", "PreVoteReply",
	"ReadIndex", "ReadIndexReply", "TimeoutNow",
}

// String returns the name of the message type.
func (k Kind) String() string { return kindNames[k] }

// RequestVote is sent by a candidate to ask for a vote (Raft §5.2; Figure 2, RequestVote RPC).
type RequestVote struct {
	// LastLogIndex and LastLogTerm identify the candidate's last entry (Raft §5.4.1).
	LastLogIndex, LastLogTerm uint64

	// Transfer is set if the leader itself asked for this election. Servers may then vote even though
	// they have recently heard from that leader (dissertation §4.2.3).
	Transfer bool
}

// RequestVoteReply is the reply to [RequestVote].
type RequestVoteReply struct {
	VoteGranted bool
}

// AppendEntries is sent by the leader to replicate entries. It also serves as the heartbeat, in which
// case it may carry no entries (Raft §5.2, §5.3; Figure 2, AppendEntries RPC).
type AppendEntries struct {
	PrevLogIndex, PrevLogTerm uint64
	Entries                   []Entry // shared with the sender's log, so it must not be modified
	LeaderCommit              uint64
	Stamp                     Stamp
}

// AppendEntriesReply is the reply to [AppendEntries]. In the paper, the RPC mechanism tells the
// leader which request a reply belongs to. Here the reply has to carry that information itself.
type AppendEntriesReply struct {
	Success bool

	// On success, the follower's log matches the leader's up to MatchIndex.
	MatchIndex uint64

	// On failure, these fields help the leader find where the logs diverge (see the end of §5.3).
	PrevLogIndex  uint64 // copied from the rejected request
	ConflictIndex uint64 // index from which the leader should try next
	ConflictTerm  uint64 // term of the conflicting entry, or 0 if the follower's log is too short

	Stamp Stamp
}

// InstallSnapshot carries the leader's snapshot to a follower that needs entries which the leader has
// already compacted (Raft §7, Figure 13). Unlike in the paper, the snapshot is not split into chunks.
type InstallSnapshot struct {
	Snapshot Snapshot
	Stamp    Stamp
}

// InstallSnapshotReply is the reply to [InstallSnapshot].
type InstallSnapshotReply struct {
	MatchIndex uint64
	Stamp      Stamp
}

// PreVote asks whether a RequestVote in the next term would be granted (dissertation §9.6).
type PreVote struct {
	LastLogIndex, LastLogTerm uint64
}

// PreVoteReply is the reply to [PreVote].
type PreVoteReply struct {
	VoteGranted bool
}

// ReadIndex is sent by a follower that has received a read from a client. The message asks the leader
// which index the follower must apply before serving that read (dissertation §6.4).
type ReadIndex struct {
	ID uint64
}

// ReadIndexReply is the reply to [ReadIndex].
type ReadIndexReply struct {
	ID, Index uint64
}

// TimeoutNow tells the target of a leadership transfer to start an election immediately
// (dissertation §3.10).
type TimeoutNow struct{}

// A Stamp records when the leader sent a request, and is echoed unchanged in the reply. An echoed
// Stamp proves that the replying server still accepted this leader after the request was sent.
type Stamp struct {
	Round  uint64 // the latest round of heartbeats that the leader had started; see reads.go
	SentAt int64  // the leader's clock, in ticks
}

// Kind returns [KindRequestVote].
func (*RequestVote) Kind() Kind { return KindRequestVote }

// Kind returns [KindRequestVoteReply].
func (*RequestVoteReply) Kind() Kind { return KindRequestVoteReply }

// Kind returns [KindAppendEntries].
func (*AppendEntries) Kind() Kind { return KindAppendEntries }

// Kind returns [KindAppendEntriesReply].
func (*AppendEntriesReply) Kind() Kind { return KindAppendEntriesReply }

// Kind returns [KindInstallSnapshot].
func (*InstallSnapshot) Kind() Kind { return KindInstallSnapshot }

// Kind returns [KindInstallSnapshotReply].
func (*InstallSnapshotReply) Kind() Kind { return KindInstallSnapshotReply }

// Kind returns [KindPreVote].
func (*PreVote) Kind() Kind { return KindPreVote }

// Kind returns [KindPreVoteReply].
func (*PreVoteReply) Kind() Kind { return KindPreVoteReply }

// Kind returns [KindReadIndex].
func (*ReadIndex) Kind() Kind { return KindReadIndex }

// Kind returns [KindReadIndexReply].
func (*ReadIndexReply) Kind() Kind { return KindReadIndexReply }

// Kind returns [KindTimeoutNow].
func (*TimeoutNow) Kind() Kind { return KindTimeoutNow }

// String formats the request for a trace. In all traces, "2/t1" means the entry with index 2 and
// term 1.
func (b *RequestVote) String() string {
	s := fmt.Sprintf("last %d/t%d", b.LastLogIndex, b.LastLogTerm)
	if b.Transfer {
		s += " transfer"
	}
	return s
}

// String formats the request for a trace, showing only the first and the last entry.
func (b *AppendEntries) String() string {
	s := fmt.Sprintf("prev %d/t%d", b.PrevLogIndex, b.PrevLogTerm)
	switch n := len(b.Entries); {
	case n == 1:
		s += fmt.Sprintf(" entry %d/t%d", b.Entries[0].Index, b.Entries[0].Term)
	case n > 1:
		first, last := b.Entries[0], b.Entries[n-1]
		s += fmt.Sprintf(" entries %d/t%d..%d/t%d", first.Index, first.Term, last.Index, last.Term)
	}
	return s + fmt.Sprintf(" commit %d", b.LeaderCommit)
}

// String shows how far the follower's log matches the leader's, or where the leader should try next.
func (b *AppendEntriesReply) String() string {
	if b.Success {
		return fmt.Sprintf("success match %d", b.MatchIndex)
	}

	s := fmt.Sprintf("conflict after %d: try %d", b.PrevLogIndex, b.ConflictIndex)
	if b.ConflictTerm != 0 {
		s += fmt.Sprintf(", mine is of t%d", b.ConflictTerm)
	}
	return s
}

// String implements [Body].
func (b *RequestVoteReply) String() string { return granted(b.VoteGranted) }
func (b *PreVote) String() string          { return fmt.Sprintf("last %d/t%d", b.LastLogIndex, b.LastLogTerm) }
func (b *PreVoteReply) String() string     { return granted(b.VoteGranted) }

// String shows the last entry that the snapshot covers, and omits the state.
func (b *InstallSnapshot) String() string {
	return fmt.Sprintf("snapshot %d/t%d", b.Snapshot.Index, b.Snapshot.Term)
}

// String implements [Body].
func (b *InstallSnapshotReply) String() string { return fmt.Sprintf("match %d", b.MatchIndex) }
func (b *ReadIndex) String() string            { return fmt.Sprintf("read %d", b.ID) }
func (b *ReadIndexReply) String() string       { return fmt.Sprintf("read %d at index %d", b.ID, b.Index) }
func (*TimeoutNow) String() string             { return "campaign now" }

func granted(yes bool) string {
	if yes {
		return "granted"
	}
	return "refused"
}
