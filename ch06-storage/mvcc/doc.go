// Package mvcc implements etcd's v3 key-value store. It keeps every version of a key rather than
// just the latest, so clients can read the past and watch for changes, and readers do not block the
// writer. This technique is called multi-version concurrency control (MVCC).
//
// # Using a store
//
// Open a file with [backend.Open] and pass it to [NewWatchableStore], or to [NewStore] if you do not
// need watches. [Store.Write] begins a write transaction, and [Store.Range] reads the keys in an
// [interval.Interval]. Changes reach the disk with the backend's next commit, which [Store.Commit]
// forces. Call [Store.Compact] now and then to discard old history. When you are done, close the
// store and then the backend.
//
// # Revisions and records
//
// A revision is the store's logical clock. It starts at 1, and every write transaction that changes
// anything advances it by one. The changes within a transaction are numbered by sub revision, so the
// three changes of revision 7 would be written 7.0, 7.1 and 7.2. Each change is stored as a record,
// which is an encoded mvccpb.KeyValue. The record of a deletion is called a tombstone, and the life
// of a key from its creation to its tombstone is called a generation.
//
// The store consists of two structures. On disk, the backend's "key" bucket maps revisions to
// records, which makes it a log of all changes. In memory, the key index maps each key to its
// revisions. A read at revision r asks the key index for each key's newest revision as of r, and then
// fetches those records. The key index is not saved. NewStore rebuilds it by scanning the bucket.
//
// A put goes through these steps:
//
//	txn := store.Write()           // waits for other writers, and locks the backend's batch
//	defer txn.Abort()              // does nothing after End
//	txn.Put(key, value, lease)     // adds a revision to the key index; the record stays in txn
//	txn.SetConsistentIndex(index)  // names the Raft entry being applied, if there is one
//	txn.End()                      // writes the records to the batch, and advances the revision
//
// Until End, no part of the transaction is in the batch, so none of it can be committed. Its entries
// in the key index are invisible, because their revision is still in the future for every reader.
//
// The history grows until it is compacted. Compact(r) immediately makes all revisions before r
// unreadable. The records that are no longer needed are then removed in the background, in chunks.
//
// # Watches
//
// A watcher has an interval of keys and a start revision. It receives every matching event from that
// revision on, exactly once and in order, and the events of one transaction arrive together.
// Watchers belong to a [WatchStream], which has a single receiver. An event travels as follows:
//
//  1. When a write transaction ends, it passes its changes to the hub, which knows all watchers.
//  2. The hub looks up the watchers of each changed key.
//  3. It puts a response for each watcher into the outbox of that watcher's stream, and signals the
//     stream's channel. The event is encoded only once, and all responses share its bytes.
//  4. The receiver calls Take, which empties the outbox.
//
// Watchers that are served in this way are called synced. If a receiver is slow, its outbox fills up
// and its watchers become victims, which remember only the next revision that they need. (In etcd, a
// victim also keeps the events that did not fit.) Once the receiver has emptied the outbox, they
// become unsynced, as is any watcher that starts in the past.
// A goroutine called the sync loop reads the history from disk for unsynced watchers until they have
// caught up. A slow receiver therefore uses a bounded amount of memory, and does not delay others.
//
// # Reading the source
//
// Start with the data structures in revision.go, keyindex.go (which has a worked example),
// treeindex.go and record.go. Then kv.go defines the interfaces, and store.go, restore.go,
// read.go, write.go, compact.go and hash.go implement them. For watches, read watch.go,
// event.go, watcher.go, watcher_group.go and outbox.go, then the core in watch_hub.go, and finally
// the shell around it in watch_stream.go, watchable_store.go and watch_sync.go.
package mvcc
