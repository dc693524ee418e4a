// Package e2e tests the server from the outside, by running it as a process and talking to it with
// real clients.
//
// Most of the tests compare this project with Debian's etcd 3.4.23. A scenario is a short script of
// client commands, called steps (see testdata/scenarios). Running it produces a transcript, which
// records the output and exit code of every step. Each scenario runs concurrently in four
// combinations of client and server, each with a fresh data directory and its own loopback ports:
//
//	                    Debian's etcd        our etcd
//	Debian's etcdctl    the reference        tests our server
//	our etcdctl         tests our etcdctl    tests both together
//
// All four transcripts must be the same. A scenario that never calls etcdctl, or that needs no
// server, runs in only two combinations.
//
// Some output, such as IDs, ports, times and sizes, differs between any two servers. Masks replace such
// output with placeholders before the comparison. There are only a few masks, and each is named and
// tested, because a mask that hid too much (a revision, for example) could hide a bug.
//
// Where this project differs from etcd on purpose, the step is marked with "differs: ID", and
// DIFFERS.md gives the reason under that ID. A marked step is required to differ, so a difference
// that disappears is noticed.
//
// Start reading with scenario.go, which parses a script, and matrix.go, which runs it in each
// combination. Then server.go starts a server and execute.go runs the steps, with help from grpc.go
// for gRPC calls, and from converse.go and stream.go for programs and streams that stay open across
// steps. Finally, mask.go applies the masks, judge.go compares the transcripts, and differs.go reads
// DIFFERS.md.
//
// The package has other kinds of tests too. For example, they inject random faults (storm_test.go),
// start Debian's etcd and ours on the same data directory (exchange_test.go), and run clusters that
// mix the two (cluster_test.go).
package e2e
