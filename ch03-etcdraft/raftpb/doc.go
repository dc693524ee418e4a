// Package raftpb defines the values that raft sends over the network or writes to disk: messages, log
// entries and snapshots.
//
// A proposal becomes an [Entry], which the leader sends to its followers in a [Message] of type
// MsgApp. Each member writes the entry to its write-ahead log, together with a [HardState]. Later, a
// [Snapshot] replaces all entries up to some index, and its [ConfState] records the membership at
// that index. An entry that changes the membership holds a [ConfChange] or a [ConfChangeV2].
//
// The types are plain structs with the same fields as in etcd 3.4. A log is therefore a single
// []Entry, and raft allocates very little. The protobuf encoding is written by hand, using package
// wire, so that you can see where each byte comes from. The hand-written code also has to reproduce
// three details of etcd's encoding exactly:
//
//   - Scalars and non-repeated nested messages are always written, even if they are zero. An empty
//     ConfState is encoded as 28 00, and every Message contains a snapshot field, if only the empty
//     one, 4a 0a 12 08 0a 02 28 00 10 00 18 00. That decodes to the zero Snapshot, which means that
//     there is none.
//   - A byte slice is written unless it is nil. Nil Data is omitted, whereas empty Data is written as
//     a tag and a zero length, and decoding preserves the difference.
//   - Repeated integers are written with one tag each. The decoder also accepts the packed form.
//
// When decoding, missing fields are left zero and unknown fields are skipped, because later versions
// may add fields. Known fields are checked strictly, because callers rely on decoding errors to tell
// two kinds of messages in the same log apart. A wrong wire type, a truncated message or an overlong
// number results in an error that names the message, the field and the byte offset.
//
// The types are in entry.go, message.go, snapshot.go and confchange.go. The methods that they all
// share are in codec.go.
package raftpb
