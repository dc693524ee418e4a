package etcdserverpb

import (
	"errors"

	"google.golang.org/protobuf/encoding/protowire"
)

// largeValueBytes is the size from which a copy of a value costs more than looking for it.
const largeValueBytes = 2 << 10

// unmarshalSharingValue is UnmarshalVT, except that the value of a large put stays a part of data.
// A message may be decoded in pieces, so the generated code gets everything around the value.
func (m *InternalRaftRequest) unmarshalSharingValue(data []byte) error {
	const fieldPut, fieldValue = 4, 2
	if len(data) < largeValueBytes {
		return m.UnmarshalVT(data)
	}
	before, put, after := cutField(data, fieldPut)
	key, value, options := cutField(put, fieldValue)
	if value == nil {
		return m.UnmarshalVT(data)
	}
	m.Put = new(PutRequest)
	err := errors.Join(
		m.UnmarshalVT(before),
		m.Put.UnmarshalVT(key),
		m.Put.UnmarshalVT(options),
		m.UnmarshalVT(after),
	)
	if m.Put.Value != nil {
		// The put has a second value. No member writes such a message, so take the slow path.
		m.Reset()
		return m.UnmarshalVT(data)
	}
	m.Put.Value = value
	return err
}

// cutField returns the bytes in the first field with this number, and the fields around it; all are
// nil if there is no such field. Nothing that is appended to content changes message.
func cutField(message []byte, number protowire.Number) (before, content, after []byte) {
	for at := 0; at < len(message); {
		found, typ, size := protowire.ConsumeField(message[at:])
		if size < 0 {
			break
		}
		if found == number && typ == protowire.BytesType {
			_, _, tag := protowire.ConsumeTag(message[at:])
			content, _ = protowire.ConsumeBytes(message[at+tag:])
			return message[:at], content[:len(content):len(content)], message[at+size:]
		}
		at += size
	}
	return nil, nil, nil
}
