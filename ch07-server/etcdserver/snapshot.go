package etcdserver

import (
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

// triggerSnapshot saves a snapshot when enough entries were applied since the
// last one.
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

// snapshots keeps the raft log short: entries before a snapshot of the state machine are needed
// only by followers that are slightly behind.
//
// Invariants
//  1. One snapshot is saved at a time.
//  2. While a snapshot is being sent, the entries after it stay in the log in memory: the receiver
//     needs them next.
type snapshots struct {
	cfg *ServerConfig
	lg  *slog.Logger
	r   *raftNode

	last    uint64 // index of the newest snapshot; only the apply loop uses it
	bytes   int    // size of the entries applied since; only the apply loop uses it
	saving  atomic.Bool
	sending atomic.Int64
}

// SnapshotCount and SnapshotCatchUpEntries count entries. Large ones would fill the memory, so they
// are also weighed.
const (
	snapshotBytes = 32 << 20 // since the last snapshot: about SnapshotCount entries of common size
	catchUpBytes  = 64 << 20 // kept before it
)

// begin reports whether a snapshot is due now. Then save MUST follow.
//
// The first one comes early. Without a snapshot a new member receives the whole log, and executing
// it takes several times as long as installing the state.
func (s *snapshots) begin(applied uint64) bool {
	due := s.cfg.SnapshotCount
	if s.last == 0 {
		due = min(due, s.cfg.SnapshotCatchUpEntries)
	}
	if applied-s.last <= due && s.bytes <= snapshotBytes {
		return false
	}
	return s.saving.CompareAndSwap(false, true) // invariant 1
}

func (s *snapshots) save(state statemachine.Snapshot) error {
	defer s.saving.Store(false)
	if len(state.ConfState.Voters) == 0 {
		panic(fmt.Sprintf("etcdserver: snapshot %d would name no voter: no member could start from it", state.Index))
	}
	data, err := state.Encode()
	if errors.Is(err, v2store.ErrTooDeep) {
		s.lg.Error("no snapshot is made, so the log grows", "error", err)
		return nil // the log still has everything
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

// cutLog drops entries from the log in memory, except the last ones before the
// snapshot, which slow followers need. Raft itself reads entries that it does
// not consider applied yet, and that may lag behind the apply loop: these stay
// as well.
func (s *snapshots) cutLog(snapi uint64) error {
	if s.sending.Load() != 0 { // invariant 2
		s.lg.Info("the log in memory is not cut while a snapshot is being sent")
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

// lastDropped returns the index of the last entry that is not kept before snapshot snapi: at most
// SnapshotCatchUpEntries entries and catchUpBytes are kept.
func (s *snapshots) lastDropped(snapi uint64) uint64 {
	index, bytes := snapi, 0
	for ; index > 1 && snapi-index < s.cfg.SnapshotCatchUpEntries; index-- {
		entries, err := s.r.raftStorage.Entries(index, index+1, 0)
		if err != nil { // dropped already
			break
		}
		bytes += len(entries[0].Data)
		if bytes > catchUpBytes {
			break
		}
	}
	return index
}

// keepLogAfterSnapshot is how long the log in memory is not cut after a
// snapshot was sent: the receiver needs the entries after it to catch up.
const keepLogAfterSnapshot = 30 * time.Second

// snapshotsToSend is nil while this member replays its log: it cannot send a snapshot then. Raft
// returns all replayed entries without waiting for other members, so that ends.
func (s *EtcdServer) snapshotsToSend() <-chan raftpb.Message {
	if s.machine.Replays() {
		return nil
	}
	return s.r.sender.snapshots
}

// sendSnapshot sends a snapshot to m.To, as raft has requested. It runs in the apply loop between
// two entries, when tree and database have the same index. The database is streamed from its file
// while further entries are applied.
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

// await keeps the log in memory uncut while m is being sent and, if that
// succeeds, for some time after.
func (s *snapshots) await(ctx context.Context, m *rafthttp.SnapshotMessage) {
	defer s.sending.Add(-1)
	<-m.Done() // also closed when the transport stops
	if m.Err() != nil {
		return
	}
	select {
	case <-time.After(keepLogAfterSnapshot):
	case <-ctx.Done():
	}
}

// reportLost reports to raft that a snapshot was not sent. It must not wait
// for the raft loop, which calls it.
func (s *EtcdServer) reportLost(to uint64, status raft.SnapshotStatus) {
	s.goAttach(func() { s.r.ReportSnapshot(to, status) })
}

// applySnapshot replaces the whole state by a snapshot that the leader sent. The raft loop has
// made it durable already: the database is beside ours as INDEX.snap.db, with the .snap file and
// its record in the log. So after a crash in this function the member starts from the snapshot.
func (s *EtcdServer) applySnapshot(sn receivedSnapshot) error {
	defer sn.database.Close()
	applyingSnapshot.Set(1)
	defer applyingSnapshot.Set(0)
	index := sn.Metadata.Index
	s.lg.Info("applying a snapshot", "applied-index", s.AppliedIndex(), "snapshot-index", index)
	old, err := s.machine.Install(sn.Snapshot, func() error { return sn.database.Install(backendName) })
	if err != nil {
		return fmt.Errorf("etcdserver: cannot apply snapshot %d: %w", index, err)
	}
	s.goAttach(func() { // Close waits for the current readers
		if err := old.Close(); err != nil {
			s.lg.Warn("failed to close the database that a snapshot has replaced", "error", err)
		}
	})
	s.transport.RemoveAllPeers()
	s.connectMembers()
	s.snapshots.last = index
	s.applied.advance(index)
	s.repeatAnnouncement()
	s.lg.Info("applied a snapshot", "snapshot-index", index)
	if s.Cluster().IsIDRemoved(s.id) {
		s.stopRemoved()
	}
	return nil
}
