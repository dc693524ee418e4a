// Package apply turns committed entries into changes to the stores (book §7.4).
//
// Every member applies the same entries in the same order, and must arrive at the same result. What
// a member does with an entry may therefore depend only on the member's state and on the entry. The
// result must not depend on a clock, on randomness, on a client's context, or on whether the client
// is waiting at this member or at another. If two members ever disagree about one entry, their data
// differs permanently. That is why this package is small and sequential, and starts no goroutines.
// Whenever possible, a request is rejected before it is proposed rather than here.
//
// There are two kinds of entries. [ApplierV3] executes an InternalRaftRequest on the MVCC store.
// [ApplierV2] executes a Request on the v2 tree, which holds the keys of v2 clients and, as in etcd
// 3.4, the membership and the cluster version. Even the time comes from an entry: a SYNC request
// carries the leader's current time, and removes the v2 keys that have expired by then.
//
// Read the files in this order:
//
//	v3.go            ApplierV3, with puts, deletes, compactions and leases
//	range.go         reading, filtering, sorting and limiting keys
//	response.go      the response to a range, whose key-value pairs stay encoded
//	txn.go           the three steps of a transaction
//	guard.go         rejecting entries while an alarm is active
//	permission.go    permission checks, and the entries that change users and roles
//	v2.go            ApplierV2
//	prepared_txn.go  reading old revisions before a transaction is proposed
//	limit_reads.go   limiting how much one transaction may read
package apply
