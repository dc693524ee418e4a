package wal

import (
	"encoding/hex"
	"fmt"
	"hash/crc32"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/encoding/protowire"
	"pgregory.net/rapid"

	"insideetcd/ch05-wal-snap/wal/walpb"
)

// This is the example in the package comment. The low bytes of the length field hold the length (0x1f), and the
// top byte is 0x80 plus the number of padding bytes.
func TestRecordOf31BytesTakesOneByteOfPadding(t *testing.T) {
	field, pad := encodeFrameSize(31)
	require.Equal(t, 1, pad)
	require.Equal(t, uint64(0x81_00_00_00_00_00_00_1f), field)

	// Of the 31 bytes, the type takes 2, the checksum takes 6, and the data's tag and length take 2.
	data := make([]byte, 31-2-6-2)
	frame, _ := appendFrame(nil, 0, MetadataType, bytesMessage(data))
	require.Equal(t, "1f00000000000081", hex.EncodeToString(frame[:8]))
	require.Len(t, frame, 8+32)
}

func TestFrameSizeRoundTrips(t *testing.T) {
	for n := range 5000 {
		field, _ := encodeFrameSize(n)
		got, pad, ok := decodeFrameSize(field)
		require.True(t, ok, n)
		require.EqualValues(t, n, got)
		require.Zero(t, (n+pad)%8)
	}

	// These length fields are invalid. The top byte must be 0 if there is no padding, and otherwise 0x80 plus
	// the number of bytes that pad the record to a multiple of 8.
	for _, row := range []struct {
		field uint64
		why   string
	}{
		{31, "no padding, although 31 is not a multiple of 8"},
		{0x80<<56 | 32, "the padding flag is set, but there is no padding"},
		{0x88<<56 | 32, "eight bytes of padding"},
		{0x01<<56 | 31, "there is padding, but the padding flag is not set"},
		{0x82<<56 | 31, "padding to 33"},
	} {
		_, _, ok := decodeFrameSize(row.field)
		require.False(t, ok, row.why)
	}
}

// The crc and snapshot records that begin every etcd log must have the same bytes as in etcd.
func TestFramesHaveEtcdsBytes(t *testing.T) {
	b := appendEmptyFrame(nil, 0, CrcType)

	// The three parts are the length field, the record (type 4, checksum 0), and four bytes of padding.
	require.Equal(t, "0400000000000084"+"08041000"+"00000000", hex.EncodeToString(b))

	// The bytes 08 00 10 00 encode a snapshot with index 0 and term 0.
	b, crc := appendFrame(nil, 0, SnapshotType, walpb.Snapshot{})
	require.Equal(t, crc32.Checksum([]byte{0x08, 0, 0x10, 0}, castagnoli), crc)
	rec, err := walpb.Record{Type: SnapshotType, Crc: crc, Data: []byte{0x08, 0, 0x10, 0}}.Marshal()
	require.NoError(t, err)
	require.Equal(t, hex.EncodeToString(rec), hex.EncodeToString(b[8:8+len(rec)]))
}

// A frame contains the encoding of walpb.Record, for checksums of any length.
func TestFrameHoldsTheRecord(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		before := rapid.SliceOfN(rapid.Byte(), 0, 20).Draw(t, "before")
		data := rapid.SliceOfN(rapid.Byte(), 0, 300).Draw(t, "data")
		crc := rapid.Uint32().Draw(t, "crc")

		frame, next := appendFrame(before, crc, EntryType, bytesMessage(data))
		want, err := walpb.Record{Type: EntryType, Crc: crc32.Update(crc, castagnoli, data), Data: data}.Marshal()
		require.NoError(t, err)
		require.Equal(t, crc32.Update(crc, castagnoli, data), next)
		require.Equal(t, before, frame[:len(before)])
		require.Equal(t, want, frame[len(before)+8:][:len(want)])
		require.Zero(t, (len(frame)-len(before))%8)
	})
}

// A checksum is encoded as a varint, so one below 2^28 needs fewer than five bytes.
func TestChecksumsOfDifferentLengths(t *testing.T) {
	lengths := map[int]bool{}
	for i := range 200_000 {
		data := fmt.Appendf(nil, "entry %d", i)
		crc := crc32.Checksum(data, castagnoli)
		n := protowire.SizeVarint(uint64(crc))
		if lengths[n] {
			continue
		}
		lengths[n] = true
		frame, _ := appendFrame(nil, 0, EntryType, bytesMessage(data))
		want := walpb.Record{Type: EntryType, Crc: crc, Data: data}
		got, err := want.Marshal()
		require.NoError(t, err)
		require.Equal(t, got, frame[8:8+len(got)], "checksum %08x", crc)
	}
	require.GreaterOrEqual(t, len(lengths), 3, "checksums of 5, 4 and 3 bytes were seen")
}

// After the length field of 8 bytes, a record holds its type (tag 08) and its checksum (tag 10). Empty data
// adds the tag 1a and a length of 0, whereas nil data adds nothing.
func TestNilDataIsLeftOutAndEmptyDataIsNot(t *testing.T) {
	bare := appendEmptyFrame(nil, 5, CrcType)
	empty, _ := appendFrame(nil, 5, MetadataType, bytesMessage{})
	require.Equal(t, "08041005", hex.EncodeToString(bare[8:12]))
	require.Equal(t, "080110051a00", hex.EncodeToString(empty[8:14]))
}

func TestEncodingAnEntryAllocatesNothing(t *testing.T) {
	e := bigEntry(7, 3, 300)
	b := make([]byte, 0, 1024)
	require.Zero(t, testing.AllocsPerRun(100, func() { b, _ = appendFrame(b[:0], 9, EntryType, &e) }))
}

func FuzzParseHead(f *testing.F) {
	f.Add([]byte{0x08, 2, 0x10, 5, 0x1a, 1, 9})
	f.Add([]byte{0x08, 0xf5, 0x30, 0x10, 5}) // a type of two bytes, which appendHead never has to write
	f.Fuzz(func(t *testing.T, b []byte) {
		h, ok := parseHead(b)
		if !ok {
			return
		}
		// A head that can be parsed has the bytes that protobuf writes.
		again := protowire.AppendVarint([]byte{typeTag}, uint64(h.typ))
		again = protowire.AppendVarint(append(again, crcTag), uint64(h.crc))
		if h.hasData {
			again = protowire.AppendVarint(protowire.AppendTag(again, 3, protowire.BytesType), uint64(h.dataBytes))
		}
		require.Equal(t, again, b[:h.bytes])
	})
}
