//go:build ignore

// This is an alternative solution to lab 5A, which `go run ./labs verify` uses to prove that the tests
// accept more than one correct answer.
package wal

import (
	"bytes"
	"encoding/binary"
)

// isTornEntry reports whether the record at the start of tail was only partly written. This version
// finds the last nonzero byte, and decides based on where that byte lies relative to the record.
func isTornEntry(tail []byte, offset int64) bool {
	last := len(tail) - 1
	for last >= 0 && tail[last] == 0 {
		last--
	}
	if last < lengthFieldBytes {
		return true
	}

	length, _, valid := decodeFrameSize(binary.LittleEndian.Uint64(tail))
	if !valid {
		return false
	}
	if contradicts(tail[lengthFieldBytes:last+1], length) {
		return false
	}
	if length > int64(len(tail)-lengthFieldBytes) {
		return true
	}

	final := lengthFieldBytes + int(length) - 1 // the record's last byte
	switch {
	case last > final:
		return false
	case last < final:
		return true
	}
	return hasLostSector(tail[lengthFieldBytes:final+1], offset+lengthFieldBytes)
}

// contradicts reports whether the length encoded inside a record disagrees with recordBytes, the length
// stored in front of the record. It returns false if too little of the record was written to tell.
func contradicts(written []byte, recordBytes int64) bool {
	if int64(len(written)) > recordBytes {
		written = written[:recordBytes]
	}
	h, whole := parseHead(written)
	if !whole || h.recordBytes() == recordBytes {
		return false
	}
	endsHere := !h.hasData && h.bytes == len(written)
	return !endsHere || recordBytes <= int64(len(written))
}

// hasLostSector reports whether a record at the given file offset contains a whole disk sector of zeros.
func hasLostSector(record []byte, offset int64) bool {
	for sector := (offset + sectorBytes - 1) / sectorBytes; ; sector++ {
		begin := sector*sectorBytes - offset
		if begin+sectorBytes > int64(len(record)) {
			return false
		}
		if len(bytes.TrimRight(record[begin:begin+sectorBytes], "\x00")) == 0 {
			return true
		}
	}
}
