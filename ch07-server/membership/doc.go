// Package membership keeps track of the members of a cluster (book §7.2).
//
// A [Member] has an ID and two sets of attributes. Its [RaftAttributes] are its peer URLs and
// whether it is a learner. They change only through configuration changes, because Raft has to know
// them too. A member's [Attributes] are its name and client URLs, which it publishes each time it
// starts. A member that has never published them is called unstarted. A [RaftCluster] holds the
// members, the IDs of removed members, and the cluster version.
//
// To change the configuration, the server proposes a raftpb.ConfChange with a JSON context. Once
// Raft has committed the change, the apply loop calls ValidateConfigurationChange, which checks the
// change against the replicated v2 tree and so gives the same result on every member. If the change
// is valid, Apply carries it out. A rejected change must still be passed to Raft, with its NodeID set
// to 0.
//
// The membership is kept in three places:
//
//   - in memory, for use by this process;
//   - in the v2 tree, under /0/members, /0/removed_members and /0/version, from where it gets into
//     Raft snapshots and is read back at startup;
//   - in the database buckets members, members_removed and cluster, which etcd 3.6 starts from.
//
// In etcd these copies did not always agree, and removed members came back after an upgrade. Here
// each kind of change has a single function that writes to all three.
//
// Read the files in this order:
//
//	member.go      a Member, its ID and its URLs
//	cluster.go     the RaftCluster and its queries
//	confchange.go  building, validating and applying a configuration change
//	change.go      writing each kind of change to all three places
//	store.go       the formats of the v2 tree and of the buckets
//	reconfig.go    checking whether a change is safe to propose
package membership
