// Package snapshots is lab 2.4, log compaction and InstallSnapshot: its tests drive one server of
// ch02-raft/paper by hand. README.md tells what is to be written.
package snapshots
