package raftengine

import (
	"fmt"
	"slices"

	"insideetcd/ch02-raft/sim"
	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

// storage is a simulated node's raft.Storage. It extends MemoryStorage with the membership, because the nodes
// of a new simulated cluster know their members before they have any snapshot or log.
type storage struct {
	*raft.MemoryStorage
	first   pb.ConfState // the membership when the node started
	conf    pb.ConfState // the current membership
	members []uint64     // the IDs in conf, sorted
	writing bool         // whether a Ready is being saved or applied
}

// InitialState implements raft.Storage. It returns the initial membership even if there is no snapshot.
func (s *storage) InitialState() (pb.HardState, pb.ConfState, error) {
	hs, _, err := s.MemoryStorage.InitialState()
	return hs, s.first, err
}

// load builds a storage from the contents of a node's disk.
func load(cfg sim.Config, disk sim.Stored) (*storage, error) {
	s := &storage{MemoryStorage: raft.NewMemoryStorage(), first: pb.ConfState{Voters: slices.Clone(cfg.Voters)}}
	if snap := disk.Snapshot; snap.Index > 0 {
		conf, ok := snap.Engine.(pb.ConfState)
		if !ok {
			return nil, fmt.Errorf("the snapshot at %d of node %d has no members", snap.Index, cfg.ID)
		}
		s.first = conf
		if err := s.ApplySnapshot(ToRaftSnapshot(snap)); err != nil {
			return nil, err
		}
	}
	s.setMembers(s.first)
	if err := s.Append(toRaft(disk.Entries)); err != nil {
		return nil, err
	}

	// After a crash in the middle of a save, the HardState may be older than the snapshot. Everything
	// in a snapshot is committed, so the commit index can safely be raised to match.
	hs := pb.HardState{
		Term:   disk.State.Term,
		Vote:   disk.State.Vote,
		Commit: max(disk.State.Commit, disk.Snapshot.Index),
	}
	if hs.Term == 0 { // no HardState has been saved yet
		hs = pb.HardState{}
	}
	return s, s.SetHardState(hs)
}

func (s *storage) setMembers(conf pb.ConfState) { s.conf, s.members = conf, members(conf) }

// mustHold panics unless the entries are already stored. It is used to check that a raft.Plan never allows an
// entry to be applied before it has been saved (invariant P1 of raft.Planner).
func (s *storage) mustHold(entries []pb.Entry) {
	if len(entries) == 0 {
		return
	}

	// If the last entry matches, so do all the earlier ones (Raft §5.3).
	last := entries[len(entries)-1]
	if term, err := s.Term(last.Index); err != nil || term != last.Term {
		panic(fmt.Sprintf("invariant P1: entry %d of term %d is to be applied; the log has term %d there (%v)",
			last.Index, last.Term, term, err))
	}
}

// compact stores a snapshot of the local state machine, and discards the entries that the snapshot covers.
// Nothing happens if the storage already has a snapshot that is at least as new.
func (s *storage) compact(snap pb.Snapshot) {
	at := snap.Metadata
	if stored, _ := s.Snapshot(); stored.Metadata.Index >= at.Index {
		return
	}
	_, err := s.CreateSnapshot(at.Index, &at.ConfState, snap.Data)
	must(err)
	must(s.Compact(at.Index))
}

func must(err error) {
	if err != nil {
		panic(fmt.Sprintf("the storage of a simulated node: %v", err))
	}
}
