// Package reads contains the tests of lab 7B, which is about linearizable reads in the server. They run
// a follower (ch07-server/etcdserver) in virtual time, and play the role of its leader. The tasks are
// described in README.md.
package reads
