// Package raft implements the Raft consensus algorithm, which keeps identical copies of a log on
// several machines as long as a majority of them is running.
//
// The package is a state machine that does no I/O: it opens no files and sends no packets. The
// application feeds it three kinds of input, and gets back a single kind of output, a [Ready], which
// lists what the application has to save, send and apply.
//
//	            ┌────────────────────────────────────────────┐
//	ticks   ──▶ │ raft      roles, terms, the handler table  │
//	messages──▶ │  └ raftLog   committed, applied            │ ──▶ Ready
//	proposals▶  │      ├ unstable   entries not yet stored   │      persist
//	            │      └ Storage    entries already stored   │      send
//	            └────────────────────────────────────────────┘      apply
//	                     ▲                                            │
//	                     └──────────────── Advance ◀──────────────────┘
//
// # Usage
//
// Each member of a cluster runs one [Node]. To start a new cluster, call [StartNode] on every
// member, with a different ID and the same list of peers:
//
//	storage := raft.NewMemoryStorage()
//	config := &raft.Config{
//		ID:              1,
//		ElectionTick:    10,
//		HeartbeatTick:   1,
//		Storage:         storage,
//		MaxSizePerMsg:   1 << 20,
//		MaxInflightMsgs: 256,
//	}
//	node := raft.StartNode(config, []raft.Peer{{ID: 1}, {ID: 2}, {ID: 3}})
//
// The application then runs a loop like the following, which leaves out error handling. The disk
// (a [Log]), the network and the state machine are the application's own.
//
//	ticker := time.NewTicker(100 * time.Millisecond)
//	for {
//		select {
//		case <-ticker.C:
//			node.Tick()
//		case rd := <-node.Ready():
//			raft.SaveReady(rd, disk, storage)
//			network.Send(rd.Messages)
//			if !raft.IsEmptySnap(rd.Snapshot) {
//				state.Restore(rd.Snapshot.Data)
//			}
//			for _, e := range rd.CommittedEntries {
//				if e.Type == raftpb.EntryConfChange {
//					var cc raftpb.ConfChange
//					cc.Unmarshal(e.Data)
//					confState = node.ApplyConfChange(cc)
//				} else if len(e.Data) > 0 { // raft appends empty entries of its own
//					state.Apply(e.Data)
//				}
//			}
//			node.Advance()
//		}
//	}
//
// Other goroutines call the remaining methods:
//
//   - Pass every message from another member to Node.Step. The network may lose, repeat and reorder
//     messages. After sending a MsgSnap, report the outcome with Node.ReportSnapshot.
//   - To write, call Node.Propose on any member, and wait for the data to appear in
//     CommittedEntries. A proposal can be lost without notice, so include a request ID in the data
//     and use a timeout.
//   - To read without the risk of stale data, call Node.ReadIndex, wait for its [ReadState], and
//     then wait until the index in it has been applied.
//   - To add or remove a member, call Node.ProposeConfChange. Start a new member with [RestartNode]
//     and an empty storage. Never reuse the ID of a removed member.
//   - To keep the log from growing forever, periodically call [MemoryStorage.CreateSnapshot] with
//     the application's state and the latest confState, save the snapshot to disk, and call
//     [MemoryStorage.Compact].
//
// To restart a member, load its snapshot, entries and HardState from disk into a [MemoryStorage],
// restore the state machine from the snapshot, and call [RestartNode]. Package raftexample is a
// complete key-value server built in this way, and package raftpb defines the entries and messages.
//
// # The life of a proposal
//
// The log is a sequence of entries. Each entry has an index, starting at 1, and carries the term of
// the leader that appended it. An entry is stable once it is both on disk and in [Storage]. It is
// committed once no future leader can remove it, and applied once the application has executed it.
//
//  1. A proposal reaches the leader, which gives the entry a term and an index and appends it to
//     the unstable part of its log (Raft §5.3).
//  2. The entry appears in the Entries of the next Ready. The application writes it to disk and to
//     its Storage.
//  3. The Messages of the same Ready carry the entry to the followers, whose responses come back
//     through Step. Once a majority has stored the entry, it is committed and appears in the
//     CommittedEntries of a Ready. In a cluster with a single voter, that is the very Ready that
//     asks the application to write the entry.
//  4. The application applies the entry. After each Ready it calls Advance, which lets raft drop
//     the entries that have been saved and read them from Storage from then on.
//
// # Handling a Ready
//
// The simplest safe order is this one:
//
//  1. Save Snapshot.
//  2. Save Entries and then HardState, and fsync them if MustSync is set or there is a Snapshot.
//  3. Send Messages.
//  4. Apply Snapshot and then CommittedEntries, and respond to clients.
//  5. Call Advance.
//
// A faster application overlaps some of these steps. It has to obey the following rules; [Planner]
// works out what they allow for a given Ready.
//
//   - Snapshot and Entries must reach the disk no later than a HardState whose Commit covers them.
//     Otherwise a crash between the writes leaves a commit index beyond the end of the log, and the
//     node refuses to start.
//   - A committed entry must be on disk before it is applied or a client is told about it, and the
//     same Ready may list an entry in both Entries and CommittedEntries. A single voter that
//     responded first would lose acknowledged writes in a power failure.
//   - A vote or an acknowledgment is a promise, so it must not be sent until Entries and HardState
//     are on disk. Messages that promise nothing may be sent during the fsync. These are
//     heartbeats, reads, and everything that a leader sends (Raft thesis §10.2.1). The exception is
//     a Ready that changes Term or Vote. All of its messages have to wait, because they depend on
//     a term or a vote that is not on disk yet.
//   - ApplyConfChange must be called for every configuration change in CommittedEntries before
//     Advance is called, because raft then considers those entries applied and may start an
//     election. Another goroutine may still be applying ordinary entries at that point.
//
// # Concurrency
//
// A [RawNode] has no locks, so only one goroutine may use it at a time. A [Node] wraps a RawNode in
// a goroutine, and its methods are safe for concurrent use.
//
// The application must not modify the slices in a Ready, but it may keep them. Raft keeps the data of
// a proposal without copying it.
//
// # Reading the source
//
// Start with the interface in ready.go, plan.go and config.go, and continue with the log in
// storage.go, unstable.go and raftlog.go. The state machine is in raft.go, and handlers.go routes
// each message to one of the rules in election.go, replicate.go, follow.go, readonly.go,
// transfer.go and confchange.go. Read rawnode.go, early_ready.go and node.go last, followed by
// batch.go, in which a Node joins concurrent proposals into one message. Three other packages help:
// quorum counts majorities, tracker records what a leader knows about each member, and confchange
// computes membership changes.
//
// "Raft §n" refers to Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm",
// and "Raft thesis §n" to Ongaro's dissertation. Names and behavior follow etcd 3.4.
package raft
