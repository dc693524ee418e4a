package mvccpb

import (
	"fmt"

	"google.golang.org/protobuf/encoding/protowire"
)

// RawKeyValue is an encoded KeyValue, as the storage layer keeps it on disk.
//
// Protobuf encodes a nested message as a tag and a length followed by the message's own encoding,
// so these bytes can be copied unchanged into a range response, a watch event or a snapshot. Most
// reads therefore never decode a value. Sorting, filters and compares use the accessors below, each
// of which reads one field without decoding the others. Here is an example of the encoding:
//
//	0a 01 6b        field 1 (key), 1 byte: "k"
//	10 02 18 02     fields 2, 3 (create_revision, mod_revision): 2
//	20 01           field 4 (version): 1
//	2a 01 76        field 5 (value), 1 byte: "v"
//	30 07           field 6 (lease): 7; like any field, it is omitted if it is zero
//
// Invariants:
//  1. If the encoding is well formed, every accessor returns the same result as Decode.
//  2. Accessors never allocate or panic. If the bytes are corrupt, they return the field if it
//     comes before the corruption, and zero otherwise. Only Decode reports an error.
//  3. The results of Key and Value alias the RawKeyValue, so they keep all of it from being garbage
//     collected. They must not be modified.
type RawKeyValue []byte

// Field numbers of KeyValue.
const (
	fieldKey            protowire.Number = 1
	fieldCreateRevision protowire.Number = 2
	fieldModRevision    protowire.Number = 3
	fieldVersion        protowire.Number = 4
	fieldValue          protowire.Number = 5
	fieldLease          protowire.Number = 6
)

const tagValue = uint64(fieldValue)<<3 | uint64(protowire.BytesType)

// Key returns the key. The result aliases r.
func (r RawKeyValue) Key() []byte { return r.bytesField(fieldKey) }

// Value returns the value. The result aliases r.
func (r RawKeyValue) Value() []byte { return r.bytesField(fieldValue) }

// CreateRevision returns the main revision of the put that most recently created the key.
func (r RawKeyValue) CreateRevision() int64 { return r.intField(fieldCreateRevision) }

// ModRevision returns the main revision of the last put to the key.
func (r RawKeyValue) ModRevision() int64 { return r.intField(fieldModRevision) }

// Version returns the number of puts since the key was created. It is 0 in a tombstone.
func (r RawKeyValue) Version() int64 { return r.intField(fieldVersion) }

// Lease returns the ID of the lease that the key is attached to, or 0 if there is none.
func (r RawKeyValue) Lease() int64 { return r.intField(fieldLease) }

// WithoutValue returns a copy of r with the value removed, for use in a keys-only range response.
// If r has no value, WithoutValue returns r itself.
func (r RawKeyValue) WithoutValue() RawKeyValue {
	value := r.last(tagValue)
	if value == nil {
		return r
	}
	return r.AppendWithoutValue(make(RawKeyValue, 0, len(r)-len(value)))
}

// AppendWithoutValue appends all of r except its value to b, and returns the extended slice.
func (r RawKeyValue) AppendWithoutValue(b []byte) []byte {
	rest := []byte(r)
	for len(rest) > 0 {
		tag, _, size := firstField(rest)
		if size == 0 {
			break
		}
		if tag != tagValue {
			b = append(b, rest[:size]...)
		}
		rest = rest[size:]
	}
	return append(b, rest...) // keep any corrupt tail, so that Decode still reports it
}

// Decode returns the key-value as a message that shares no memory with r.
func (r RawKeyValue) Decode() (*KeyValue, error) {
	kv := new(KeyValue)
	if err := kv.UnmarshalVT(r); err != nil {
		return nil, fmt.Errorf("mvccpb: decode stored key-value of %d bytes: %w", len(r), err)
	}
	return kv, nil
}

// A Header holds the fields of a KeyValue other than its value and its lease.
type Header struct {
	Key                                  []byte
	CreateRevision, ModRevision, Version int64
	HasOtherFields                       bool // whether there is a lease or an unknown field
}

// Header decodes the key, the revisions and the version in one pass. ok reports whether r is well
// formed, that is, whether Decode would succeed.
func (r RawKeyValue) Header() (h Header, ok bool) {
	for rest := []byte(r); len(rest) > 0; {
		tag, n, size := firstField(rest)
		num, typ := protowire.DecodeTag(tag)
		if size == 0 || num < fieldKey || (num <= fieldLease && typ != wireType(num)) {
			return h, false
		}

		switch value := rest[n:size]; num {
		case fieldKey:
			h.Key = content(value)
		case fieldCreateRevision:
			h.CreateRevision = number(value)
		case fieldModRevision:
			h.ModRevision = number(value)
		case fieldVersion:
			h.Version = number(value)
		case fieldValue:
		default:
			h.HasOtherFields = true
		}
		rest = rest[size:]
	}
	return h, true
}

// content decodes the value of a length-delimited field. The result has no spare capacity.
func content(value []byte) []byte {
	data, _ := protowire.ConsumeBytes(value)
	return data[:len(data):len(data)]
}

// number decodes the value of a varint field.
func number(value []byte) int64 {
	v, _ := protowire.ConsumeVarint(value)
	return int64(v)
}

func wireType(num protowire.Number) protowire.Type {
	if num == fieldKey || num == fieldValue {
		return protowire.BytesType
	}
	return protowire.VarintType
}

// bytesField returns the value of a length-delimited field.
func (r RawKeyValue) bytesField(num protowire.Number) []byte {
	return content(r.last(protowire.EncodeTag(num, protowire.BytesType)))
}

// intField returns the value of a varint field.
func (r RawKeyValue) intField(num protowire.Number) int64 {
	return number(r.last(protowire.EncodeTag(num, protowire.VarintType)))
}

// last returns the encoded value of the last field with the given tag, or nil if there is none.
// Protobuf specifies that the last value wins if a field appears more than once.
func (r RawKeyValue) last(tag uint64) (value []byte) {
	for rest := []byte(r); len(rest) > 0; {
		got, n, size := firstField(rest)
		if size == 0 {
			break
		}
		if got == tag {
			value = rest[n:size]
		}
		rest = rest[size:]
	}
	return value
}

// firstField parses the first field of b. It returns the field's tag (its number and wire type),
// the size of the tag, and the size of the whole field. All three are 0 if the field is corrupt.
func firstField(b []byte) (tag uint64, tagSize, size int) {
	num, typ, n := protowire.ConsumeTag(b)
	if n < 0 {
		return 0, 0, 0
	}
	value := protowire.ConsumeFieldValue(num, typ, b[n:])
	if value < 0 {
		return 0, 0, 0
	}
	return protowire.EncodeTag(num, typ), n, n + value
}
