// Package traffic is lab 4A, messages between members: its tests put one member's Transport beside
// a scripted peer on a network in memory, and say byte by byte what etcd 3.4 would send, read
// and be told. README.md tells what is to be written.
package traffic
