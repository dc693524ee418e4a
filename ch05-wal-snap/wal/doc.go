// Package wal is the write-ahead log. A member writes here what it promises to others, before it
// makes the promise.
//
// A member that answers "I have this entry" or "you have my vote" must still know it after a
// power failure (Raft figure 2, persistent state). So everything in a raft Ready is first
// appended to the log and synced; only then are messages sent and clients answered. While the
// member runs, the log is only written. It is read once, at the start, from a snapshot to its
// end.
//
// # The life of a log
//
//	Create   crc | metadata | snapshot{0,0}            in wal.tmp, renamed to wal when complete
//	Save     … entry entry entry state | entry state   appended; one fdatasync a call
//	cut      the segment is full: crc | metadata | state begin the next one
//	Open     lock the segments from a snapshot on
//	ReadAll  read, check, find the end; only then is the log open for Save
//	Repair   cut off a record that a crash left incomplete, and nothing else
//
// # On disk
//
// A segment is named seq-index.wal, two numbers of 16 hex digits: its position in the sequence, and
// the index of the first entry that it may contain. It is preallocated, so it ends in zeros; a
// length of zero is the end of what was written. Each record is in a frame:
//
//	 8 bytes           length bytes                                   pad bytes
//	+---------------+------------------------------------------------+--------+
//	| length | pad  | 08 type | 10 crc | 1a n, n bytes of data       | 00 ... |
//	+---------------+------------------------------------------------+--------+
//	  little endian   walpb.Record (protobuf)                          to 8n bytes
//
// A record of 31 bytes needs one byte of padding, and its length field is 1f 00 00 00 00 00 00
// 81: the low 56 bits are the length, the top byte is 0x80|pad if there is padding. The length of
// a frame is a multiple of eight bytes, so a length field is never divided between two sectors of
// the disk: it is there or it is not.
//
// The crc (CRC-32C) covers the data of all records so far, through all segments. So no record can
// be missing, repeated or replaced without being noticed. Each segment begins with a crc record,
// which has the checksum of everything before it.
//
// # A torn record is not a lost one
//
// A crash may leave the last write incomplete. It was not synced, so nothing in it was
// acknowledged, and it may be cut off. Any other damage means that something is lost which was
// synced, and perhaps acknowledged. Then the log refuses to open and names the file and the byte:
// a member that forgets its promises without an error is worse than one that does not start. File
// tear.go distinguishes the two cases.
//
// # Where to start reading
//
//	wal.go                  the type, its invariants, and Config
//	create.go, open.go, read.go, save.go, cut.go
//	                        the steps of the book's §5.1.1 to §5.1.5, in order
//	segment.go              the names of the files, and which of them a reader needs
//	record.go               the bytes of a record, as pure functions
//	encoder.go, decoder.go  these add the running checksum and the files
//	tear.go, repair.go      what may be cut off, and cutting it off
//	inspect.go, errors.go   reading without opening the log; what can be wrong with it
//
// metrics.go may be skipped.
package wal
