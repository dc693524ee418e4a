package raftpb

import "insideetcd/ch01-intro/api/wire"

// A Message is a request or a response between two members, or an input that a node sends to itself.
// All types of message share this one struct, and Type determines which fields are used. The main
// types correspond to the RPCs in Figure 2 of the Raft paper.
type Message struct {
	Type MessageType `json:"type"`
	To   uint64      `json:"to"`
	From uint64      `json:"from"`

	// Term is the sender's term. It is 0 in local messages and in forwarded proposals and reads.
	Term uint64 `json:"term"`

	// LogTerm and Index identify a log entry. In MsgApp it is the entry that precedes Entries, and in
	// a vote request it is the candidate's last entry. In MsgAppResp, Index is the index that is
	// being acknowledged or rejected.
	LogTerm uint64 `json:"logTerm"`
	Index   uint64 `json:"index"`

	Entries    []Entry  `json:"entries"`
	Commit     uint64   `json:"commit"`
	Snapshot   Snapshot `json:"snapshot"` // empty except in MsgSnap
	Reject     bool     `json:"reject"`
	RejectHint uint64   `json:"rejectHint"` // the highest index at which the logs might still match
	Context    []byte   `json:"context,omitempty"`
}

// MessageType specifies what a Message means and which of its fields are used.
type MessageType int32

// The types of message. Those marked as local never cross the network.
const (
	MsgHup            MessageType = 0  // starts an election (local)
	MsgBeat           MessageType = 1  // makes the leader send heartbeats (local)
	MsgProp           MessageType = 2  // proposes entries; followers forward it to the leader
	MsgApp            MessageType = 3  // the AppendEntries RPC
	MsgAppResp        MessageType = 4  // the response to MsgApp or MsgSnap
	MsgVote           MessageType = 5  // the RequestVote RPC
	MsgVoteResp       MessageType = 6  // the response to MsgVote
	MsgSnap           MessageType = 7  // the InstallSnapshot RPC
	MsgHeartbeat      MessageType = 8  // a heartbeat, which in the paper is an empty AppendEntries RPC
	MsgHeartbeatResp  MessageType = 9  // the response to MsgHeartbeat
	MsgUnreachable    MessageType = 10 // tells the leader that a message was not delivered (local)
	MsgSnapStatus     MessageType = 11 // tells the leader whether a snapshot was delivered (local)
	MsgCheckQuorum    MessageType = 12 // makes the leader check that it still has a quorum (local)
	MsgTransferLeader MessageType = 13 // asks the leader to transfer leadership to From
	MsgTimeoutNow     MessageType = 14 // tells the recipient to start an election immediately
	MsgReadIndex      MessageType = 15 // asks for the index that a linearizable read must wait for
	MsgReadIndexResp  MessageType = 16 // the response to MsgReadIndex
	MsgPreVote        MessageType = 17 // asks whether the recipient would grant its vote
	MsgPreVoteResp    MessageType = 18 // the response to MsgPreVote
)

var messageTypeNames = []string{
	"MsgHup", "MsgBeat", "MsgProp", "MsgApp", "MsgAppResp", "MsgVote", "MsgVoteResp", "MsgSnap",
	"MsgHeartbeat", "MsgHeartbeatResp", "MsgUnreachable", "MsgSnapStatus", "MsgCheckQuorum",
	"MsgTransferLeader", "MsgTimeoutNow", "MsgReadIndex", "MsgReadIndexResp", "MsgPreVote",
	"MsgPreVoteResp",
}

// String returns the constant's name, or the number if it has none.
func (t MessageType) String() string { return enumName(int32(t), messageTypeNames) }

// Size returns the length of the encoding in bytes.
func (m Message) Size() int {
	n := wire.SizeVarint(1, enumBits(m.Type)) +
		wire.SizeVarint(2, m.To) +
		wire.SizeVarint(3, m.From) +
		wire.SizeVarint(4, m.Term) +
		wire.SizeVarint(5, m.LogTerm) +
		wire.SizeVarint(6, m.Index)
	for i := range m.Entries {
		n += wire.SizeNested(7, m.Entries[i].Size())
	}
	return n + wire.SizeVarint(8, m.Commit) +
		wire.SizeNested(9, m.Snapshot.Size()) +
		wire.SizeBool(10) +
		wire.SizeVarint(11, m.RejectHint) +
		wire.SizeBytes(12, m.Context)
}

// AppendTo appends the encoding to b. The snapshot is always written, even an empty one.
func (m Message) AppendTo(b []byte) []byte {
	b = wire.AppendVarint(b, 1, enumBits(m.Type))
	b = wire.AppendVarint(b, 2, m.To)
	b = wire.AppendVarint(b, 3, m.From)
	b = wire.AppendVarint(b, 4, m.Term)
	b = wire.AppendVarint(b, 5, m.LogTerm)
	b = wire.AppendVarint(b, 6, m.Index)
	for i := range m.Entries {
		b = wire.AppendNested(b, 7, m.Entries[i].Size())
		b = m.Entries[i].AppendTo(b)
	}
	b = wire.AppendVarint(b, 8, m.Commit)
	b = wire.AppendNested(b, 9, m.Snapshot.Size())
	b = m.Snapshot.AppendTo(b)
	b = wire.AppendBool(b, 10, m.Reject)
	b = wire.AppendVarint(b, 11, m.RejectHint)
	return wire.AppendBytes(b, 12, m.Context)
}

func (m *Message) decode(d wire.Decoder) error {
	for d.Next() {
		switch d.Field() {
		case 1:
			m.Type = MessageType(d.Varint())
		case 2:
			m.To = d.Varint()
		case 3:
			m.From = d.Varint()
		case 4:
			m.Term = d.Varint()
		case 5:
			m.LogTerm = d.Varint()
		case 6:
			m.Index = d.Varint()
		case 7:
			m.Entries = append(m.Entries, Entry{})
			d.Join(m.Entries[len(m.Entries)-1].decode(d.Nested("raftpb.Entry")))
		case 8:
			m.Commit = d.Varint()
		case 9:
			d.Join(m.Snapshot.decode(d.Nested("raftpb.Snapshot")))
		case 10:
			m.Reject = d.Bool()
		case 11:
			m.RejectHint = d.Varint()
		case 12:
			m.Context = d.Bytes()
		}
	}
	return d.Err()
}
