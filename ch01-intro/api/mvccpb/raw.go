package mvccpb

import (
	"fmt"

	"google.golang.org/protobuf/encoding/protowire"

	"insideetcd/ch01-intro/api/wire"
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
//  2. Accessors never panic, and do not allocate unless the bytes are corrupt. In that case, they
//     return the field if it comes before the corruption, and zero otherwise. Only Decode reports
//     an error.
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

// Encode returns the encoding of kv.
func (kv *KeyValue) Encode() RawKeyValue {
	b, _ := kv.MarshalVTStrict() // encoding a KeyValue cannot fail
	return b
}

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
func (r RawKeyValue) WithoutValue() RawKeyValue {
	var b []byte
	rest := []byte(r)
	for len(rest) > 0 {
		field, _, size := protowire.ConsumeField(rest)
		if size < 0 {
			break
		}
		if field != fieldValue {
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
	d := r.decoder()
	for d.Next() {
		switch d.Field() {
		case fieldKey:
			h.Key = d.Bytes()
		case fieldCreateRevision:
			h.CreateRevision = int64(d.Varint())
		case fieldModRevision:
			h.ModRevision = int64(d.Varint())
		case fieldVersion:
			h.Version = int64(d.Varint())
		case fieldValue:
			d.Bytes() // checks the wire type
		case fieldLease:
			d.Varint() // checks the wire type
			h.HasOtherFields = true
		default:
			h.HasOtherFields = true
		}
	}
	return h, d.Err() == nil
}

func (r RawKeyValue) decoder() wire.Decoder { return wire.NewDecoder("mvccpb.KeyValue", r).Aliasing() }

// bytesField returns the value of a length-delimited field. It reads all of r, because protobuf
// specifies that the last value wins if a field appears more than once.
func (r RawKeyValue) bytesField(field protowire.Number) (value []byte) {
	d := r.decoder()
	for d.Next() {
		if d.Field() != field {
			continue
		}
		if v := d.Bytes(); d.Err() == nil {
			value = v
		}
	}
	return value
}

// intField is like bytesField, but for a varint field.
func (r RawKeyValue) intField(field protowire.Number) (value int64) {
	d := r.decoder()
	for d.Next() {
		if d.Field() != field {
			continue
		}
		if v := int64(d.Varint()); d.Err() == nil {
			value = v
		}
	}
	return value
}
