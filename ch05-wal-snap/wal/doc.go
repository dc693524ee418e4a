// Package wal implements the write-ahead log, which keeps a member's Raft entries and HardState on
// disk (book §5.1).
//
// A member that tells another "I have this entry" or "you have my vote" must still know that after
// a power failure (Raft Figure 2, persistent state). The contents of each Ready are therefore
// appended to the log and synced before the member sends such messages or responds to clients. The
// log is read only once, when the member starts. After that it is only appended to.
//
// # Using a log
//
// On the first start, when [Exist] reports false, call [Create]. On every later start:
//
//  1. Choose a snapshot to start from. [ValidSnapshotEntries] lists the candidates, and the zero
//     [walpb.Snapshot] means the beginning of the log.
//  2. Call [Open] and then [WAL.ReadAll], which returns the entries after that snapshot.
//  3. If ReadAll fails with [ErrTorn], close the log, call [Repair], and go back to step 2.
//  4. Call [CheckComplete] to make sure that no entries are missing from the end.
//
// Then call [WAL.Save] for each Ready. After writing a snapshot file, record it with
// [WAL.SaveSnapshot], and call [WAL.ReleaseLockTo] so that [fileutil.PurgeOnce] can delete the files
// that the snapshot makes unnecessary. Package durable does all of this for a Raft node.
//
// # File format
//
// The log is a directory of files called segments. A segment is named seq-index.wal, where seq is
// its position in the sequence and index is the first entry that it may contain, each as 16 hex
// digits. When a segment is full, the log continues in a new one. That switch is called a cut.
// Segments are preallocated, so the last one ends in zeros, and a length field of zero marks the end
// of the data. Each record is stored in a frame:
//
//	 8 bytes           length bytes                                   pad bytes
//	+---------------+------------------------------------------------+--------+
//	| length | pad  | 08 type | 10 crc | 1a n, n bytes of data       | 00 ... |
//	+---------------+------------------------------------------------+--------+
//	  little endian   walpb.Record (protobuf)                          to 8n bytes
//
// The low 56 bits of the length field hold the length of the record. The top byte is 0x80|pad if
// there is any padding. For example, a record of 31 bytes needs one byte of padding, so its length
// field is 1f 00 00 00 00 00 00 81. The padding makes every frame a multiple of eight bytes long.
// As a result a length field never straddles two disk sectors, and cannot be half written.
//
// The checksum (CRC-32C) in each record covers the data of all records so far, across segments, so
// a record in the middle of the log cannot be dropped, repeated or replaced unnoticed. Each segment
// begins with a head: a crc record that carries the checksum over from the previous segment, the
// metadata, and the latest HardState, if there is one.
//
// # Torn records and lost records
//
// A crash can leave the last write incomplete, or torn. That write was never synced, so nothing in
// it was acknowledged, and it is safe to discard. A disk stores the sectors of a write in any order,
// so intact records may follow the torn one, and are discarded with it.
//
// Any other damage may have destroyed data that was synced and acknowledged. In that case reading
// fails with an error that names the file and the offset, because a member that silently forgets its
// promises is worse than one that does not start.
//
// # Reading the source
//
// Start with wal.go, which defines the type and its invariants. Then create.go, open.go, read.go,
// save.go and cut.go follow §5.1.1 to §5.1.5 of the book, and segment.go deals with file names.
// The byte format is in record.go, and encoder.go and decoder.go connect it to files. Finally,
// tear.go decides whether a damaged record is torn, repair.go removes such a record, and inspect.go
// reads a log without locking it.
package wal
