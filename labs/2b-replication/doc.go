// Package replication is lab 2B, log replication: its tests drive one server of ch02-raft/paper by hand, as a
// leader and as a follower. README.md tells what is to be written.
package replication
