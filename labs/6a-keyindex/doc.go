// Package keyindex is lab 6A, the key index and compaction: its tests put histories on disk,
// open the store of ch06-storage/mvcc on them, and say what reads, puts and compactions have to
// find. README.md tells what is to be written.
package keyindex
