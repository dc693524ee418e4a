// Package snap saves snapshots of a member's state to files, so that old log entries can be discarded
// (Raft §7, book §5.2).
//
// A snapshot file is named term-index.snap. Both numbers are written as 16 hex digits, so the names
// sort from oldest to newest. The file contains a snappb.Snapshot, which wraps a raftpb.Snapshot in a
// CRC-32C checksum:
//
//	08 crc | 12 n, n bytes of raftpb.Snapshot
//
// The raftpb.Snapshot holds the index and term of the last entry that it covers, the membership as of
// that entry, and the application's state. In etcd 3.x, that state is just the v2 store, as JSON. The
// v3 keys are in a separate file in the same directory, named db, which is updated continuously.
//
// A snapshot file is used only if it is complete and the write-ahead log has a record of it. To make
// sure that it is complete, SaveSnap writes it under a temporary name, syncs it and then renames it.
// The caller then records it with WAL.SaveSnapshot. If a crash happens between those two calls,
// LoadNewestAvailable ignores the file.
//
// When a leader no longer has the entries that a follower needs, it sends a snapshot together with a
// copy of its database. [DBStream] sends the database, SaveDBFrom receives it into index.snap.db, and
// HoldDB protects that file until it replaces the follower's own db.
//
// The code for .snap files is in snapshotter.go, and the code for databases is in db.go.
package snap
