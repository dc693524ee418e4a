// Package extensions is lab 2D: PreVote, ReadIndex and leadership transfer. Its tests drive one server of
// ch02-raft/paper by hand. README.md tells what is to be written.
package extensions
