// Package statemachine implements the replicated state machine (book §7.4). It gathers everything
// that a log entry can change into a single value.
//
// A [Machine] consists of the database (with the keys, leases, alarms, users and roles), the v2 tree,
// the membership and cluster version, and the index of the last applied entry. Its main operations
// are these:
//
//   - Open builds a Machine from a database and a Raft snapshot.
//   - Apply executes one entry, and returns a result for the client and effects for the server.
//   - Snapshot captures the state so that this member can shorten its log, and SnapshotWithDatabase
//     captures it for another member.
//   - Install replaces the entire state with a snapshot from another member.
//
// Apply depends only on the current state and the entry, so members that have applied the same
// entries have the same data. This package knows nothing about clients or peers. It is package
// etcdserver that proposes entries, returns results to callers, and talks to the other members.
//
// Start reading with machine.go, which opens and closes a Machine, and apply.go, which follows one
// entry through it. Then stores.go lists the parts in the order in which they are opened and
// replaced, snapshot.go takes and installs snapshots, and metrics.go measures how long entries take.
package statemachine
