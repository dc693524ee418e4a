// Package ranges is lab 6.5, ranges and write transactions: its tests say what a transaction of
// ch06-storage/mvcc reads, and when its changes become visible. README.md tells what is to be written.
package ranges
