// Package etcdserver is the server between the raft log and the stores (book §7).
//
// The life of a write: package admission decides whether a client's request may be done, and encodes it
// with an ID. It is proposed, and its caller waits under that ID. Raft hands out a Ready; raftNode
// appends its entries to the write-ahead log with one fsync for all of them (ch05's durable) and only
// then passes the committed ones on; heartbeats and reads do not wait for the disk. The apply loop has
// the state machine (package statemachine) execute them in order, and wakes the caller by its ID. After
// a number of entries a snapshot replaces the older part of the raft log.
//
// The life of a linearizable read: Range waits for a ReadIndex round, which all waiting readers share,
// and until the entries up to its index are applied. Then it reads this member's store.
//
// While authentication is on, the caller's permissions are checked before anything is proposed or read.
// The entry has the user's name, and is checked again when it is applied.
//
// The files, in the order of reading. The way of a request:
//
//	propose.go    the whole way of a put; a caller waits for the result of its entry
//	raftnode.go   the raft loop: what happens to a Ready, and in which order
//	apply.go      the apply loop, the queue before it, and the applied index
//	read.go       ReadIndex rounds for linearizable reads
//	v3.go         Range, Txn and the other requests for keys; alarms
//	snapshot.go   snapshots: for this member's log, sent to a follower, received from the leader
//
// A member:
//
//	server.go     the EtcdServer, its start and its stop
//	config.go     its settings
//	bootstrap.go  NewServer: from nothing, or from a data directory
//	peers.go      raft's messages, to and from the transport of chapter 4
//	leader.go     what only the leader does: expiry, cluster version, hand-over; the first election
//
// The other requests:
//
//	v2.go           requests for the v2 tree, by which a member also publishes itself
//	reconfigure.go  adding, removing, updating and promoting members
//	lease.go        granting, renewing and listing leases
//	forward.go      a follower forwards what only the leader can decide
//	auth.go         identifying the caller; users and roles
//	errors.go       the errors that reach clients
//	metrics.go      what Prometheus reads
//
// Unusual starts:
//
//	join.go               what a new member asks the others
//	datadir.go            refusing a wrong or damaged data directory
//	lost_log.go           keeping a member that has lost its log out of raft
//	force_new_cluster.go  one member continues alone when the majority is lost
//
// This may be skipped:
//
//	limit_backlog.go  backpressure when entries are applied more slowly than they are committed
//
// The goroutines:
//
//	function              goroutines       owns
//	raftNode.run          1                the WAL, the raft storage, Ready and Advance
//	raftNode.waitFor      at most 1        the same, while run waits for the disk and still sends raft's messages
//	applyLoop             1                the state machine: no other goroutine changes it
//	linearizableReadLoop  1                ReadIndex rounds
//	campaignAsOnlyVoter   1, short         nothing; it starts an election
//	advanceElection       1, short         nothing; it shortens raft's election timeout
//	publish               1, short         nothing; it proposes like a client
//	stopOnPeerError       1                nothing; it stops the member if the others say that it was removed
//	duties.run            4 to 7, 16 more  nothing; they ask peers, and propose like clients
//	snapshots.save        at most 1        one .snap file and its record in the WAL
//	log.KeepPrepared      1                the log's next segment, allocated in advance
//	log.KeepPurged        1                old files that no start needs
//	the transport         several a peer   their connections; they call Process
//	callers               any              nothing; they propose and wait
package etcdserver
