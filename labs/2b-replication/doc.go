// Package replication contains the tests of lab 2B, which is about log replication. They drive a single
// Raft server (ch02-raft/paper) by hand, both as a leader and as a follower. The tasks are described in
// README.md.
package replication
