// Package reads contains the tests of lab 3C, which is about reads and membership changes in etcd's Raft
// library. The tasks are described in README.md.
package reads
