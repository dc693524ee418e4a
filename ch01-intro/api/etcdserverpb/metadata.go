package etcdserverpb

import "insideetcd/ch01-intro/api/wire"

// Metadata is recorded at the start of each segment of a write-ahead log. It identifies the member
// and the cluster that the log belongs to. Both fields are always encoded, even if they are zero.
type Metadata struct {
	NodeID    uint64
	ClusterID uint64
}

// Size returns the length of m's encoding in bytes.
func (m Metadata) Size() int { return wire.SizeVarint(1, m.NodeID) + wire.SizeVarint(2, m.ClusterID) }

// AppendTo appends the encoding of m to b.
func (m Metadata) AppendTo(b []byte) []byte {
	b = wire.AppendVarint(b, 1, m.NodeID)
	return wire.AppendVarint(b, 2, m.ClusterID)
}

func (m *Metadata) decode(d wire.Decoder) error {
	for d.Next() {
		switch d.Field() {
		case 1:
			m.NodeID = d.Varint()
		case 2:
			m.ClusterID = d.Varint()
		}
	}
	return d.Err()
}

// Marshal returns the encoding of m. The error is always nil.
func (m Metadata) Marshal() ([]byte, error) { return wire.Marshal(m) }

// Unmarshal replaces m with the message encoded in b. After an error, the contents of m are
// unspecified.
func (m *Metadata) Unmarshal(b []byte) error {
	*m = Metadata{}
	return m.decode(wire.NewDecoder("etcdserverpb.Metadata", b))
}
