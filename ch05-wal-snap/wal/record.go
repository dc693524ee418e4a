package wal

import (
	"encoding/binary"
	"hash/crc32"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"

	"insideetcd/ch01-intro/api/wire"
)

// These are the values of walpb.Record.Type. The type determines what a record's data contains.
const (
	MetadataType int64 = 1 // the metadata passed to Create, repeated in the head of every segment
	EntryType    int64 = 2 // a raftpb.Entry
	StateType    int64 = 3 // a raftpb.HardState
	CrcType      int64 = 4 // no data; the record carries the checksum over from the previous segment
	SnapshotType int64 = 5 // a walpb.Snapshot, which identifies a snapshot file
)

var recordTypeNames = [...]string{
	MetadataType: "metadata",
	EntryType:    "entry",
	StateType:    "state",
	CrcType:      "crc",
	SnapshotType: "snapshot",
}

// TypeName returns the name of a record type, or "unknown" if t is not one of the defined types.
func TypeName(t int64) string {
	if !knownType(t) {
		return "unknown"
	}
	return recordTypeNames[t]
}

func knownType(t int64) bool { return t >= MetadataType && t <= SnapshotType }

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

const (
	lengthFieldBytes = 8
	lengthMask       = 1<<56 - 1

	// maxPadBytes is the most padding that a frame can need.
	maxPadBytes = 7

	// These are the protobuf field numbers of walpb.Record.
	typeField = 1
	crcField  = 2
	dataField = 3

	// A tag is the field number shifted left by three bits, combined with the wire type.
	typeTag = typeField<<3 | varintType
	crcTag  = crcField<<3 | varintType
	dataTag = dataField<<3 | bytesType

	varintType = 0
	bytesType  = 2
)

// encodeFrameSize returns the length field for a record of the given size, and the number of
// padding bytes that must follow the record.
func encodeFrameSize(recordBytes int) (field uint64, padBytes int) {
	padBytes = -recordBytes & 7
	field = uint64(recordBytes)
	if padBytes != 0 {
		field |= uint64(0x80|padBytes) << 56
	}
	return field, padBytes
}

// decodeFrameSize is the inverse of encodeFrameSize. It reports false if field is not a value that
// encodeFrameSize could have returned.
func decodeFrameSize(field uint64) (recordBytes int64, padBytes int, ok bool) {
	recordBytes = int64(field & lengthMask)
	want, padBytes := encodeFrameSize(int(recordBytes))
	return recordBytes, padBytes, want == field
}

// A message is a value that can be encoded as the data of a record.
type message interface {
	AppendTo([]byte) []byte
}

// bytesMessage adapts bytes that are already encoded to the message interface.
type bytesMessage []byte

func (m bytesMessage) AppendTo(b []byte) []byte { return append(b, m...) }

// appendFrame appends a frame that contains m to b. It returns the extended buffer and the updated
// running checksum.
//
// The checksum comes before the data that it covers, so appendFrame encodes the data first, and then
// inserts the rest in front of it.
func appendFrame[M message](b []byte, crc uint32, typ int64, m M) ([]byte, uint32) {
	start := len(b)
	b = m.AppendTo(b)
	data := b[start:]
	crc = crc32.Update(crc, castagnoli, data)

	front := make([]byte, lengthFieldBytes, 32) // closeFrame fills in the length field
	front = appendHead(front, typ, crc)
	front = wire.AppendNested(front, dataField, len(data))
	b = slices.Insert(b, start, front...)
	return closeFrame(b, start), crc
}

// appendEmptyFrame appends a frame whose record has no data, and so leaves the running checksum
// unchanged.
func appendEmptyFrame(b []byte, crc uint32, typ int64) []byte {
	start := len(b)
	b = append(b, make([]byte, lengthFieldBytes)...)
	return closeFrame(appendHead(b, typ, crc), start)
}

func appendHead(b []byte, typ int64, crc uint32) []byte {
	b = wire.AppendVarint(b, typeField, uint64(typ))
	return wire.AppendVarint(b, crcField, uint64(crc))
}

var padding [maxPadBytes]byte

// closeFrame fills in the length field of the frame that begins at b[start], and appends the padding.
func closeFrame(b []byte, start int) []byte {
	field, pad := encodeFrameSize(len(b) - start - lengthFieldBytes)
	binary.LittleEndian.PutUint64(b[start:], field)
	return append(b, padding[:pad]...)
}

// head describes the bytes of a record that precede its data. Every version of etcd writes the
// fields in the same order: type, checksum, data.
type head struct {
	typ       int64
	crc       uint32
	hasData   bool
	dataBytes int64
	bytes     int // encoded size of the head
}

// recordBytes returns the length of the whole record.
func (h head) recordBytes() int64 { return int64(h.bytes) + h.dataBytes }

// parseHead parses the fields that precede the data of the record in b. The record may be truncated.
// parseHead reports false if b does not begin with a complete [head].
func parseHead(b []byte) (h head, ok bool) {
	typ, n := fieldVarint(b, 0, typeTag)
	crc, n := fieldVarint(b, n, crcTag)
	if n < 0 || crc > 1<<32-1 {
		return head{}, false
	}

	h = head{typ: int64(typ), crc: uint32(crc), bytes: n}
	if n == len(b) {
		return h, true // either the record has no data, or b was truncated exactly here
	}

	size, n := fieldVarint(b, n, dataTag)
	if n < 0 || size > lengthMask {
		return head{}, false
	}
	h.hasData, h.dataBytes, h.bytes = true, int64(size), n
	return h, true
}

// fieldVarint expects b[at:] to begin with tag and a minimally encoded varint. It returns the value
// and the offset just past it, or an offset of -1 if it finds anything else. If the offset passed in
// is already -1, it returns -1 again, so that calls can be chained and checked once at the end.
func fieldVarint(b []byte, at int, tag byte) (v uint64, end int) {
	if at < 0 || at >= len(b) || b[at] != tag {
		return 0, -1
	}
	v, n := protowire.ConsumeVarint(b[at+1:])
	if n < 0 || n != protowire.SizeVarint(v) {
		return 0, -1
	}
	return v, at + 1 + n
}
