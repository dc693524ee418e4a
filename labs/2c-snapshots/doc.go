// Package snapshots contains the tests of lab 2C, which is about log compaction and InstallSnapshot.
// They drive a single Raft server (ch02-raft/paper) by hand. The tasks are described in README.md.
package snapshots
