package paper

import "fmt"

// A Message is one half of an RPC of the paper: the request and the reply are separate messages, so
// no server waits, and each message may be lost, repeated or late. A message and what it points to
// never change after it was sent.
type Message struct {
	From, To uint64
	Term     uint64 // currentTerm of the sender; in a granted pre-vote, of the receiver
	Body     Body
}

// A Body is one of the types of this file, by pointer.
type Body interface {
	Kind() Kind
	String() string
	wellFormed(m Message) bool
}

// Kind is the type of a body. It is the second index of the handler table.
type Kind uint8

// The messages, in the order of the paper and the dissertation.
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

// String is the name of the message in the paper.
func (k Kind) String() string { return kindNames[k] }

// RequestVote asks for a vote (§5.2; Figure 2, RequestVote RPC). The candidate is the sender.
type RequestVote struct {
	LastLogIndex, LastLogTerm uint64 // of the candidate's last entry, §5.4.1
	Transfer                  bool   // the leader has asked for this election: voters need not wait until it is silent (dissertation §4.2.3)
}

// RequestVoteReply answers RequestVote.
type RequestVoteReply struct {
	VoteGranted bool
}

// AppendEntries replicates entries and, also without any, is the heartbeat (§5.2, §5.3;
// Figure 2, AppendEntries RPC). The leader is the sender.
type AppendEntries struct {
	PrevLogIndex, PrevLogTerm uint64
	Entries                   []Entry // shared with the sender's log: read only
	LeaderCommit              uint64
	Stamp                     Stamp
}

// AppendEntriesReply answers AppendEntries. In the paper the leader knows from the RPC which
// request a reply belongs to; here the reply contains it.
type AppendEntriesReply struct {
	Success       bool
	MatchIndex    uint64 // if Success: the follower's log is the leader's up to here
	PrevLogIndex  uint64 // if not: of the request
	ConflictIndex uint64 // and the index from which the leader should continue,
	ConflictTerm  uint64 // and the term of the conflicting entry, 0 if the log is too short (§5.3, last but two paragraphs)
	Stamp         Stamp
}

// InstallSnapshot sends a follower the state instead of entries that the leader has compacted (§7,
// Figure 13), in one chunk.
type InstallSnapshot struct {
	Snapshot Snapshot
	Stamp    Stamp
}

// InstallSnapshotReply answers InstallSnapshot.
type InstallSnapshotReply struct {
	MatchIndex uint64
	Stamp      Stamp
}

// PreVote asks whether a RequestVote in the next term would be granted (dissertation §9.6).
type PreVote struct {
	LastLogIndex, LastLogTerm uint64
}

// PreVoteReply answers PreVote.
type PreVoteReply struct {
	VoteGranted bool
}

// ReadIndex asks the leader, for a client of a follower, which index the state machine must have
// reached before it answers the read ID (dissertation §6.4).
type ReadIndex struct {
	ID uint64
}

// ReadIndexReply answers ReadIndex.
type ReadIndexReply struct {
	ID, Index uint64
}

// TimeoutNow asks the follower that is to take over to start an election at once (dissertation
// §3.10).
type TimeoutNow struct{}

// A Stamp is part of what a leader sends, and comes back unchanged. It shows the leader WHEN the
// other server still followed it: after the stamped message was sent.
type Stamp struct {
	Round  uint64 // the newest round of heartbeats that began before, see reads.go
	SentAt int64  // the leader's own clock, in ticks
}

// Kind returns the kind of the body, one for each type.
func (*RequestVote) Kind() Kind          { return KindRequestVote }
func (*RequestVoteReply) Kind() Kind     { return KindRequestVoteReply }
func (*AppendEntries) Kind() Kind        { return KindAppendEntries }
func (*AppendEntriesReply) Kind() Kind   { return KindAppendEntriesReply }
func (*InstallSnapshot) Kind() Kind      { return KindInstallSnapshot }
func (*InstallSnapshotReply) Kind() Kind { return KindInstallSnapshotReply }
func (*PreVote) Kind() Kind              { return KindPreVote }
func (*PreVoteReply) Kind() Kind         { return KindPreVoteReply }
func (*ReadIndex) Kind() Kind            { return KindReadIndex }
func (*ReadIndexReply) Kind() Kind       { return KindReadIndexReply }
func (*TimeoutNow) Kind() Kind           { return KindTimeoutNow }

// String shows the arguments in a trace, as for all bodies; 2/t1 is the entry at index 2, of term 1.
func (b *RequestVote) String() string {
	s := fmt.Sprintf("last %d/t%d", b.LastLogIndex, b.LastLogTerm)
	if b.Transfer {
		s += " transfer"
	}
	return s
}

// String shows the first and last entry only.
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

// String shows how far the logs agree, or where the leader should try next.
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

// String is "granted" or "refused".
func (b *RequestVoteReply) String() string { return granted(b.VoteGranted) }
func (b *PreVote) String() string          { return fmt.Sprintf("last %d/t%d", b.LastLogIndex, b.LastLogTerm) }
func (b *PreVoteReply) String() string     { return granted(b.VoteGranted) }

// String shows the last entry of the snapshot, not its state.
func (b *InstallSnapshot) String() string {
	return fmt.Sprintf("snapshot %d/t%d", b.Snapshot.Index, b.Snapshot.Term)
}

// String shows how far the logs agree.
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
