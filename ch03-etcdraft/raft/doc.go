// Package raft is the Raft algorithm for production use, as a state machine. It opens no file,
// sends no packet and starts no timer. The application calls it with three kinds of input, and does
// what its one output says.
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
// # Vocabulary
//
// A log is a sequence of entries. Each has an index, from 1, and the term of the leader that
// appended it. An entry is stable once it is in Storage and on a disk that survives a power
// failure, committed once it can no longer be removed, and applied once the application has
// executed it. Always applied ≤ committed ≤ last index.
//
// # The life of one proposal
//
//  1. Propose(data) reaches the leader's handler, which sets the term and the index of the entry
//     and appends it to unstable (Raft §5.3).
//  2. The next Ready has it in Entries. The application writes it to disk and into its Storage.
//  3. The same Ready has it in Messages, for the followers. Their responses are passed to Step. Once
//     a majority has the entry it is committed, and a Ready has it in CommittedEntries. With one
//     voter that is the same Ready: this node is the majority, and the Ready tells it to write the
//     entry.
//  4. The application applies it and calls Advance. unstable drops the entry, which is read from
//     Storage from now on.
//
// # The order that an application must keep
//
//	 1  persist Snapshot
//	 2  persist Entries, then HardState     one fsync if MustSync
//	─────────────────────── everything above is on disk ───────────────────
//	 3  send Messages                       a leader MAY send beside 1 and 2
//	 4  apply Snapshot, then CommittedEntries, and answer clients
//	 5  Advance
//
// Planner (plan.go) sorts a Ready by these rules, for the server and for the simulator.
//
//   - Snapshot and Entries MUST be on disk BEFORE a HardState whose Commit covers them, or together
//     with it. Otherwise a crash between them leaves a commit index beyond the end of the log, and
//     the node refuses to start.
//   - Entries and HardState MUST be on disk BEFORE any of CommittedEntries is applied or a client
//     is answered: the same Ready may have an entry in both lists. A single voter that answers
//     first loses acknowledged writes in a power failure.
//   - Messages MUST be sent AFTER Entries and HardState are on disk, because a vote or an
//     acknowledgement is a promise. Messages without a promise of this node may be sent during its
//     fsync: what a leader sends (Raft thesis §10.2.1), heartbeats, reads. This does not hold for a
//     Ready that changes Term or Vote, because the election may not be on disk yet. More such
//     messages come while the disk writes (early_ready.go).
//   - Advance MUST come AFTER ApplyConfChange for each configuration change among CommittedEntries:
//     from then on raft counts what it has handed out as applied, and may campaign again. An apply
//     goroutine MAY still be working on ordinary entries when Advance is called.
//
// # Who owns what
//
// raft and RawNode have no lock: only one goroutine may use them at a time. Node is a RawNode with
// a goroutine that owns it. Its methods talk to that goroutine over channels and may be called from
// any goroutine. The slices in a Ready are for reading: raft writes to none of them again, except
// to Messages after Advance, and the application must not. The data of a proposal is kept, not
// copied.
//
// # Where to start reading
//
// The example shows the loop of an application. Ready (ready.go) is the output, Planner (plan.go)
// its order, Config (config.go) the settings; then the log: storage.go, unstable.go, raftlog.go;
// raft.go and handlers.go; then the rules of the paper in election.go, replicate.go, follow.go,
// readonly.go, transfer.go and confchange.go; then rawnode.go, early_ready.go (messages that leave
// while the disk writes), and node.go last. status.go and describe.go show the state,
// fast_batch.go joins proposals, and limit_messages.go finds malformed messages: these may be skipped.
// Package quorum counts majorities, tracker keeps what a leader knows of its members, and
// confchange computes changes of the members.
//
// Sources: Ongaro and Ousterhout, "In Search of an Understandable Consensus
// Algorithm" (Raft §n); Ongaro's dissertation (Raft thesis §n); names and
// behaviour follow etcd 3.4.
package raft
