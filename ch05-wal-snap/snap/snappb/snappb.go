// Package snappb defines the protobuf message that is stored in a snapshot file. It is encoded in the
// same way as the messages of package raftpb.
package snappb

import "insideetcd/ch01-intro/api/wire"

// A Snapshot is the contents of a .snap file. Data is an encoded raftpb.Snapshot, and Crc is its
// CRC-32C.
type Snapshot struct {
	Crc  uint32 `json:"crc"`
	Data []byte `json:"data,omitempty"`
}

// Size returns the length of the encoding in bytes.
func (s Snapshot) Size() int { return wire.SizeVarint(1, uint64(s.Crc)) + wire.SizeBytes(2, s.Data) }

// AppendTo appends the encoding to b.
func (s Snapshot) AppendTo(b []byte) []byte {
	return wire.AppendBytes(wire.AppendVarint(b, 1, uint64(s.Crc)), 2, s.Data)
}

// Marshal returns the encoding of s. The error is always nil.
func (s Snapshot) Marshal() ([]byte, error) { return wire.Marshal(s) }

// Unmarshal decodes b into s, copying the data. After an error, the contents of s are undefined.
func (s *Snapshot) Unmarshal(b []byte) error {
	*s = Snapshot{}
	d := wire.NewDecoder("snappb.Snapshot", b)
	for d.Next() {
		switch d.Field() {
		case 1:
			s.Crc = uint32(d.Varint())
		case 2:
			s.Data = d.Bytes()
		}
	}
	return d.Err()
}
