package raft

import (
	"slices"

	pb "insideetcd/ch03-etcdraft/raftpb"
)

// SoftState is the part of a node's state that does not need to be persisted.
type SoftState struct {
	Lead      uint64 // the leader's ID, or None if it is not known
	RaftState StateType
}

// A Ready is a batch of work for the application (book §3.2.1). The package comment explains the order
// in which to handle it, which is not that of the fields.
//
//	┌─ disk ────────────┐   ┌─ network ─┐   ┌─ state machine ───────────┐
//	│ Snapshot, Entries │──▶│ Messages  │──▶│ Snapshot, CommittedEntries│──▶ Advance
//	│ then HardState    │   └───────────┘   │ then respond to clients   │
//	└─ fsync if needed ─┘                   └───────────────────────────┘
//
// The application must not modify the slices. They remain valid after Advance.
type Ready struct {
	// SoftState is the node's new role and leader, or nil if neither has changed.
	*SoftState

	// HardState is the node's new term, vote and commit index, or empty if none of them has changed.
	// The HardState must be saved before Messages are sent, and must not reach the disk ahead of any
	// Entries or Snapshot that its Commit covers.
	pb.HardState

	// ReadStates are the responses to ReadIndex calls. Each read must wait until its Index has been
	// applied.
	ReadStates []ReadState

	// Entries must be saved before Messages are sent and before CommittedEntries are applied. They
	// replace any saved entries from Entries[0].Index on.
	Entries []pb.Entry

	// Snapshot, unless it is empty, must be saved before Entries and applied before
	// CommittedEntries.
	Snapshot pb.Snapshot

	// CommittedEntries are the entries to apply. Some of them may also be in Entries, so they must
	// be applied only after Entries and HardState are on disk. They continue where the previous
	// Ready or the Snapshot left off, and no entry is delivered twice unless the node restarts.
	CommittedEntries []pb.Entry

	// Messages must be sent after Snapshot, Entries and HardState are on disk, except that a leader
	// may send them during the write if its Term and Vote have not changed. The outcome of sending a
	// MsgSnap must be reported with ReportSnapshot.
	Messages []pb.Message

	// MustSync reports whether Entries and HardState have to be flushed with fsync. If it is false,
	// they may stay in the operating system's buffers, unless the Ready has a Snapshot.
	MustSync bool
}

// IsEmptyHardState reports whether st is the zero value.
func IsEmptyHardState(st pb.HardState) bool { return st == pb.HardState{} }

// IsEmptySnap reports whether sp is empty. In a Ready or a message, an empty Snapshot field means that
// there is no snapshot.
func IsEmptySnap(sp pb.Snapshot) bool { return sp.Metadata.Index == 0 }

// MustSync reports whether an fsync is needed when the HardState changes from prev to st and entsnum
// entries are appended. Other nodes rely on a node's term, vote and log surviving a crash (Raft paper,
// Figure 2, "Persistent state"). Losing the commit index is harmless, because the leader sends it again.
func MustSync(st, prev pb.HardState, entsnum int) bool {
	return entsnum != 0 || st.Vote != prev.Vote || st.Term != prev.Term
}

var localMessages = []pb.MessageType{
	pb.MsgHup, pb.MsgBeat, pb.MsgUnreachable, pb.MsgSnapStatus, pb.MsgCheckQuorum,
}

// IsLocalMsg reports whether messages of type t are internal to a node and never cross the network.
func IsLocalMsg(t pb.MessageType) bool { return slices.Contains(localMessages, t) }

var responseMessages = []pb.MessageType{
	pb.MsgAppResp, pb.MsgVoteResp, pb.MsgHeartbeatResp, pb.MsgUnreachable, pb.MsgPreVoteResp,
}

// IsResponseMsg reports whether messages of type t are responses. A node ignores responses from nodes
// that are not members of its cluster.
func IsResponseMsg(t pb.MessageType) bool { return slices.Contains(responseMessages, t) }
