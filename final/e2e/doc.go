// Package e2e tests the server as a process, through its clients.
//
// A scenario is a short script of client commands (testdata/scenarios). It
// runs in four combinations at the same time, each in a fresh data directory on
// free loopback ports: Debian's etcdctl 3.4.23 and this project's, each on
// Debian's etcd 3.4.23 and on this project's. What the commands printed, with
// their exit statuses, is the transcript, and all transcripts must be equal to
// that of the reference, Debian's etcdctl on Debian's etcd:
//
//	              Debian's etcd    our etcd
//	Debian's ctl  the reference ── is the server right?
//	our ctl       is etcdctl right? ── are they together?
//
// A script that never calls etcdctl runs on both servers only, one without a
// server with both etcdctl only (matrix.go).
//
// Vocabulary. A step is one command of a script. A mask replaces a part of the output that differs
// between any two servers (IDs, ports, times, sizes); masks are few, named and tested, because a
// mask that hides a revision would hide a fault. A marked step ("differs: ID") must differ, and
// DIFFERS.md must give the reason for ID. So each difference has a reason, and a difference that no
// longer exists fails the test. A conversation is a stream or a program that runs across several
// steps, such as a watch.
//
// The harness, in the order of reading: scenario.go reads a script, matrix.go runs it in each
// combination, server.go starts a server, and execute.go executes the steps (with converse.go, grpc.go
// and stream.go). mask.go hides what may differ, judge.go compares the transcripts, and differs.go reads
// DIFFERS.md.
//
// Other tests run storms (storm_test.go), start Debian's etcd and ours on the same data
// directory (exchange_test.go), and run clusters of both (cluster_test.go).
package e2e
