// Package extensions contains the tests of lab 2D, which is about PreVote, ReadIndex and leadership
// transfer. They drive a single Raft server (ch02-raft/paper) by hand. The tasks are described in
// README.md.
package extensions
