package etcdserver

import (
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"path/filepath"
	"slices"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/durable"
	"insideetcd/ch05-wal-snap/snap"
	"insideetcd/ch06-storage/v2store"
	"insideetcd/ch07-server/membership"
)

// Removing a member takes a majority, so a cluster that has lost its majority cannot remove the lost
// members in the normal way. With --force-new-cluster, a surviving member writes the removals
// directly into its own log, marks them as committed, and continues alone with the data it has.

// forceNewCluster makes this member the only one in its cluster. It keeps even the entries that it
// does not know to be committed, because the leader may have committed and acknowledged them without
// this member hearing about it. Keeping an entry that was never committed is harmless, because its
// client was never told the outcome.
func (b *bootstrapped) forceNewCluster(cfg *ServerConfig, l *durable.Found) error {
	// Everything in the database was committed, even if a crash kept the commit index from reaching
	// the log.
	commit := max(l.HardState.Commit, b.be.ConsistentIndex())
	if err := b.checkNoPendingSnapshot(cfg, commit); err != nil {
		return fmt.Errorf("--force-new-cluster: %w", err)
	}

	cluster, err := clusterAt(l.Snapshot)
	if err != nil {
		return err
	}
	kept, members, err := keptEntries(b.id, l.Snapshot, l.Entries, commit)
	if err == nil && (cluster.IsIDRemoved(b.id) || members[b.id] == removedRole) {
		err = errors.New("this member was removed from its cluster: use another member, or restore a snapshot")
	}
	if err != nil {
		return fmt.Errorf("--force-new-cluster: %w", err)
	}

	if dropped := len(l.Entries) - kept; dropped > 0 {
		cfg.logger().Warn("dropping the removal of this member, which is not known to be committed, and all entries after it",
			"entries", dropped)
	}
	l.Entries = l.Entries[:kept:kept]
	l.HardState.Commit = l.LastIndex()

	for _, cc := range members.removeOthers(b.id, cluster.UpdateConfChange(b.id, cfg.PeerURLs)) {
		data, err := cc.Marshal()
		if err != nil {
			return err
		}
		l.HardState.Commit++
		e := raftpb.Entry{Type: raftpb.EntryConfChange, Term: l.HardState.Term, Index: l.HardState.Commit, Data: data}
		l.Entries = append(l.Entries, e)
	}

	if err := b.log.Save(l.HardState, l.Entries[kept:]); err != nil {
		return fmt.Errorf("--force-new-cluster: cannot write the log: %w", err)
	}
	cfg.logger().Warn("this member is now the only member of its cluster",
		"local-member-id", b.id.String(), "commit-index", l.HardState.Commit)
	return nil
}

// checkNoPendingSnapshot returns an error if the log records a snapshot beyond the commit index, because
// the member crashed while it saved one from the leader. The new cluster's writes would commit that index,
// and the next restart would replace them with the old cluster's state.
func (b *bootstrapped) checkNoPendingSnapshot(cfg *ServerConfig, commit uint64) error {
	pending, err := b.log.LastRecordedIndex()
	if err != nil || pending <= commit {
		return err
	}

	restore := restoreAdvice(cfg, cfg.BackendPath(), b.be.ConsistentIndex())
	if received := filepath.Join(cfg.SnapDir(), snap.DBFileName(pending)); isFile(received) {
		restore = restoreAdvice(cfg, received, pending)
	}
	return fmt.Errorf("this member stopped while it was saving the leader's snapshot at index %d, "+
		"so force another member. If there is none: %s", pending, restore)
}

// clusterAt returns the membership recorded in a snapshot.
func clusterAt(sn raftpb.Snapshot) (*membership.RaftCluster, error) {
	tree := v2store.New(membership.StoreClusterPrefix, membership.StoreKeysPrefix)
	cluster := membership.NewCluster(slog.New(slog.DiscardHandler), "")
	cluster.SetStore(tree)
	if sn.Metadata.Index == 0 {
		return cluster, nil
	}
	if err := tree.Recovery(sn.Data); err != nil {
		return nil, fmt.Errorf("recover the v2 tree from snapshot %d: %w", sn.Metadata.Index, err)
	}
	return cluster, cluster.Recover(nil)
}

// A roster maps each member to its role in Raft.
type roster map[ids.ID]role

type role int

const (
	unknownRole role = iota // not in the roster
	learnerRole
	voterRole
	removedRole
)

// keptEntries returns how many of the entries to keep, and the membership that results from those
// entries. All are kept unless there is an uncommitted removal of this member (self), which would
// leave the cluster with no members. That removal and everything after it are dropped.
func keptEntries(self ids.ID, sn raftpb.Snapshot, entries []raftpb.Entry,
	commit uint64) (kept int, members roster, err error) {
	members = roster{}
	for _, id := range sn.Metadata.ConfState.Learners {
		members[ids.ID(id)] = learnerRole
	}
	for _, id := range sn.Metadata.ConfState.Voters {
		members[ids.ID(id)] = voterRole
	}

	for i, e := range entries {
		before := members[self]
		if err := members.apply(e); err != nil {
			return 0, nil, err
		}
		if e.Index > commit && members[self] == removedRole {
			members[self] = before
			return i, members, nil
		}
	}
	return len(entries), members, nil
}

func (r roster) apply(e raftpb.Entry) error {
	if e.Type != raftpb.EntryConfChange {
		return nil
	}

	var cc raftpb.ConfChange
	if err := cc.Unmarshal(e.Data); err != nil {
		return fmt.Errorf("raft entry %d: %w", e.Index, err)
	}
	switch id := ids.ID(cc.NodeID); cc.Type {
	case raftpb.ConfChangeAddNode:
		r[id] = voterRole
	case raftpb.ConfChangeAddLearnerNode:
		r[id] = learnerRole
	case raftpb.ConfChangeRemoveNode:
		r[id] = removedRole
	}
	return nil
}

// removeOthers returns the configuration changes that leave this member (self) as the only member.
// The changes make self a voter first, so that the cluster always has at least one voter.
//
// If self is not in the roster at all, it is first added with a placeholder URL, because another
// member may still be using its real URLs. The move argument, which is the change that sets the real
// URLs, is then appended after the removals.
func (r roster) removeOthers(self ids.ID, move raftpb.ConfChange) (changes []raftpb.ConfChange) {
	known := r[self]
	switch known {
	case learnerRole:
		changes = append(changes, membership.PromoteConfChange(self))
	case unknownRole: // the data comes from a backup of another member
		placeholder := &membership.Member{ID: self}
		placeholder.PeerURLs = []string{"http://" + self.String() + ".invalid:2380"}
		changes = append(changes, membership.AddConfChange(placeholder))
	}

	for _, id := range slices.Sorted(maps.Keys(r)) {
		if id != self && r[id] != removedRole {
			changes = append(changes, membership.RemoveConfChange(id))
		}
	}
	if known == unknownRole {
		changes = append(changes, move)
	}
	return changes
}
