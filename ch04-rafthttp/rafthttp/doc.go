// Package rafthttp carries raft messages between the members of a cluster over HTTP (book §4.2, §4.3).
// It uses the same wire protocol as etcd 3.4, so members that use it can share a cluster with etcd.
//
// # Streams, the pipeline and snapshots
//
//	                         ┌───────────────────── Transport ──────────────────────┐
//	raft ──Send(messages)──▶ │  one peer for each other member                      │
//	                         │   MsgApp ──▶ msgAppV2Writer ═══ stream, msgappv2 ════│═▶ its streamReader
//	                         │   others ──▶ writer         ═══ stream, message  ════│═▶ its streamReader
//	                         │   no stream is open                                  │
//	                         │          ──▶ pipeline       ─── POST /raft ──────────│─▶ its pipelineHandler
//	server ─SendSnapshot───▶ │   MsgSnap──▶ snapSender     ─── POST /raft/snapshot ─│─▶ its snapshotHandler
//	                         │  remote, a member not known yet: pipeline only       │
//	raft ◀───────Process──── │  recvc, propc ◀── streamReaders; the handlers call   │
//	                         └──────────────────────────────────────────────────────┘
//
// There are three ways to send a message, which this package calls channels.
//
// Most messages travel on a stream, a long-lived connection that avoids the cost of one HTTP request
// per message. MsgApp has a stream to itself, so that consecutive appends can use a more compact
// encoding, called msgappv2. This also keeps the leader's heartbeats from waiting behind its entries.
//
// The pipeline sends each message in a separate HTTP request. It is the fallback while the streams
// are not open yet or are broken.
//
// A snapshot gets a request of its own, because it includes an entire database. Sending it can take
// minutes, so it must neither be held in memory nor delay other messages.
//
// # The receiver opens the stream
//
// A stream is opened by the member that wants to receive messages. It requests GET
// /raft/stream/msgapp/ID with its own ID, and the sender replies with status 200 and a body that never
// ends. This way the receiver, which notices when a stream goes quiet, is also the one to reopen it,
// and no sender has to keep dialing a member that has been removed. There are four streams between
// any two members: one of each type in each direction.
//
//	streamReader (B)                            streamHandler (A)
//	  GET /raft/stream/msgapp/B  ───────────▶   checks; B's peer.attachOutgoingConn
//	  decode, decode, decode …   ◀═══════════   B's msgAppV2Writer: encode, encode …
//
// # What is reported to raft
//
// Send never blocks and returns no error. Instead, the transport calls ReportUnreachable when it
// cannot deliver a message, so that raft stops streaming entries to that member, and it calls
// ReportSnapshot exactly once for each snapshot. Messages may be lost, and messages on different
// channels may be reordered, but none is delivered twice. Raft tolerates all of this.
//
// # Limits
//
// The other end of a connection may be slow or hostile. Every queue therefore has a limit on both
// messages and bytes, and drops whatever exceeds it. Memory for an incoming message is allocated only
// as its bytes arrive. Every read and write has a timeout (see [Listener]). The transport remembers
// only a few unknown senders, and rejects messages that are addressed to another member or come from
// a removed one.
//
// # Where to start reading
//
//	transport.go                         the interfaces, and the Transport
//	peer.go                              choosing a channel for each message
//	pipeline.go                          sending one request per message
//	stream.go, codec.go                  the two types of stream, and how messages are framed
//	msgappv2_codec.go                    the compact encoding of consecutive appends
//	stream_writer.go, stream_reader.go   the two ends of a stream
//	snapshot_sender.go                   sending a snapshot with its database
//	handler.go, check.go                 the three HTTP handlers, and the requests that they reject
//
// The remaining files can be skipped: mailbox.go (the queues), limit_readers.go, probing.go and
// metrics.go.
package rafthttp
