// Package etcdserver implements one member of a cluster. It connects the Raft log to the stores
// (book §7).
//
// A write starts in package admission, which decides whether the client's request may proceed and
// encodes it with a unique ID. The server proposes the request to Raft, and the caller waits
// under that ID. When Raft produces a Ready, the save loop appends its entries to the write-ahead
// log with a single fsync (see package durable). An entry that is both committed and saved goes to
// the apply loop, which has the state machine execute it and then wakes the caller with the result.
// Heartbeats and ReadIndex messages never wait for the disk. From time to time, a snapshot replaces
// the older part of the log.
//
// A linearizable read does not go through the log. Range waits for a ReadIndex round, which it
// shares with all other waiting reads, and then for the entries up to the returned index to be
// applied. After that it reads from this member's own store.
//
// If authentication is enabled, the caller's permissions are checked before anything is proposed or
// read. An entry carries the name of its user, and is checked again when it is applied.
//
// # Reading order
//
// Start with the path of a request:
//
//	propose.go    a put from start to finish, and how its caller waits for the result
//	raftnode.go   the Raft loop and the save loop, which handle each Ready in the right order
//	apply.go      the apply loop, its queue, and the applied index
//	read.go       ReadIndex rounds for linearizable reads
//	v3.go         Range, Txn and the other key-value requests, and alarms
//	snapshot.go   taking, sending and installing snapshots
//
// Then see how a member is put together:
//
//	server.go     the EtcdServer type, and how it starts and stops
//	config.go     its settings
//	bootstrap.go  NewServer, which creates or reopens a data directory
//	peers.go      the link between Raft and the transport of chapter 4
//	leader.go     the leader's duties, leadership transfer, and the first election
//
// The remaining requests are in these files:
//
//	v2.go           v2 requests, which a member also uses to publish its client URLs
//	reconfigure.go  adding, removing, updating and promoting members
//	lease.go        granting, renewing and listing leases
//	successor.go    when a leader must ask a quorum before it reports a lease as missing
//	forward.go      forwarding requests that only the leader can handle
//	auth.go         identifying the caller, and managing users and roles
//	errors.go       the errors that clients see
//	metrics.go      Prometheus metrics
//
// These files deal with unusual ways of starting:
//
//	join.go               what a new member asks its peers
//	datadir.go            rejecting a wrong or damaged data directory
//	lost_log.go           keeping a member that has lost its log out of Raft
//	force_new_cluster.go  continuing with one member after the majority is lost
//
// You can skip limit_backlog.go, which applies backpressure when entries are committed faster than
// they can be applied.
//
// # Goroutines
//
//	function              goroutines        what it owns or does
//	raftNode.run          1                 advances Raft's clock, receives each Ready, and never waits
//	raftNode.saveLoop     1                 owns the WAL and Raft's storage; finishes each Ready
//	applyLoop             1                 owns the state machine
//	linearizableReadLoop  1                 runs ReadIndex rounds
//	campaignAsOnlyVoter   1, short-lived    starts an election
//	advanceElection       1, short-lived    shortens the first election timeout
//	joinRaft              1, short-lived    checks the data, and publishes this member's client URLs
//	warnUntilReady        1, short-lived    logs what the member is waiting for
//	warnOfOtherCluster    1, short-lived    warns if --initial-cluster describes another cluster
//	stopOnPeerError       1                 stops the member if its peers say that it was removed
//	duties.run            4 to 7            queries peers and proposes; others revoke leases
//	snapshots.save        at most 1         writes one .snap file and its record in the WAL
//	log.KeepPrepared      1                 allocates the log's next segment in advance
//	purgeFile             1                 deletes files that a restart no longer needs
//	the transport         several per peer  own the connections, and call Process
//	callers               any number        propose and wait
package etcdserver
