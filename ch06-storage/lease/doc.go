// Package lease deletes keys when their owner stops renewing them (book §6.2.3). A client asks for a
// lease with a time to live (TTL), attaches keys to it, and renews it regularly. If the renewals
// stop, the lease expires and its keys are deleted. The TTL is a minimum: the keys exist for at
// least that long after a grant or a renewal.
//
// Every member has a [Lessor], which holds its leases. The lessor of the Raft leader is called the
// primary, and it alone decides when a lease has expired. It does not delete anything itself.
// Instead it offers the expired lease to the server, which proposes to revoke it.
//
// Anything that the members must agree on goes through the Raft log. Grant, Revoke, Checkpoint and
// Assign do not depend on the clock, so members that apply the same entries have the same leases.
// Renewals and expiry times, on the other hand, exist only in the primary's memory. That makes a
// renewal cheap, but it also means that a new leader cannot know when a lease was last renewed, and
// has to give every lease its full TTL again. A one-day lease would then never expire in a cluster
// whose leader changed daily. To prevent this, the primary periodically sends a checkpoint through
// the log, which records how many seconds a lease has left.
//
// A lease goes through these steps:
//
//  1. Grant writes a record to the "lease" bucket, and the primary sets the expiry time.
//  2. The store calls Assign to attach a key, both on a put and when it loads its keys from disk.
//  3. Renew moves the expiry time, normally without writing anything. Once per election timeout, a
//     quorum has to confirm that this member is still the leader.
//  4. When the lease expires, ExpiredLeasesC offers it to the server, and keeps doing so until it is
//     revoked. The server checks the offer with ConfirmExpired, and then proposes a LeaseRevoke.
//  5. On every member, Revoke deletes the keys and the record in one transaction.
//
// Start reading with lease.go, which has the types and the on-disk format, and core.go, which keeps
// track of the leases without using locks or a clock. The primary's decisions are in queue.go and
// expiry.go. Then lessor.go adds the locking, renew.go explains why a renewal can be trusted, and
// loop.go runs the background goroutine.
package lease
