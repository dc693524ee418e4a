package raftpb

import "insideetcd/ch01-intro/api/wire"

// An Entry is one element of the replicated log. If two members have entries with the same Index and
// Term, those entries are identical (Raft §5.3).
type Entry struct {
	Term  uint64 // the term of the leader that created the entry
	Index uint64 // the entry's position in the log, starting at 1
	Type  EntryType
	Data  []byte // the command or configuration change; nil in the first entry of a leader's term
}

// EntryType specifies how to interpret an entry's Data.
type EntryType int32

// The types of entry.
const (
	EntryNormal       EntryType = 0 // a command for the state machine
	EntryConfChange   EntryType = 1 // Data is a ConfChange
	EntryConfChangeV2 EntryType = 2 // Data is a ConfChangeV2
)

var entryTypeNames = []string{"EntryNormal", "EntryConfChange", "EntryConfChangeV2"}

// String returns the constant's name, or the number if it has none.
func (t EntryType) String() string { return enumName(int32(t), entryTypeNames) }

// Position returns the term and index, which together identify the entry on all members.
func (e Entry) Position() (term, index uint64) { return e.Term, e.Index }

// Size returns the length of the encoding in bytes. Raft uses it to limit the size of messages.
func (e Entry) Size() int {
	return wire.SizeVarint(1, enumBits(e.Type)) +
		wire.SizeVarint(2, e.Term) +
		wire.SizeVarint(3, e.Index) +
		wire.SizeBytes(4, e.Data)
}

// AppendTo appends the encoding to b. Fields are written in order of field number, so Type is first.
func (e Entry) AppendTo(b []byte) []byte {
	b = wire.AppendVarint(b, 1, enumBits(e.Type))
	b = wire.AppendVarint(b, 2, e.Term)
	b = wire.AppendVarint(b, 3, e.Index)
	return wire.AppendBytes(b, 4, e.Data)
}

func (e *Entry) decode(d wire.Decoder) error {
	for d.Next() {
		switch d.Field() {
		case 1:
			e.Type = EntryType(d.Varint())
		case 2:
			e.Term = d.Varint()
		case 3:
			e.Index = d.Varint()
		case 4:
			e.Data = d.Bytes()
		}
	}
	return d.Err()
}

// HardState is the state that a member must save before sending any message that depends on that state
// (Raft paper, Figure 2, "Persistent state"). Otherwise the member could vote twice in one term after a
// crash. The saved Commit is allowed to lag behind the real commit index.
type HardState struct {
	Term   uint64 `json:"term"`
	Vote   uint64 `json:"vote"` // the member voted for in Term, or 0 if none
	Commit uint64 `json:"commit"`
}

// Size returns the length of the encoding in bytes.
func (st HardState) Size() int {
	return wire.SizeVarint(1, st.Term) + wire.SizeVarint(2, st.Vote) + wire.SizeVarint(3, st.Commit)
}

// AppendTo appends the encoding to b.
func (st HardState) AppendTo(b []byte) []byte {
	b = wire.AppendVarint(b, 1, st.Term)
	b = wire.AppendVarint(b, 2, st.Vote)
	return wire.AppendVarint(b, 3, st.Commit)
}

func (st *HardState) decode(d wire.Decoder) error {
	for d.Next() {
		switch d.Field() {
		case 1:
			st.Term = d.Varint()
		case 2:
			st.Vote = d.Varint()
		case 3:
			st.Commit = d.Varint()
		}
	}
	return d.Err()
}
