// Package backend stores the data of version 3 on disk: in one bbolt file, with one batch
// transaction for all writes and any number of readers.
//
// Writing. bbolt syncs the disk at every commit, which takes a hundred times longer than a put.
// So puts are collected: BatchTx is a bbolt write transaction that stays open, and is committed
// when it has 10,000 changes or 100 ms after the first one. A crash loses what is not committed;
// but the same changes are in the write-ahead log (ch05) and are applied again. For this the file
// must say which log entries it contains: the consistent index. It is set under the same lock as
// the data and written in the same bbolt transaction, so they are always committed together.
//
// Reading. A bbolt read transaction sees the last commit, not the open batch. So each change is
// also written to a buffer in memory. A reader takes, under a mutex that is held for nanoseconds,
// a bbolt read transaction and the buffer as of the last Unlock, and reads the buffer first. This
// is zero-copy, because the buffer's parts do not change: revisions, whose keys only increase,
// are in an append-only slice, of which the reader keeps pointer and length; all other changes
// are in a copy-on-write B-tree. The writer continues, and so does a commit: readers keep the old
// pair until the new one is published.
//
// Opening. bbolt trusts its pages; with a wrong page it panics, or reads beyond the end of the
// file. So Open checks every page of the tree before bbolt maps the file, and looks for keys that
// only later versions write. A file that is refused has not been changed. If only the list of free
// pages is damaged, Open rebuilds it from the tree.
//
// Where to read: bucket.go (what is in the file), backend.go (the interface, and the commits),
// batchtx.go (writing), buffer.go and readtx.go (reading), defrag.go and defrag_file.go (a smaller
// file, while both continue), snapshot.go (the whole file, streamed or hashed), file.go (opening).
//
// These may be skipped: limit_damage.go and limit_version.go (which files are refused), with
// pages.go (the bytes of the file); fast_unmap_linux.go, fast_defrag.go, defrag_linux.go, metrics.go,
// inspect.go.
package backend
