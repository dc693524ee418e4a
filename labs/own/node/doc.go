// Package node implements the protocol between a student's own etcd, called the node, and the program
// that runs it, called the host. labs/own/PROTOCOL.md describes the protocol for students.
//
// A node is a process with no clock, network or disk of its own. It reads an event, such as a tick or
// a request, writes the effects that it wants the host to carry out, and then says that it is done:
//
//	host → node   {"request":{"id":7,"client":1,"serial":1,"op":"put","key":"a","value":"1"}}
//	node → host   {"respond":{"id":7,"revision":2}}
//	              {"done":true}
//
// Because the host provides everything else, the same program can run under two very different hosts.
// The judge (labs/internal/judge) gives it a simulated clock, network and disk, and labs/internal/host
// gives it real ones.
//
// Start reading with protocol.go, which defines the events and effects and implements the node's side.
// Students who work in Go get a copy of that file, so it must not depend on the others. The host's
// side is in process.go, which trusts nothing that a node writes, and in disk.go, which keeps a node's
// files. Finally, model.go defines what a request means by translating it for chapter 1's model.
package node
