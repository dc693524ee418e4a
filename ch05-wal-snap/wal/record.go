package wal

import (
	"encoding/binary"
	"hash/crc32"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"
)

// The types of records (walpb.Record.Type).
const (
	MetadataType int64 = 1 // the owner of the log: the same bytes at the head of every segment
	EntryType    int64 = 2 // a raftpb.Entry
	StateType    int64 = 3 // a raftpb.HardState
	CrcType      int64 = 4 // no data: the running checksum at the end of the previous segment
	SnapshotType int64 = 5 // a walpb.Snapshot: a snapshot file with this index and term exists
)

var recordTypeNames = [...]string{
	MetadataType: "metadata", EntryType: "entry", StateType: "state", CrcType: "crc", SnapshotType: "snapshot",
}

// TypeName returns the name of a record type, "unknown" for a type that this version does not
// know.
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

	// maxPadBytes is the longest padding.
	maxPadBytes = 7

	// The tags of the fields of walpb.Record: number<<3 | wire type.
	typeTag = 1<<3 | varintType
	crcTag  = 2<<3 | varintType
	dataTag = 3<<3 | bytesType

	// crcFieldBytes is the space reserved for the checksum's varint: fifteen of sixteen checksums
	// (those of 2^28 and above) need five bytes.
	varintType = 0
	bytesType  = 2

	// crcFieldBytes is the space reserved for the checksum, which is encoded as a varint. Checksums
	// of 2^28 and above, which are fifteen out of sixteen, need all five bytes.
	crcFieldBytes = 5
)

// encodeFrameSize returns the length field of a record, and the length of the padding after it.
func encodeFrameSize(recordBytes int) (field uint64, padBytes int) {
	padBytes = -recordBytes & 7
	field = uint64(recordBytes)
	if padBytes != 0 {
		field |= uint64(0x80|padBytes) << 56
	}
	return field, padBytes
}

// decodeFrameSize is the inverse of encodeFrameSize. ok is false for a field that encodeFrameSize never
// returns.
func decodeFrameSize(field uint64) (recordBytes int64, padBytes int, ok bool) {
	recordBytes = int64(field & lengthMask)
	want, padBytes := encodeFrameSize(int(recordBytes))
	return recordBytes, padBytes, want == field
}

// message is encoded directly into a record, without an intermediate copy.
type message interface {
	Size() int
	AppendTo([]byte) []byte
}

// bytesMessage is data that is already encoded. If it is nil, the record has no data field.
type bytesMessage []byte

func (m bytesMessage) Size() int                { return len(m) }
func (m bytesMessage) AppendTo(b []byte) []byte { return append(b, m...) }

// appendFrame appends the frame of one record to b and returns the new running checksum.
//
// The checksum is BEFORE the data that it covers, and its varint has no fixed size. So the data
// is encoded to where it belongs if the checksum needs five bytes, and moved in the one case of
// sixteen where it needs fewer. Only b is allocated.
func appendFrame[M message](b []byte, crc uint32, typ int64, m M) ([]byte, uint32) {
	start := len(b)
	dataBytes := m.Size()
	headBytes := 2 + 1 + crcFieldBytes + 1 + protowire.SizeVarint(uint64(dataBytes))
	dataStart := start + lengthFieldBytes + headBytes
	b = slices.Grow(b, lengthFieldBytes+headBytes+dataBytes+maxPadBytes) // enough for every append below
	b = m.AppendTo(b[:dataStart])
	if len(b)-dataStart != dataBytes {
		panic(sizeMismatch{typ: typ, announced: dataBytes, written: len(b) - dataStart})
	}
	crc = crc32.Update(crc, castagnoli, b[dataStart:])

	head := appendHead(b[:start+lengthFieldBytes], typ, crc)
	head = protowire.AppendVarint(append(head, dataTag), uint64(dataBytes))
	if len(head) < dataStart {
		n := copy(b[len(head):], b[dataStart:])
		b = b[:len(head)+n]
	}
	return closeFrame(b, start), crc
}

// appendEmptyFrame appends the frame of a record without data; the running checksum does not
// change.
func appendEmptyFrame(b []byte, crc uint32, typ int64) []byte {
	start := len(b)
	b = append(b, make([]byte, lengthFieldBytes)...)
	return closeFrame(appendHead(b, typ, crc), start)
}

func appendHead(b []byte, typ int64, crc uint32) []byte {
	return protowire.AppendVarint(append(b, typeTag, byte(typ), crcTag), uint64(crc))
}

var padding [maxPadBytes]byte

// closeFrame writes the length field of the frame that begins at start, and the padding.
func closeFrame(b []byte, start int) []byte {
	field, pad := encodeFrameSize(len(b) - start - lengthFieldBytes)
	binary.LittleEndian.PutUint64(b[start:], field)
	return append(b, padding[:pad]...)
}

// head is a record without its data, as every etcd writes it: type, crc, data, in this order.
type head struct {
	typ       int64
	crc       uint32
	hasData   bool
	dataBytes int64
	bytes     int // of the head itself
}

// recordBytes returns the length of the whole record.
func (h head) recordBytes() int64 { return int64(h.bytes) + h.dataBytes }

// parseHead reads a head from the beginning of b, which may be cut off. ok is false if b does not
// begin with a complete head.
func parseHead(b []byte) (h head, ok bool) {
	typ, n := fieldVarint(b, 0, typeTag)
	crc, n := fieldVarint(b, n, crcTag)
	if n < 0 || crc > 1<<32-1 {
		return head{}, false
	}
	h = head{typ: int64(typ), crc: uint32(crc), bytes: n}
	if n == len(b) {
		return h, true // a record without data; the caller knows whether b was the whole of it
	}
	size, n := fieldVarint(b, n, dataTag)
	if n < 0 || size > lengthMask {
		return head{}, false
	}
	h.hasData, h.dataBytes, h.bytes = true, int64(size), n
	return h, true
}

// fieldVarint reads a tag and a varint of the shortest form at b[at:], and returns where it ends,
// or -1 if it is not there. If at is -1, so is the result; this allows several calls in a row.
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
