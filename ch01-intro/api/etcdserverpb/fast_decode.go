package etcdserverpb

import (
	"errors"

	"google.golang.org/protobuf/encoding/protowire"
)

// largeValueBytes is the size above which it is cheaper to let a put's value alias the encoded
// request than to copy the value.
const largeValueBytes = 2 << 10

// unmarshalSharingValue is like UnmarshalVT, except that the value of a large put aliases data.
// Protobuf allows a message to be decoded in pieces, so the generated code still decodes everything
// around the value.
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

// cutField splits message around the first length-delimited field with the given number, and
// returns that field's content. All three results are nil if there is no such field. content has no
// spare capacity, so appending to it cannot overwrite message.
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
