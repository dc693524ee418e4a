package raftengine

import (
	"fmt"
	"slices"

	"insideetcd/ch02-raft/sim"
	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

// storage is the Storage of a node, with the contents of its disk: raft's MemoryStorage, and the
// members, which a new cluster has before its first snapshot.
type storage struct {
	*raft.MemoryStorage
	first   pb.ConfState // at the start of the node
	conf    pb.ConfState // in force
	members []uint64     // of conf, sorted
	writing bool         // a Ready is being saved or applied
}

// InitialState returns the state of MemoryStorage, with the members even if there is no snapshot.
func (s *storage) InitialState() (pb.HardState, pb.ConfState, error) {
	hs, _, err := s.MemoryStorage.InitialState()
	return hs, s.first, err
}

// load returns a Storage with the contents of the disk. After a crash during a save the HardState
// may be older than the snapshot, whose entries are always committed.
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

// mustHold checks invariant P1 of raft.Planner: entries that are applied before a save are stored
// already.
func (s *storage) mustHold(entries []pb.Entry) {
	if len(entries) == 0 {
		return
	}
	last := entries[len(entries)-1] // and with it all before, Raft §5.3
	if term, err := s.Term(last.Index); err != nil || term != last.Term {
		panic(fmt.Sprintf("invariant P1: entry %d of term %d is to be applied; the log has term %d there (%v)", last.Index, last.Term, term, err))
	}
}

// compact takes over a snapshot of this node, and removes the entries that it includes.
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
