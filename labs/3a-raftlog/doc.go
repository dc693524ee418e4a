// Package raftlog contains the tests of lab 3A, which is about the log in etcd's Raft library. They
// drive a single node (ch03-etcdraft/raft) one message or Ready at a time, and check its log against
// Raft's rules and the library's own contract. The tasks are described in README.md.
package raftlog
