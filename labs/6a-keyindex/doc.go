// Package keyindex contains the tests of lab 6A, which is about the key index and compaction. They write
// a history of changes to disk, open a store (ch06-storage/mvcc) on it, and check the results of reads,
// puts and compactions. The tasks are described in README.md.
package keyindex
