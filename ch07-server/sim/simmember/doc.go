// Package simmember runs whole members in the simulator of chapter 2: the raft of chapter 3, the log
// of chapter 5 on a simulated disk, and the replicated state machine with its database, with real
// clients. The same seed gives the same history, on any machine.
//
// A member does the same in the same order as package etcdserver, but the simulator decides when:
// commits, steps of compactions and defragmentations, expiry, changes of the members. A snapshot is
// sent with its database, which is a real file that the simulated disk identifies by a number. A crash
// loses data that were not committed or not synced, and can come at any point: in the middle of an
// entry, while a database arrives, between the log's record of a snapshot and its installation. After
// each entry
//
//  1. every member has the same data as the first one that applied it;
//  2. a watcher of each member has seen every revision, with the same events.
//
// An example of what it finds: a leader that had just restarted sent a snapshot; its database held two
// entries more than its tree. A member that received it, and lost power before these two arrived,
// refused to start again, as if its log had lost them.
//
// There are few keys, permissions and seconds, so that requests conflict often. They go through
// package admission as in a server, with one event for each step. An oracle applies the committed log
// to the model of chapter 1, and so knows what every member must answer.
//
// The simulator runs neither package etcdserver nor raft.Node, so it cannot find bugs in their
// goroutines, in the batching of proposals and reads, or in backpressure. It also leaves out the
// network protocols, alarms, several duties of the leader, and unusual starts. The section "What the
// simulator does not cover" in ch07-server/REFERENCE.md has the details.
//
// The files, in the order of reading:
//
//	run.go               the engine, one run, its initial state, and what it counts
//	member.go            a member; each method names the file of etcdserver that it mirrors
//	duties.go            its regular tasks, and changes of the members
//	snapshots.go         snapshots with their databases, and the files of these
//	requests.go          what the clients request, and when
//	calls.go             a request at a member, step by step
//	calls_admission.go   its steps in package admission
//	oracle.go            what each response must be
//	oracle_rights.go     permissions by the model
//	oracle_responses.go  comparing the responses of members and model
//	watcher.go           every revision, with the same events
package simmember
