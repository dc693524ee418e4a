package raftpb

import "insideetcd/ch01-intro/api/wire"

// Snapshot replaces the log up to and including Metadata.Index (Raft §7). The zero value means "no
// snapshot".
type Snapshot struct {
	Data     []byte           `json:"data,omitempty"` // the application's state, in its own format
	Metadata SnapshotMetadata `json:"metadata"`
}

// SnapshotMetadata identifies the last entry that a snapshot covers. It also records the membership at
// that point, because the entries that established the membership may have been compacted.
type SnapshotMetadata struct {
	ConfState ConfState `json:"conf_state"`
	Index     uint64    `json:"index"`
	Term      uint64    `json:"term"`
}

// Size returns the length of the encoding in bytes.
func (s Snapshot) Size() int {
	return wire.SizeBytes(1, s.Data) + wire.SizeNested(2, s.Metadata.Size())
}

// AppendTo appends the encoding to b.
func (s Snapshot) AppendTo(b []byte) []byte {
	b = wire.AppendBytes(b, 1, s.Data)
	b = wire.AppendNested(b, 2, s.Metadata.Size())
	return s.Metadata.AppendTo(b)
}

func (s *Snapshot) decode(d wire.Decoder) error {
	for d.Next() {
		switch d.Field() {
		case 1:
			s.Data = d.Bytes()
		case 2:
			d.Join(s.Metadata.decode(d.Nested("raftpb.SnapshotMetadata")))
		}
	}
	return d.Err()
}

// Size returns the length of the encoding in bytes.
func (m SnapshotMetadata) Size() int {
	return wire.SizeNested(1, m.ConfState.Size()) + wire.SizeVarint(2, m.Index) + wire.SizeVarint(3, m.Term)
}

// AppendTo appends the encoding to b.
func (m SnapshotMetadata) AppendTo(b []byte) []byte {
	b = wire.AppendNested(b, 1, m.ConfState.Size())
	b = m.ConfState.AppendTo(b)
	b = wire.AppendVarint(b, 2, m.Index)
	return wire.AppendVarint(b, 3, m.Term)
}

func (m *SnapshotMetadata) decode(d wire.Decoder) error {
	for d.Next() {
		switch d.Field() {
		case 1:
			d.Join(m.ConfState.decode(d.Nested("raftpb.ConfState")))
		case 2:
			m.Index = d.Varint()
		case 3:
			m.Term = d.Varint()
		}
	}
	return d.Err()
}

// ConfState lists the members of a cluster. Usually only Voters and Learners are set. In a joint
// configuration (Raft §6), every decision needs a majority of both Voters and VotersOutgoing, and
// LearnersNext lists the outgoing voters that will become learners when the joint configuration ends.
type ConfState struct {
	Voters         []uint64 `json:"voters,omitempty"`
	Learners       []uint64 `json:"learners,omitempty"`
	VotersOutgoing []uint64 `json:"voters_outgoing,omitempty"`
	LearnersNext   []uint64 `json:"learners_next,omitempty"`
	AutoLeave      bool     `json:"auto_leave"` // whether raft leaves the joint configuration automatically
}

// Size returns the length of the encoding in bytes.
func (cs ConfState) Size() int {
	return wire.SizeVarints(1, cs.Voters) +
		wire.SizeVarints(2, cs.Learners) +
		wire.SizeVarints(3, cs.VotersOutgoing) +
		wire.SizeVarints(4, cs.LearnersNext) +
		wire.SizeBool(5)
}

// AppendTo appends the encoding to b. AutoLeave is always written, so even an empty ConfState takes
// two bytes.
func (cs ConfState) AppendTo(b []byte) []byte {
	b = wire.AppendVarints(b, 1, cs.Voters)
	b = wire.AppendVarints(b, 2, cs.Learners)
	b = wire.AppendVarints(b, 3, cs.VotersOutgoing)
	b = wire.AppendVarints(b, 4, cs.LearnersNext)
	return wire.AppendBool(b, 5, cs.AutoLeave)
}

func (cs *ConfState) decode(d wire.Decoder) error {
	for d.Next() {
		switch d.Field() {
		case 1:
			cs.Voters = d.AppendVarints(cs.Voters)
		case 2:
			cs.Learners = d.AppendVarints(cs.Learners)
		case 3:
			cs.VotersOutgoing = d.AppendVarints(cs.VotersOutgoing)
		case 4:
			cs.LearnersNext = d.AppendVarints(cs.LearnersNext)
		case 5:
			cs.AutoLeave = d.Bool()
		}
	}
	return d.Err()
}
