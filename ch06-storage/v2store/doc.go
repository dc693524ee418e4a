// Package v2store implements etcd's original data model, an in-memory tree that resembles a small
// file system (book §6.1).
//
// Each node in the tree is either a file, which has a value, or a directory, which has children. The
// store's logical clock is its index, which every successful write advances by one. A node remembers
// the indexes at which it was created and last modified. Each operation produces an [Event] that
// describes what it did, and a [Watcher] receives the events for a path. The store keeps a history of
// the last 1000 events, so that a client that was briefly disconnected can catch up.
//
// The server calls a write method, such as Set or Delete, once Raft has committed the operation. The
// method locks the whole store, finds or creates the node, advances the index, and publishes an event
// to the history and the watchers. If the write fails, neither the tree nor the index changes.
//
// Nodes can expire, but the store never decides that by its own clock, because members would then
// disagree. Instead each node's expiry time comes from a log entry, and twice a second the leader
// proposes a SYNC entry that contains its current time. Every member passes that time to
// DeleteExpiredKeys, and so removes the same nodes in the same order. The local clock is used only to
// compute the remaining TTL that is shown in responses.
//
// The server and its clients share one tree. The server's own data, such as the members and the
// cluster version, is under /0, and the clients' keys are under /1. These top-level directories are
// called namespaces. Nodes can be added to them, but they themselves cannot be replaced or removed.
//
// The package does no I/O. Save encodes the whole store as JSON, which becomes the data of a Raft
// snapshot, and Recovery loads it again. The JSON is byte for byte the same as etcd 3.4's, because
// members of a mixed cluster exchange it. That is why some unexported types have exported fields.
//
// Start reading with the data structures in node.go, event.go, event_history.go, watcher.go and
// watcher_hub.go. Then store.go has the interface and the reads, path.go looks up nodes, write.go has
// the writes, ttl_heap.go handles expiry, and persist.go saves and recovers the store.
package v2store
