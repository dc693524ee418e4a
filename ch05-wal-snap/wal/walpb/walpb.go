// Package walpb defines the two protobuf messages that the write-ahead log needs in addition to
// Raft's own. [Record] wraps everything that is written to the log, and [Snapshot] records that a
// snapshot file exists.
//
// They are encoded in the same way as the messages of package raftpb: proto2 fields are always
// written, in ascending order, and unknown fields are skipped when decoding. For example, the
// conf_state field that etcd 3.5 adds to Snapshot is ignored on reading and never written.
package walpb

import "insideetcd/ch01-intro/api/wire"

// A Record is the unit in which the log is written. Crc is the running CRC-32C of the Data in all
// records up to and including this one, across segments. Package wal defines the values of Type.
type Record struct {
	Type int64  `json:"type"`
	Crc  uint32 `json:"crc"`
	Data []byte `json:"data,omitempty"`
}

// A Snapshot identifies a snapshot file by the index and term of the last entry that it covers.
type Snapshot struct {
	Index uint64 `json:"index"`
	Term  uint64 `json:"term"`
}

// Size returns the length of the encoding in bytes.
func (r Record) Size() int {
	return wire.SizeVarint(1, uint64(r.Type)) + wire.SizeVarint(2, uint64(r.Crc)) + wire.SizeBytes(3, r.Data)
}

// AppendTo appends the encoding to b.
func (r Record) AppendTo(b []byte) []byte {
	b = wire.AppendVarint(b, 1, uint64(r.Type))
	b = wire.AppendVarint(b, 2, uint64(r.Crc))
	return wire.AppendBytes(b, 3, r.Data)
}

func (r *Record) decode(d wire.Decoder) error {
	for d.Next() {
		switch d.Field() {
		case 1:
			r.Type = int64(d.Varint())
		case 2:
			r.Crc = uint32(d.Varint())
		case 3:
			r.Data = d.Bytes()
		}
	}
	return d.Err()
}

// Marshal returns the encoding of r. The error is always nil.
func (r Record) Marshal() ([]byte, error) { return wire.Marshal(r) }

// Unmarshal decodes b into r, copying the data. After an error, the contents of r are undefined.
func (r *Record) Unmarshal(b []byte) error {
	*r = Record{}
	return r.decode(wire.NewDecoder("walpb.Record", b))
}

// UnmarshalAliased is like Unmarshal, but r.Data points into b, so b must not be modified while r
// is in use.
func (r *Record) UnmarshalAliased(b []byte) error {
	*r = Record{}
	return r.decode(wire.NewDecoder("walpb.Record", b).Aliasing())
}

// Size returns the length of the encoding in bytes.
func (s Snapshot) Size() int { return wire.SizeVarint(1, s.Index) + wire.SizeVarint(2, s.Term) }

// AppendTo appends the encoding to b.
func (s Snapshot) AppendTo(b []byte) []byte {
	return wire.AppendVarint(wire.AppendVarint(b, 1, s.Index), 2, s.Term)
}

func (s *Snapshot) decode(d wire.Decoder) error {
	for d.Next() {
		switch d.Field() {
		case 1:
			s.Index = d.Varint()
		case 2:
			s.Term = d.Varint()
		}
	}
	return d.Err()
}

// Marshal returns the encoding of s. The error is always nil.
func (s Snapshot) Marshal() ([]byte, error) { return wire.Marshal(s) }

// Unmarshal decodes b into s. After an error, the contents of s are undefined.
func (s *Snapshot) Unmarshal(b []byte) error {
	*s = Snapshot{}
	return s.decode(wire.NewDecoder("walpb.Snapshot", b))
}
