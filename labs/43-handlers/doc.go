// Package handlers is lab 4.3, choosing channels and checking requests: its tests put a member of
// ch04-rafthttp/rafthttp on a network in memory, play the other member by hand, and say what
// the book and etcd's own protocol expect of it. README.md tells what is to be written.
package handlers
