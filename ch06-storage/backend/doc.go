// Package backend stores etcd's v3 data on disk, in a single bbolt file. All writes go through one
// batch transaction, and any number of readers can run concurrently with it.
//
// # Writing
//
// bbolt syncs the disk on every commit, which takes about a hundred times longer than a put. Writes
// are therefore batched. A [BatchTx] is a bbolt write transaction that stays open until it holds
// 10,000 changes, or until 100 ms after its first change. A crash loses the uncommitted changes, but
// they are also in the write-ahead log (chapter 5) and are applied again. For that to work, the file
// has to record the last log entry that it contains, which is called the consistent index. The index
// is set under the same lock as the data and written in the same bbolt transaction, so the two are
// always committed together.
//
// # Reading
//
// A bbolt read transaction sees the last commit but not the open batch, so every change is also
// written to a buffer in memory. A reader briefly takes a mutex to pick up a bbolt read transaction
// and the buffer as of the writer's last Unlock, and then looks in the buffer first. The buffer does
// not have to be copied, because the part that a reader sees never changes. Revisions, whose keys
// only increase, go into an append-only slice, and all other changes go into a copy-on-write B-tree.
// Readers simply keep the transaction and the buffer that they started with, so they normally block
// neither writes nor commits. A commit waits for them only if it might have to move the memory map.
//
// # Opening
//
// bbolt trusts its pages, and a corrupt one can make it panic or read past the end of the file. Open
// therefore checks every page of the tree before bbolt uses it. It also looks for keys that only
// later versions of etcd write. Open never modifies a file that it rejects. If only the list of free
// pages is damaged, Open has it rebuilt from the tree.
//
// # Reading the source
//
// Start with bucket.go, which lists what the file contains, and backend.go, which defines the
// interface and schedules commits. Writing is in batchtx.go, and reading in buffer.go and readtx.go.
// Then defrag.go and defrag_file.go shrink the file while it is in use, snapshot.go streams or
// hashes it, and file.go opens it. The remaining files reject the files of later versions
// (limit_version.go), keep slow downloads from blocking writers on Windows (limit_spool.go), or contain
// optimizations and metrics. The check of bbolt's pages is in the subpackage pages.
package backend
