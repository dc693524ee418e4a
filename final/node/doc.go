// Package node is the protocol between a student's own etcd, the node, and the program that runs it, the host.
// labs/own/PROTOCOL.md describes it for students.
//
// A node is a process without clock, network or disk. It reads an event, writes its effects, and says that it is done:
//
//	host → node   {"request":{"id":7,"client":1,"serial":1,"op":"put","key":"a","value":"1"}}
//	node → host   {"respond":{"id":7,"revision":2}}
//	              {"done":true}
//
// So the same program runs under two hosts: the judge (labs/internal/judge) gives it simulated time, network and
// disk, and package serve gives it real ones.
//
//	protocol.go   the lines, and the node's side; each workspace in Go gets a copy of this file
//	process.go    the host's side, which trusts nothing that a node writes
//	disk.go       the files of a node
//	model.go      what a request means, in the terms of chapter 1's model
package node
