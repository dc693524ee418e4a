// Package raftexample shows how an application uses package raft. It is a small but complete replicated
// key-value store with an HTTP API (book §3.3).
//
// A PUT returns only after it has been committed and applied. A GET on any member reflects every PUT that
// returned before the GET began. Killing a member loses no acknowledged write.
//
// # Who owns what
//
//	                    ┌────────── one goroutine, Server.run ───────────────────────┐
//	HTTP clients        │ raftNode                                                   │
//	  httpKVAPI ─call──▶│   ├ raft.RawNode    decides                                │
//	peers               │   ├ MemoryStorage   what raft reads of the log             │──▶ Log
//	  Transport ─Process│   ├ kvstore         the replicated pairs and members       │    (disk)
//	the clock  ─tick───▶│   ├ proposals       by request ID: waiting PUTs            │──▶ Transport
//	                    │   └ reads           waiting GETs                           │    (network)
//	                    └────────────────────────────────────────────────────────────┘
//
// Only the goroutine in Server.run touches anything inside the box, so nothing there needs a lock. Other
// goroutines send functions for that goroutine to run, and each caller waits for its result on a channel
// of its own. A raftNode has no goroutine and no clock, so tests can drive it directly.
//
// # The life of a PUT
//
//  1. The HTTP handler calls Server.Put, which asks the goroutine to run propose.
//  2. The propose method gives the request an ID, registers the caller under that ID, and proposes the
//     key-value pair.
//  3. Raft turns the proposal into an entry, and a Ready asks for it to be saved and sent to the other
//     members.
//  4. The entry appears in CommittedEntries on every member, and each one stores the pair. The member
//     that finds a caller registered under the request ID responds to that caller.
//
// # The life of a GET
//
//  1. The read method adds the request to the list of waiting reads.
//  2. The requestReadIndex method asks the leader, once for all waiting reads, which index they have to
//     wait for. The leader confirms that it is still the leader before it responds.
//  3. The index arrives in ReadStates. Once this member has applied the entry at that index, it looks up
//     the key and responds to the client. Nothing is written to the log.
//
// # Handling a Ready
//
//  1. Save Snapshot, Entries and HardState, in that order.
//  2. Send Messages. Those that promise nothing about the disk are sent before step 1 instead.
//  3. Apply Snapshot and CommittedEntries, and only then respond to clients.
//  4. Call Advance.
//
// This package includes an in-memory [Log] and an HTTP [Transport]. The program in
// ch05-wal-snap/cmd/raftexample adds a Log on disk.
//
// # Where to start reading
//
// Start with the Ready loop in raftnode.go. Writes are in proposals.go and reads in reads.go. The
// replicated state and its snapshots are in kvstore.go and members.go, the disk in log.go, and the network
// in transport.go. Finally, server.go has the settings and the goroutine, and httpapi.go the HTTP API.
package raftexample
