package wal

import (
	"io"

	"insideetcd/ch03-etcdraft/raftpb"
)

const (
	// pageBytes is the size of a page in the operating system's cache.
	pageBytes = 8 * sectorBytes

	// spillBytes is how much data the encoder buffers before it writes without waiting for a flush.
	spillBytes = 512 * 1024

	// keepBytes is the largest buffer that the encoder keeps for reuse.
	keepBytes = 1024 * 1024
)

// An encoder buffers records in memory, so that it can write them to the segment in as few system
// calls as possible.
//
// Invariants:
//
//	E1  The contents of buf belong at offset in the file, so the log ends at offset + len(buf).
//	E2  Every write except a flush ends on a page boundary. Pages go to the disk as a whole, so a
//	    partly filled page would otherwise have to be written a second time.
//	E3  crc covers every record up to the end of the log.
type encoder struct {
	file   io.WriterAt
	offset int64 // number of bytes written to the segment
	buf    []byte
	crc    uint32
}

func newEncoder(file io.WriterAt, offset int64, crc uint32) *encoder {
	return &encoder{file: file, offset: offset, crc: crc, buf: make([]byte, 0, pageBytes)}
}

// end returns the offset of the next record.
func (e *encoder) end() int64 { return e.offset + int64(len(e.buf)) }

func (e *encoder) entry(ent *raftpb.Entry) error {
	e.buf, e.crc = appendFrame(e.buf, e.crc, EntryType, ent)
	return e.spill()
}

func (e *encoder) state(st raftpb.HardState) error {
	e.buf, e.crc = appendFrame(e.buf, e.crc, StateType, st)
	return e.spill()
}

func (e *encoder) data(typ int64, m message) error {
	e.buf, e.crc = appendFrame(e.buf, e.crc, typ, m)
	return e.spill()
}

// empty appends a record that has no data.
func (e *encoder) empty(typ int64) {
	e.buf = appendEmptyFrame(e.buf, e.crc, typ)
}

// spill limits the memory used by a large batch. Once the buffer holds spillBytes, spill writes all
// complete pages and keeps only the partial page at the end.
func (e *encoder) spill() error {
	if len(e.buf) < spillBytes {
		return nil
	}
	return e.write(len(e.buf) - int(e.end()%pageBytes))
}

// flush hands all buffered records to the operating system. It does not sync.
func (e *encoder) flush() error { return e.write(len(e.buf)) }

// write writes the first n bytes of the buffer to the segment, and removes them from the buffer.
func (e *encoder) write(n int) error {
	if n <= 0 {
		return nil
	}

	timer := startTimer(writeSeconds)
	written, err := e.file.WriteAt(e.buf[:n], e.offset)
	timer.stop()
	writtenBytes.Add(float64(written))
	if err != nil {
		return err
	}

	e.offset += int64(n)
	rest := copy(e.buf, e.buf[n:])
	e.buf = e.buf[:rest]
	if cap(e.buf) > keepBytes {
		e.buf = append(make([]byte, 0, spillBytes), e.buf...)
	}
	return nil
}
