// Package paper implements Raft as it is described in "In Search of an Understandable Consensus
// Algorithm (Extended Version)" by Ongaro and Ousterhout, 2014. It also has four additions from
// Ongaro's dissertation of the same year, which book §2.5 discusses. Section numbers such as §5.3
// refer to the paper unless they name another source, and Figure 2 is the paper's one-page summary of
// the algorithm.
//
// Raft keeps a log of commands identical on several servers. Time is divided into numbered terms,
// each of which has at most one leader. Every log entry carries its index and the term in which a
// leader created it. An entry is committed once every future leader is certain to have it, and only
// then is it applied to the state machine.
//
// A [Server] is one member of a cluster. It does no I/O, and has no clock, goroutines or source of
// randomness of its own. Instead, the caller tells it what has happened, one event at a time:
//
//	Tick              time has passed
//	Step              a message has arrived
//	Propose, Read     a client has sent a request
//	Saved, Applied    work that the server asked for has been completed
//
// The caller then calls [Server.Take] to find out what to write to disk, which messages to send and
// which entries to apply. This design lets a whole cluster run inside a test, and lets the simulator
// (package sim) decide when everything happens.
//
// A command goes through these steps:
//
//  1. Propose appends it to the leader's log. The leader sends the new entry to the followers while
//     writing it to its own disk.
//  2. Each follower checks that its log matches the leader's up to the new entry. It appends the
//     entry and writes it to disk, and only then replies.
//  3. Once a majority has the entry on disk, the leader commits it, and Take returns it to be
//     applied. The leader itself need not be part of that majority.
//  4. The followers learn from the leader's next message that the entry is committed.
//
// Start reading with message.go, server.go (the state and the invariants P1 to P8) and step.go
// (which role handles which message). The algorithm itself is in election.go, replicate.go,
// append.go, output.go and snapshot.go, and the additions are in reads.go, prevote.go and
// transfer.go. Of the remaining files, log.go stores the log in a slice, rules.go names the rules for
// drawings and traces, and limit_input.go rejects malformed messages and stored state.
package paper
