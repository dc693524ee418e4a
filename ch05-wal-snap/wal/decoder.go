package wal

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"slices"

	"insideetcd/ch05-wal-snap/wal/walpb"
)

// A source is a segment for the decoder to read.
type source struct {
	io.ReaderAt
	path  string
	size  int64  // size of the file when it was opened
	index uint64 // index of the first entry that the segment may contain, according to its name
}

// readBytes is the size of the decoder's read buffer.
const readBytes = 128 * 1024

// A decoder reads the records of a series of segments, and checks each record against the running
// checksum.
//
// Invariants:
//
//	D1  Every record before lastValidOff in the current segment is intact and has been returned.
//	D2  The decoder never allocates more for a record than the rest of its file could hold, so a
//	    corrupt length causes an error instead of exhausting memory. There is no other limit, so
//	    any record that was written can be read back, however long it is.
//	D3  decode returns io.EOF only if the last segment contains nothing but zeros after
//	    lastValidOff. Any other contents that it cannot decode cause a *DamageError.
type decoder struct {
	brs          []source // the current segment, followed by those not yet read
	r            *bufio.Reader
	lastValidOff int64 // offset just past the last intact frame
	crc          uint32
	buf          []byte // holds a record that is too large for r's buffer
	frameOff     int64  // offset of the frame that was last returned
	head         headSeen
}

// headSeen records whether the first two records of the current segment have been read. They are
// synced before the segment gets its name, so damage to them can never be the result of a crash.
type headSeen struct{ crc, metadata bool }

func (h headSeen) complete() bool { return h.crc && h.metadata }

func newDecoder(segments ...source) *decoder {
	d := &decoder{brs: segments, r: bufio.NewReaderSize(nil, readBytes)}
	d.startSegment()
	return d
}

func (d *decoder) startSegment() {
	d.lastValidOff = 0
	d.head = headSeen{}
	if len(d.brs) > 0 {
		d.r.Reset(io.NewSectionReader(d.brs[0], 0, d.brs[0].size))
	}
}

// path returns the path of the current segment.
func (d *decoder) path() string { return d.brs[0].path }

// decode returns the next record, or io.EOF at the end of the log. The record's Data is valid until
// the next call.
//
// A record that looks damaged is read a second time. If another process is writing the log, the
// first read may have seen a mixture of old and new bytes, which looks like a hole in the log.
func (d *decoder) decode() (walpb.Record, error) {
	rec, err := d.decodeOnce()
	if err == nil || err == io.EOF {
		return rec, err
	}
	if _, ok := errors.AsType[*DamageError](err); !ok {
		return rec, err
	}

	s := d.brs[0]
	d.r.Reset(io.NewSectionReader(s, d.lastValidOff, max(0, s.size-d.lastValidOff)))
	return d.decodeOnce()
}

func (d *decoder) decodeOnce() (walpb.Record, error) {
	for {
		recordBytes, err := d.length()
		if err == nil {
			return d.record(recordBytes)
		}
		if err != io.EOF {
			return walpb.Record{}, err
		}

		if !d.head.complete() {
			return walpb.Record{}, d.damage(errors.New("the segment ends before its crc and metadata records"))
		}
		if len(d.brs) == 1 {
			return walpb.Record{}, io.EOF
		}
		d.brs = d.brs[1:]
		d.startSegment()
	}
}

// length reads the next length field. It returns io.EOF at the end of the current segment.
func (d *decoder) length() (recordBytes int64, err error) {
	rest := d.brs[0].size - d.lastValidOff
	if rest <= 0 {
		return 0, io.EOF
	}

	n := int(min(rest, lengthFieldBytes))
	b, err := d.next(n)
	if err != nil {
		return 0, d.readError(err)
	}
	var whole [lengthFieldBytes]byte // bytes past the end of the file count as zeros
	copy(whole[:], b)
	field := binary.LittleEndian.Uint64(whole[:])
	recordBytes, _, ok := decodeFrameSize(field)

	switch {
	case field == 0:
		return 0, d.requireZerosToEnd()
	case n < lengthFieldBytes:
		return 0, d.damage(errors.New("the file ends within a length field"))
	case !ok:
		return 0, d.damage(fmt.Errorf("%016x is not a length field", field))
	case recordBytes > rest-lengthFieldBytes:
		return 0, d.damage(fmt.Errorf("a record of %d bytes, but the file ends after %d",
			recordBytes, rest-lengthFieldBytes))
	}
	return recordBytes, nil
}

// record reads and checks a record of the given length. A record at the end of the file counts as
// complete even if its padding is missing.
func (d *decoder) record(recordBytes int64) (walpb.Record, error) {
	_, pad := encodeFrameSize(int(recordBytes))
	b, err := d.next(int(recordBytes) + pad)
	if err != nil && (int64(len(b)) < recordBytes || !isEnd(err)) {
		return walpb.Record{}, d.readError(err)
	}

	var rec walpb.Record
	if err := rec.UnmarshalAliased(b[:recordBytes]); err != nil {
		return walpb.Record{}, d.damage(err)
	}
	if err := d.check(rec); err != nil {
		return walpb.Record{}, d.damage(err)
	}

	d.frameOff = d.lastValidOff
	d.lastValidOff += lengthFieldBytes + recordBytes + int64(pad)
	return rec, nil
}

// next returns the next n bytes. If it cannot read that many, it returns what it has read and an
// error. The result points into a buffer that is reused, so it is valid only until the next call.
func (d *decoder) next(n int) ([]byte, error) {
	if n <= d.r.Size() {
		b, err := d.r.Peek(n)
		_, _ = d.r.Discard(len(b))
		return b, err
	}
	d.buf = slices.Grow(d.buf[:0], n)[:n]
	got, err := io.ReadFull(d.r, d.buf)
	return d.buf[:got], err
}

// check verifies rec against the running checksum, and then advances the checksum. The checksum
// covers only a record's data, not its type.
func (d *decoder) check(rec walpb.Record) error {
	if !knownType(rec.Type) {
		return fmt.Errorf("record of unknown type %d", rec.Type)
	}

	crc := d.crc
	if rec.Type != CrcType {
		crc = crc32.Update(crc, castagnoli, rec.Data)
	} else if crc == 0 {
		crc = rec.Crc // this is the first segment read, so there is nothing to compare with
	}
	if crc != rec.Crc {
		return fmt.Errorf("%w: %s record has checksum %08x, but its data gives %08x",
			ErrCRCMismatch, TypeName(rec.Type), rec.Crc, crc)
	}

	d.crc = crc
	d.head.crc = d.head.crc || rec.Type == CrcType
	d.head.metadata = d.head.metadata || rec.Type == MetadataType
	return nil
}

// requireZerosToEnd is called after a length field of zero. It returns io.EOF if the rest of the
// segment is all zeros too, as in a preallocated file. Otherwise the log has a hole, and is either
// torn or damaged. Treating the hole as the end would silently drop the records after it, and leave
// them in the file, where they would get mixed up with the records that are appended next.
func (d *decoder) requireZerosToEnd() error {
	var zero [pageBytes]byte
	for {
		b, err := d.r.Peek(pageBytes)
		if err != nil && !isEnd(err) {
			return d.readError(err)
		}
		if !bytes.Equal(b, zero[:len(b)]) {
			return d.damage(errors.New("the log ends here in zeros, but more records follow them"))
		}
		if len(b) == 0 {
			return io.EOF
		}
		_, _ = d.r.Discard(len(b))
	}
}

// damage returns a *DamageError for the frame at lastValidOff. The error is marked as torn, and so
// repairable, if the frame is in the last segment, comes after that segment's crc and metadata
// records, and looks like an interrupted write.
func (d *decoder) damage(reason error) error {
	s := d.brs[0]
	e := &DamageError{File: s.path, Offset: d.lastValidOff, Reason: reason}
	if len(d.brs) > 1 || !d.head.complete() {
		return e
	}

	d.buf = nil // let go of one large buffer before allocating another (invariant D2)
	tail := make([]byte, max(0, s.size-d.lastValidOff))
	if _, err := s.ReadAt(tail, d.lastValidOff); err != nil && !isEnd(err) {
		return d.readError(err)
	}
	e.InTail = true
	e.Torn = isTornEntry(tail, d.lastValidOff)
	return e
}

func (d *decoder) readError(err error) error {
	return fmt.Errorf("wal: read %s near byte %d: %w", d.brs[0].path, d.lastValidOff, err)
}

func isEnd(err error) bool { return err == io.EOF || err == io.ErrUnexpectedEOF }
