package wal

import (
	"bytes"
	"encoding/binary"
)

// sectorBytes is the unit in which a disk writes.
const sectorBytes = 512

// isTornEntry reports whether a damaged record could be the result of a write that was interrupted
// by a crash. The tail argument holds the last segment from the record's length field to the end of
// the file, and offset is the position of that length field.
//
// An interrupted write leaves some parts of the file written and the rest as they were before, which
// means zeroed or missing. Nothing can follow such a write, because it was the last one. A record is
// therefore torn if all of the following are true:
//
//	T1  It is cut short by the end of the file, or it ends in zeros that continue to the end of the
//	    file, or it contains an all-zero sector (sectors can reach the disk in any order).
//	T2  Nothing but zeros follows it.
//	T3  What is left of it is consistent, meaning that the length field agrees with the lengths
//	    inside the record. Otherwise a flipped bit in the length of an old record would make the
//	    whole rest of the log look like one torn record.
//
// No other damage counts as torn, because the record may have been acknowledged. This applies even to
// an interrupted write that lost the sector with the length field but kept later sectors, because
// the result looks exactly like an old record that has lost a sector.
func isTornEntry(tail []byte, offset int64) bool {
	written := len(bytes.TrimRight(tail, "\x00"))
	if written <= lengthFieldBytes {
		return true // nothing was written beyond the length field
	}

	recordBytes, _, ok := decodeFrameSize(binary.LittleEndian.Uint64(tail))
	if !ok || contradicts(tail[lengthFieldBytes:written], recordBytes) {
		return false
	}
	if recordBytes > int64(len(tail)-lengthFieldBytes) {
		return true // the file ends in the middle of the record
	}

	end := lengthFieldBytes + int(recordBytes)
	if written != end {
		return written < end // only zeros follow
	}
	return hasLostSector(tail[lengthFieldBytes:end], offset+lengthFieldBytes)
}

// contradicts reports whether the fields at the start of a record are intact and imply a length
// other than recordBytes, the value in the length field. The written argument holds the part of the
// record that reached the disk.
func contradicts(written []byte, recordBytes int64) bool {
	if recordBytes < int64(len(written)) {
		written = written[:recordBytes]
	}
	h, ok := parseHead(written)
	if !ok {
		return false
	}
	if !h.hasData && h.bytes == len(written) && recordBytes > int64(len(written)) {
		return false // the write may have stopped just before the data field
	}
	return h.recordBytes() != recordBytes
}

// hasLostSector reports whether record, which begins at the given file offset, contains a whole
// disk sector of zeros.
func hasLostSector(record []byte, offset int64) bool {
	var zero [sectorBytes]byte
	at := int(-offset & (sectorBytes - 1)) // distance to the next sector boundary
	for ; at+sectorBytes <= len(record); at += sectorBytes {
		if bytes.Equal(record[at:at+sectorBytes], zero[:]) {
			return true
		}
	}
	return false
}
