// Package storm tests a running cluster by injecting faults while clients use it, and then checking
// everything that the clients were told. The members can be processes of any implementation of etcd
// (see [Processes]), or this project's server in virtual time (see package simcluster).
//
// A storm is a series of rounds. Each round is checked as soon as it is over, so an hour-long storm
// needs no more memory than a short one. A round looks like this:
//
//	clients  ├─────────────────────────────────┤
//	faults       ├─ kill ───┤  ├ partition ─┤   │ recovery: everything has  │ check the history
//	watches  ├──────────────────────────────────┤ to work again, in time    ┤ against the model
//
// # Safety
//
// Every violation names a rule. The following rules say what must never happen. Package consistency checks
// the first four, and explains how.
//
//	linearizable  each response is the one that chapter 1's model gives, in an order that agrees with real time
//	once          every revision was created by exactly one request, or by the end of a lease
//	watch         events are ordered, unique, complete and atomic, and progress notifications are accurate
//	lease         a lease does not end before the time that its last grant or renewal promised
//	fencing       a key that is guarded by a lock is never written by an earlier owner after a later one
//	permission    a user's request is executed if and only if the model allows it
//	v2            a quorum read in the v2 API returns the last acknowledged write
//	hash          all members hold the same history
//
// # Progress
//
// A cluster that does nothing breaks none of those rules, so the next ones say what has to happen once the
// faults are over. They are checked one after another, and each has 20 seconds to come true in virtual time.
// Processes get a minute, because they may have to wait for a busy machine.
//
//	health      no member has exited, and each one serves every kind of request once any alarm is cleared
//	watch       every watcher has received the latest change
//	lock        a client that waits for a lock stops waiting when the lock is released
//	expiry      every lease that nobody renews has expired; the limit begins after the longest TTL
//	compaction  automatic compaction has caught up; the limit begins after twice the retention period
//	lock        the clients of all members acquire a free lock, one after another
//
// Three more rules are checked only in virtual time, because a busy machine could break them:
//
//	latency   in a round without faults, no request takes more than 3 seconds
//	majority  within 36 seconds, the cluster serves requests and passes on a lock although one member is lost
//	renewal   a lease that is being renewed survives a round without faults, and also the loss of any one
//	          member, provided that its TTL is long enough
//
// Long enough means 1.5 times the sum of the outage and the time that it takes to renew all leases on the
// stream. With the election timeout of [Flags], the outage is 3.5 seconds for a member that is killed or a
// follower that is cut off, 7 seconds for a leader that is cut off, and 15.5 seconds for a power cut.
//
// # Reading the code
//
// Start with storm.go, which runs the rounds on the Cluster of cluster.go. During a round, clients.go,
// watches.go, leases.go, locks.go and auth.go send requests, injection.go aims the faults of faults.go and
// operator.go, and history.go records what happens. Afterward recovery.go checks progress, check.go checks
// the record, and picture.go draws any violation.
package storm
