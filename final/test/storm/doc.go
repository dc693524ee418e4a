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
// Every violation names a rule. The following rules have to hold at all times. Package consistency checks the
// first four, and explains how.
//
//	linearizable  each response is the one that chapter 1's model gives, in an order that agrees with real time
//	once          every revision was created by exactly one request, or by the end of a lease
//	watch         events are ordered, unique, complete and atomic, and progress notifications are accurate
//	lease         a lease does not end before the time that its last grant or renewal promised
//	fencing       a lock has one owner at a time, and an earlier owner never writes after a later one
//	permission    a user's request is executed if and only if the model allows it
//	v2            a quorum read in the v2 API returns the last acknowledged write
//	hash          all members hold the same history
//
// The permission rule is lenient in two ways. A watch or a serializable read may rely on any earlier state of the
// permissions, because its member can be out of date. And a member may reject any token, because it forgets them
// when it restarts.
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
// Three more rules are checked only in virtual time, because a busy machine could break them. So could members
// whose queues have been shortened (see Config.ShedsLoad).
//
//	latency   in a round without faults, no request takes more than 3 seconds
//	majority  while one member is lost, the others serve requests and hand a released lock to its waiter
//	renewal   a lease that is being renewed survives a round without faults, and also a round with just one of
//	          the faults below, provided that its TTL is long enough
//
// The majority rule allows 36 seconds, which begin once the member has been gone for longer than a lease's TTL.
// It applies only to a waiter whose calls require a leader.
//
// With authentication, a second client renews leases as an ordinary user, and loses the permission to renew one of
// them. Its other leases have to survive that in a round without faults.
//
// A client renews all of its leases over one stream, one at a time, and a fault can block that stream. The TTL
// is long enough if it is 1.5 × (the time to renew all leases + the time for which the stream is blocked).
// With the election timeout of [Flags], the stream is blocked for at most:
//
//	 3.5 s  if a member is killed or a follower is cut off, and during a compaction, a defragmentation, a backup,
//	        a leadership transfer or a rolling restart, and while the leader's disk is slow without stalling
//	 7 s    if the leader is cut off
//	15.5 s  if a member loses power
//
// The package comment of simcluster lists what these rules do not cover, and how etcd behaves there.
//
// # Reading the code
//
// Start with storm.go, which runs the rounds on the Cluster of cluster.go. During a round, clients.go,
// watches.go, leases.go, holder.go, locks.go and auth.go send requests, injection.go aims the faults of faults.go
// and operator.go, and history.go records what happens. Afterward recovery.go checks progress, check.go checks
// the record, and picture.go draws any violation.
package storm
