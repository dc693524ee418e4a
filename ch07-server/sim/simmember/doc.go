// Package simmember runs complete members in the simulator of chapter 2. Each one consists of the
// Raft library from chapter 3, the log from chapter 5 on a simulated disk, and the real state
// machine with its database. The same seed produces the same history on any machine.
//
// A member takes the same steps in the same order as package etcdserver, but the simulator decides
// when each of them happens. That includes database commits, the steps of compactions and
// defragmentations, lease expiry, and membership changes. A snapshot is sent with its database,
// which is a real file that the simulated disk refers to by number.
//
// A crash loses whatever has not been committed or synced. It can happen at any point, even in the
// middle of an entry, while a database is being received, or between recording a snapshot in the
// log and installing the snapshot. The simulator checks that:
//
//  1. after each entry, every member has the same data as the first member that applied it;
//  2. a watcher on each member sees every revision, with the same events.
//
// Here is a bug that the simulator found. A leader that had just restarted sent a snapshot whose
// database was two entries ahead of its v2 tree. If the receiver lost power before those two entries
// arrived, it refused to restart, because its log appeared to have lost them.
//
// The clients use only a few keys and permissions, and short TTLs, so that their requests often
// conflict. Requests go through package admission as in a real server, with one event per step. An
// oracle applies the committed log to the model from chapter 1, and so knows what every response
// must be.
//
// The simulator runs neither package etcdserver nor raft.Node, so it cannot find bugs in their
// goroutines, in the batching of proposals and reads, or in backpressure. It also leaves out the
// network protocols, alarms, several duties of the leader, and unusual starts. The section "What the
// simulator does not cover" in ch07-server/REFERENCE.md has the details.
//
// Read the files in this order:
//
//	run.go               the engine, a single run, its initial state, and its statistics
//	member.go            a member, whose methods name the files in etcdserver that they mirror
//	duties.go            a member's periodic tasks, and membership changes
//	snapshots.go         sending snapshots, and the database files behind them
//	requests.go          choosing what the clients request, and when
//	calls.go             running one request, step by step
//	calls_admission.go   adapting package admission to those steps
//	oracle.go            checking each response against the model
//	oracle_rights.go     checking permissions against the model
//	oracle_responses.go  converting responses and errors so that they can be compared
//	watcher.go           checking the events of every revision
package simmember
