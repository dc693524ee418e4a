// Package snapshots is lab 2C, log compaction and InstallSnapshot: its tests drive one server of
// ch02-raft/paper by hand. README.md tells what is to be written.
package snapshots
