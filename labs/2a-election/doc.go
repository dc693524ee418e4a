// Package election contains the tests of lab 2A, which is about leader election. They drive a single
// Raft server (ch02-raft/paper) one message or tick at a time, and check that it follows Raft's rules.
// The tasks are described in README.md.
package election
