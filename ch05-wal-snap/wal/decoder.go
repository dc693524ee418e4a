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

// source is a segment that the decoder reads. Its size was taken when it was opened.
type source struct {
	io.ReaderAt
	path  string
	size  int64
	index uint64 // of the first entry that it may contain, from its name
}

// readBytes is the number of bytes read in one call.
const readBytes = 128 * 1024

// decoder reads the records from the first segment to the last, and checks each against the
// running checksum.
//
// Invariants
//
//	D1  Every record before lastValidOff in the current segment was returned and is intact.
//	D2  Memory is limited by the longest record, and a record by the rest of its file: a wrong
//	    length costs an error, not the memory of the machine. Every record that was written can
//	    be read again, however long it is.
//	D3  io.EOF is returned only if the last segment has nothing but zeros after lastValidOff.
//	    Everything else that cannot be read is a *DamageError.
type decoder struct {
	brs          []source // current segment first
	r            *bufio.Reader
	lastValidOff int64
	crc          uint32
	buf          []byte // for a record that does not fit into r
	frameOff     int64  // where the frame of the last record begins
	head         headSeen
}

// headSeen says which of the first two records of a segment were read. They were synced before
// the segment got its name, so a crash cannot have left them incomplete.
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

// path returns the path of the segment of the last record.
func (d *decoder) path() string { return d.brs[0].path }

// decode returns the next record; its Data is valid until the next call. io.EOF is the end of the
// log.
//
// If a record looks damaged, it is read once more: another process may be writing the log. Then
// the first read may have returned old bytes next to new ones, which looks like a gap.
func (d *decoder) decode() (walpb.Record, error) {
	rec, err := d.decodeOnce()
	if err == nil || err == io.EOF {
		return rec, err
	}
	var damage *DamageError
	if !errors.As(err, &damage) {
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

// length reads the next length field. io.EOF is the end of the segment.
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
	var whole [lengthFieldBytes]byte // zeros beyond the end of the file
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
		return 0, d.damage(fmt.Errorf("a record of %d bytes, but the file ends after %d", recordBytes, rest-lengthFieldBytes))
	}
	return recordBytes, nil
}

// record reads and checks a record of this length. If only its padding is missing at the end of
// the file, the record is complete.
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

// next returns the next n bytes from the reader's buffer, and copies them only if they do not fit
// into it. They are valid until the next call. Without an error there are n bytes.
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

// check compares a record with the running checksum, and updates the checksum. The checksum does
// not cover the record's type.
func (d *decoder) check(rec walpb.Record) error {
	if !knownType(rec.Type) {
		return fmt.Errorf("record of unknown type %d", rec.Type)
	}
	crc := d.crc
	if rec.Type != CrcType {
		crc = crc32.Update(crc, castagnoli, rec.Data)
	} else if crc == 0 {
		crc = rec.Crc // reading begins here: there is nothing to compare with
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

// requireZerosToEnd returns io.EOF if the rest of the segment is zero, as in a preallocated file.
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

// damage returns the error for the frame at lastValidOff, and says in it whether Repair may cut
// the log off there.
func (d *decoder) damage(reason error) error {
	s := d.brs[0]
	e := &DamageError{File: s.path, Offset: d.lastValidOff, Reason: reason}
	if len(d.brs) > 1 || !d.head.complete() {
		return e
	}
	d.buf = nil // D2
	tail := make([]byte, max(0, s.size-d.lastValidOff))
	if _, err := s.ReadAt(tail, d.lastValidOff); err != nil && !isEnd(err) {
		return d.readError(err)
	}
	e.Torn = isTornEntry(tail, d.lastValidOff)
	return e
}

func (d *decoder) readError(err error) error {
	return fmt.Errorf("wal: read %s near byte %d: %w", d.brs[0].path, d.lastValidOff, err)
}

func isEnd(err error) bool { return err == io.EOF || err == io.ErrUnexpectedEOF }
