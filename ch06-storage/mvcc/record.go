package mvcc

import (
	"insideetcd/ch01-intro/api/mvccpb"

	"google.golang.org/protobuf/encoding/protowire"
)

// These are the protobuf field numbers of mvccpb.KeyValue.
const (
	fieldKey            = 1
	fieldCreateRevision = 2
	fieldModRevision    = 3
	fieldVersion        = 4
	fieldValue          = 5
	fieldLease          = 6
)

// An encodedChange holds the three encodings of a change: its key on disk (the revision), its value
// on disk (the record), and its watch event. They have similar lifetimes, so they share one
// allocation. The record is embedded in the event, and so is encoded only once. The layouts are:
//
//	put:       revision | 12 len | record
//	deletion:  revision | 08 01 12 len | record | mod_revision
type encodedChange struct {
	revision []byte
	record   mvccpb.RawKeyValue
	event    Event
}

// encodePut encodes a put. The record is byte for byte what etcd 3.4 would write, with the fields in
// order and an empty value or zero lease omitted.
func encodePut(rev Revision, open generation, key, value []byte, lease int64) encodedChange {
	size := bytesSize(key) + intSize(open.created) + intSize(rev.Main) +
		intSize(open.ver) + bytesSize(value) + intSize(lease)
	b := rev.AppendTo(make([]byte, 0, revisionBytes+eventFrameSize(rev, size)+size))
	b = appendEventFrame(b, rev, size)

	record := len(b)
	b = appendHead(b, rev, open, key)
	b = appendBytes(b, fieldValue, value)
	b = appendInt(b, fieldLease, lease)

	return encodedChange{
		revision: b[:revisionBytes:revisionBytes],
		record:   b[record:],
		event:    b[revisionBytes:],
	}
}

// appendHead appends the fields of a put's record that come before the value. These are exactly the
// fields that the in-memory key index stores too.
func appendHead(b []byte, rev Revision, open generation, key []byte) []byte {
	b = appendBytes(b, fieldKey, key)
	b = appendInt(b, fieldCreateRevision, open.created)
	b = appendInt(b, fieldModRevision, rev.Main)
	return appendInt(b, fieldVersion, open.ver)
}

// encodeTombstone encodes a deletion. Its record contains only the key, but its event also has the
// revision.
func encodeTombstone(rev Revision, key []byte) encodedChange {
	size := bytesSize(key) + intSize(rev.Main)
	b := rev.AppendTo(make([]byte, 0, tombstoneBytes+eventFrameSize(rev, size)+size))
	b = appendEventFrame(b, rev, size)

	record := len(b)
	b = appendBytes(b, fieldKey, key)
	end := len(b)
	b = appendInt(b, fieldModRevision, rev.Main)

	return encodedChange{
		revision: b[:tombstoneBytes:tombstoneBytes],
		record:   b[record:end:end],
		event:    b[tombstoneBytes:],
	}
}

// The following helpers omit a field whose value is zero or empty, as proto3 does. The sizes include
// the field's tag, which is always one byte because the field numbers are small.

func bytesSize(v []byte) int {
	if len(v) == 0 {
		return 0
	}
	return 1 + protowire.SizeBytes(len(v))
}

func intSize(v int64) int {
	if v == 0 {
		return 0
	}
	return 1 + protowire.SizeVarint(uint64(v))
}

func appendBytes(b []byte, field protowire.Number, v []byte) []byte {
	if len(v) == 0 {
		return b
	}
	return protowire.AppendBytes(protowire.AppendTag(b, field, protowire.BytesType), v)
}

func appendInt(b []byte, field protowire.Number, v int64) []byte {
	if v == 0 {
		return b
	}
	return protowire.AppendVarint(protowire.AppendTag(b, field, protowire.VarintType), uint64(v))
}
