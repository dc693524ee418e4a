package etcdserver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch03-etcdraft/raft"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch04-rafthttp/rafthttp"
	"insideetcd/ch05-wal-snap/snap"
	"insideetcd/ch06-storage/v2store"
	"insideetcd/ch07-server/statemachine"
)

// triggerSnapshot starts saving a snapshot in the background if enough entries have been applied
// since the last snapshot.
func (s *EtcdServer) triggerSnapshot() {
	if !s.snapshots.begin(s.AppliedIndex()) {
		return
	}

	state := s.machine.Snapshot()
	s.snapshots.last, s.snapshots.bytes = state.Index, 0
	s.goAttach(func() {
		if err := s.snapshots.save(state); err != nil {
			s.fail(fmt.Errorf("etcdserver: %w", err))
		}
	})
}

// snapshots keeps the Raft log short. Once the state machine has been saved in a snapshot, the
// entries before that snapshot are needed only by followers that are slightly behind.
//
// Invariants:
//  1. At most one snapshot is being saved at a time.
//  2. While a snapshot is being sent, the in-memory log is not truncated, because the receiver will
//     need the entries that follow the snapshot. As in etcd, nothing limits the log's size during that time.
type snapshots struct {
	cfg *ServerConfig
	lg  *slog.Logger
	r   *raftNode

	// These fields are used only by the apply loop.
	last  uint64 // index of the newest snapshot
	bytes int    // total size of the entries applied since that snapshot

	saving  atomic.Bool  // whether a snapshot is being saved
	sending atomic.Int64 // number of snapshots that are being sent or were sent recently
}

// SnapshotCount and SnapshotCatchUpEntries limit only the number of entries. If the entries are
// large, that many could exhaust the member's memory, so their total size is limited too.
const (
	snapshotBytes = 32 << 20 // triggers a snapshot; about SnapshotCount entries of typical size
	catchUpBytes  = 64 << 20 // limits the entries that are kept from before a snapshot
)

// begin reports whether a snapshot should be taken now. If so, the caller must call [snapshots.save].
//
// The first snapshot is taken early. Until there is one, a new member receives the whole log, and
// executing the log takes several times as long as installing a snapshot.
func (s *snapshots) begin(applied uint64) bool {
	due := s.cfg.SnapshotCount
	if s.last == 0 {
		due = min(due, s.cfg.SnapshotCatchUpEntries)
	}
	if applied-s.last <= due && s.bytes <= cmp.Or(s.cfg.SnapshotBytes, snapshotBytes) {
		return false
	}
	return s.saving.CompareAndSwap(false, true) // invariant 1
}

// save writes state to disk as a snapshot, and then truncates the in-memory log.
func (s *snapshots) save(state statemachine.Snapshot) error {
	defer s.saving.Store(false)
	if len(state.ConfState.Voters) == 0 {
		// No member could start from this snapshot. That happens while a backup is replayed, because
		// --force-new-cluster adds the only voter at the end of the log.
		return nil
	}

	data, err := state.Encode()
	if errors.Is(err, v2store.ErrTooDeep) {
		s.lg.Error("failed to take a snapshot, so the log keeps growing", "error", err)
		return nil // nothing is lost, because the log still has every entry
	}
	if err != nil {
		return fmt.Errorf("encode the v2 tree: %w", err)
	}

	sn, err := s.r.raftStorage.CreateSnapshot(state.Index, &state.ConfState, data)
	if errors.Is(err, raft.ErrSnapOutOfDate) {
		return nil
	}
	if err != nil {
		return err
	}
	if err := s.r.log.SaveSnapshot(sn); err != nil {
		return err
	}
	s.lg.Info("saved snapshot", "snapshot-index", sn.Metadata.Index)
	return s.cutLog(state.Index)
}

// cutLog drops old entries from the in-memory log after a snapshot has been saved at index snapi. It
// keeps the last few entries before the snapshot for slow followers. It also keeps everything that
// Raft does not consider applied yet, because Raft's view can lag behind the apply loop and Raft
// would try to read those entries.
func (s *snapshots) cutLog(snapi uint64) error {
	if s.sending.Load() != 0 { // invariant 2
		s.lg.Info("skipped compacting the log in memory, because a snapshot is being sent")
		return nil
	}

	index := min(s.lastDropped(snapi), s.r.Status().Applied)
	err := s.r.raftStorage.Compact(index)
	if errors.Is(err, raft.ErrCompacted) {
		return nil
	}
	if err == nil {
		s.lg.Info("compacted Raft logs", "compact-index", index)
	}
	return err
}

// lastDropped returns the index of the last log entry to drop after a snapshot at index snapi. The
// entries after that index, up to the snapshot, are kept for slow followers. Their number is limited
// by SnapshotCatchUpEntries, and their total size by catchUpBytes.
func (s *snapshots) lastDropped(snapi uint64) uint64 {
	index, bytes := snapi, 0
	for ; index > 1 && snapi-index < s.cfg.SnapshotCatchUpEntries; index-- {
		entries, err := s.r.raftStorage.Entries(index, index+1, 0)
		if err != nil { // already dropped
			break
		}
		bytes += len(entries[0].Data)
		if bytes > cmp.Or(s.cfg.CatchUpBytes, catchUpBytes) {
			break
		}
	}
	return index
}

// keepLogAfterSnapshot is how long the in-memory log is left intact after a snapshot has been sent.
// The receiver needs the entries that follow the snapshot in order to catch up.
const keepLogAfterSnapshot = 30 * time.Second

// snapshotsToSend returns the channel on which Raft's requests to send a snapshot arrive. It returns
// nil while this member is replaying its log, because no consistent snapshot can be taken then. That
// does not delay the requests for long, since replaying does not depend on any other member.
func (s *EtcdServer) snapshotsToSend() <-chan raftpb.Message {
	if s.machine.Replays() {
		return nil
	}
	return s.r.sender.snapshots
}

// sendSnapshot sends a snapshot to member m.To at Raft's request. It runs in the apply loop, between
// two entries, so that the v2 tree and the database are captured at the same index. The database is
// then streamed from its file in the background while further entries are applied.
func (s *EtcdServer) sendSnapshot(m raftpb.Message) error {
	state, database := s.machine.SnapshotWithDatabase()
	data, err := state.Encode()
	if err != nil {
		database.Close()
	}
	if errors.Is(err, v2store.ErrTooDeep) {
		s.lg.Error("cannot send a snapshot to a member that needs one", "to", ids.ID(m.To).String(), "error", err)
		s.reportLost(m.To, raft.SnapshotFailure)
		return nil
	}
	if err != nil {
		return fmt.Errorf("etcdserver: encode the v2 tree for a snapshot: %w", err)
	}

	m.Snapshot = raftpb.Snapshot{Metadata: state.SnapshotMetadata, Data: data}
	s.snapshots.sending.Add(1)
	s.lg.Info("sending a snapshot", "to", ids.ID(m.To).String(), "snapshot-index", state.Index,
		"database-bytes", database.Size())
	message := rafthttp.NewSnapshotMessage(m, snap.NewDBStream(database), database.Size())
	s.transport.SendSnapshot(message)
	s.goAttach(func() { s.snapshots.await(s.ctx, message) })
	return nil
}

// await keeps the in-memory log from being truncated while the snapshot m is being sent. If the
// transfer succeeds, await keeps the log intact for another keepLogAfterSnapshot.
func (s *snapshots) await(ctx context.Context, m *rafthttp.SnapshotMessage) {
	defer s.sending.Add(-1)
	<-m.Done() // also closed when the transport stops
	if m.Err() != nil {
		return
	}
	select {
	case <-time.After(cmp.Or(s.cfg.KeepLogAfterSnapshot, keepLogAfterSnapshot)):
	case <-ctx.Done():
	}
}

// reportLost tells Raft that a snapshot could not be sent. It does so in the background, because the
// Raft loop calls reportLost and must not block.
func (s *EtcdServer) reportLost(to uint64, status raft.SnapshotStatus) {
	s.goAttach(func() { s.r.ReportSnapshot(to, status) })
}

// applySnapshot replaces the entire state with a snapshot from the leader. The save loop has already
// made the snapshot durable: the snapshot's database is stored next to this member's database as
// INDEX.snap.db, and the .snap file and the log record have been written. If the member crashes in
// this function, it therefore restarts from the snapshot.
func (s *EtcdServer) applySnapshot(sn receivedSnapshot) error {
	defer sn.database.Close()
	applyingSnapshot.Set(1)
	defer applyingSnapshot.Set(0)
	s.r.applyq.installing.Store(true)
	defer s.r.applyq.installing.Store(false)

	index := sn.Metadata.Index
	s.lg.Info("applying a snapshot", "applied-index", s.AppliedIndex(), "snapshot-index", index)
	old, err := s.machine.Install(sn.Snapshot, func() error { return sn.database.Install(backendName) })
	if err != nil {
		return fmt.Errorf("etcdserver: cannot apply snapshot %d: %w", index, err)
	}
	s.goAttach(func() { // Close blocks until the current readers are done
		if err := old.Close(); err != nil {
			s.lg.Warn("failed to close the database that a snapshot has replaced", "error", err)
		}
	})

	s.transport.RemoveAllPeers()
	s.connectMembers()
	s.snapshots.last = index
	s.applied.advance(index, sn.Metadata.Term)
	s.repeatAnnouncement()
	s.lg.Info("applied a snapshot", "snapshot-index", index)
	if s.Cluster().IsIDRemoved(s.id) {
		s.stopRemoved()
	}
	return nil
}
