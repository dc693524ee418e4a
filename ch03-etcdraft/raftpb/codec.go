package raftpb

import (
	"strconv"

	"insideetcd/ch01-intro/api/wire"
)

// The methods in this file are the same for every type. Each type defines its own layout in its Size,
// AppendTo and decode methods.
//
// Marshal returns the encoding in a new slice, and never fails. Unmarshal overwrites the whole value,
// and copies the data that it needs, so the caller may reuse the input. After an error, the value is
// unspecified. UnmarshalAliased avoids the copy by making byte fields point into the input, which
// therefore must not be modified afterward.

// Marshal returns the protobuf encoding of e.
func (e Entry) Marshal() ([]byte, error) { return wire.Marshal(e) }

// Unmarshal decodes b into e. It does not retain b.
func (e *Entry) Unmarshal(b []byte) error {
	*e = Entry{}
	return e.decode(wire.NewDecoder("raftpb.Entry", b))
}

// UnmarshalAliased is like Unmarshal, but e.Data points into b, so b must not be modified afterward.
func (e *Entry) UnmarshalAliased(b []byte) error {
	*e = Entry{}
	return e.decode(wire.NewDecoder("raftpb.Entry", b).Aliasing())
}

// Marshal returns the protobuf encoding of st.
func (st HardState) Marshal() ([]byte, error) { return wire.Marshal(st) }

// Unmarshal decodes b into st. It does not retain b.
func (st *HardState) Unmarshal(b []byte) error {
	*st = HardState{}
	return st.decode(wire.NewDecoder("raftpb.HardState", b))
}

// Marshal returns the protobuf encoding of m.
func (m Message) Marshal() ([]byte, error) { return wire.Marshal(m) }

// Unmarshal decodes b into m. It does not retain b.
func (m *Message) Unmarshal(b []byte) error {
	*m = Message{}
	return m.decode(wire.NewDecoder("raftpb.Message", b))
}

// UnmarshalAliased is like Unmarshal, but the byte slices in m point into b, so b must not be modified
// afterward.
func (m *Message) UnmarshalAliased(b []byte) error {
	*m = Message{}
	return m.decode(wire.NewDecoder("raftpb.Message", b).Aliasing())
}

// Marshal returns the protobuf encoding of s.
func (s Snapshot) Marshal() ([]byte, error) { return wire.Marshal(s) }

// Unmarshal decodes b into s. It does not retain b.
func (s *Snapshot) Unmarshal(b []byte) error {
	*s = Snapshot{}
	return s.decode(wire.NewDecoder("raftpb.Snapshot", b))
}

// Marshal returns the protobuf encoding of m.
func (m SnapshotMetadata) Marshal() ([]byte, error) { return wire.Marshal(m) }

// Unmarshal decodes b into m. It does not retain b.
func (m *SnapshotMetadata) Unmarshal(b []byte) error {
	*m = SnapshotMetadata{}
	return m.decode(wire.NewDecoder("raftpb.SnapshotMetadata", b))
}

// Marshal returns the protobuf encoding of cs.
func (cs ConfState) Marshal() ([]byte, error) { return wire.Marshal(cs) }

// Unmarshal decodes b into cs. It does not retain b.
func (cs *ConfState) Unmarshal(b []byte) error {
	*cs = ConfState{}
	return cs.decode(wire.NewDecoder("raftpb.ConfState", b))
}

// Marshal returns the protobuf encoding of c.
func (c ConfChange) Marshal() ([]byte, error) { return wire.Marshal(c) }

// Unmarshal decodes b into c. It does not retain b.
func (c *ConfChange) Unmarshal(b []byte) error {
	*c = ConfChange{}
	return c.decode(wire.NewDecoder("raftpb.ConfChange", b))
}

// Marshal returns the protobuf encoding of c.
func (c ConfChangeSingle) Marshal() ([]byte, error) { return wire.Marshal(c) }

// Unmarshal decodes b into c. It does not retain b.
func (c *ConfChangeSingle) Unmarshal(b []byte) error {
	*c = ConfChangeSingle{}
	return c.decode(wire.NewDecoder("raftpb.ConfChangeSingle", b))
}

// Marshal returns the protobuf encoding of c.
func (c ConfChangeV2) Marshal() ([]byte, error) { return wire.Marshal(c) }

// Unmarshal decodes b into c. It does not retain b.
func (c *ConfChangeV2) Unmarshal(b []byte) error {
	*c = ConfChangeV2{}
	return c.decode(wire.NewDecoder("raftpb.ConfChangeV2", b))
}

// enumName returns the name of v. An unknown value, such as one added by a later version of etcd, is
// returned as a decimal number.
func enumName(v int32, names []string) string {
	if v >= 0 && int(v) < len(names) {
		return names[v]
	}
	return strconv.Itoa(int(v))
}

// enumBits returns the value to encode for an enum. Protobuf sign-extends enums to 64 bits.
func enumBits[E ~int32](v E) uint64 { return uint64(int64(v)) }
