package raft

import (
	"slices"

	pb "insideetcd/ch03-etcdraft/raftpb"
)

// Planner says in which order an application handles a Ready, if it sends and applies while its
// disk writes. It remembers the Readies before, so it MUST see each one, also those of
// Node.EarlyReady. The zero value is for a node that has just started.
//
// Invariants
//
//	P1. An entry is applied only AFTER this node's disk has it, and the term in which it was
//	    committed. A committed entry need not be on disk: a single voter commits an entry as soon as
//	    it is appended. If it was applied at once, a client could get a response to a write that a
//	    power failure removes.
//	P2. A promise, which is a vote or an acknowledgement, is sent only AFTER it is saved. The
//	    messages of a leader promise nothing for itself, as long as its term and its vote are saved
//	    (Raft thesis §10.2.1).
//	P3. CommittedEntries and Messages keep their order; none is left out or comes twice.
type Planner struct {
	isLeader bool         // as of the last Ready
	saved    pb.HardState // the last one that was handed out to be saved
}

// Plan is the order of one Ready. An example: the leader of three members has appended entry 9, and
// a majority has 7 and 8.
//
//	ApplyNow 7, 8     SendNow: append 9      while the disk writes 9
//	────────── Snapshot, Entries and HardState are on disk, and in Storage ──────────
//	Snapshot          ApplyAfterSave         SendAfterSave         then Advance
//
// A single voter has entry 9 in ApplyAfterSave. A follower that acknowledges entries has all its
// messages in SendAfterSave.
type Plan struct {
	ApplyNow []pb.Entry
	SendNow  []pb.Message

	ApplyAfterSave []pb.Entry // and AFTER Ready.Snapshot is applied
	SendAfterSave  []pb.Message

	// ConfChange is the index of the last change of members in the Ready, 0 if it has none.
	// ApplyConfChange MUST have been called for it BEFORE Advance. Messages need not wait for it:
	// this node does not campaign before Advance, so no response counts as a vote (I7).
	ConfChange uint64
}

// Plan returns the order of rd. It allocates nothing: a Plan shares the slices of its Ready.
func (p *Planner) Plan(rd Ready) (plan Plan) {
	if rd.SoftState != nil {
		p.isLeader = rd.SoftState.RaftState == StateLeader
	}
	promises := p.hasUnsavedPromise(rd.HardState)
	stored := countStored(rd)
	if promises {
		stored = 0
	}
	plan.ApplyNow, plan.ApplyAfterSave = rd.CommittedEntries[:stored], rd.CommittedEntries[stored:]
	if !promises && (p.isLeader || !slices.ContainsFunc(rd.Messages, isPromise)) {
		plan.SendNow = rd.Messages
	} else {
		plan.SendAfterSave = rd.Messages
	}
	if !IsEmptyHardState(rd.HardState) {
		p.saved = rd.HardState
	}
	plan.ConfChange = lastConfChange(rd.CommittedEntries)
	return plan
}

// hasUnsavedPromise reports whether st has a term or a vote that is not saved yet.
func (p *Planner) hasUnsavedPromise(st pb.HardState) bool {
	return !IsEmptyHardState(st) && (st.Term != p.saved.Term || st.Vote != p.saved.Vote)
}

// countStored returns how many of the committed entries are on disk already. The others are in
// Entries of the same Ready, or come after its snapshot.
func countStored(rd Ready) int {
	n := len(rd.CommittedEntries)
	switch {
	case !IsEmptySnap(rd.Snapshot):
		return 0
	case n == 0 || len(rd.Entries) == 0:
		return n
	}
	first, unsaved := rd.CommittedEntries[0].Index, rd.Entries[0].Index
	if unsaved <= first {
		return 0
	}
	return int(min(uint64(n), unsaved-first))
}

func lastConfChange(committed []pb.Entry) uint64 {
	for i := len(committed) - 1; i >= 0; i-- {
		if isConfChange(committed[i]) {
			return committed[i].Index
		}
	}
	return 0
}

// Log is the log of an application on disk: when a method returns nil, the data survive a crash.
// After an error the application stops, because it does not know what is on the disk.
type Log interface {
	// SaveSnapshot saves a snapshot. It is used only once a saved HardState.Commit covers it.
	SaveSnapshot(pb.Snapshot) error
	// Save appends entries, then st unless it is empty. Entries replace those saved
	// before from the first of their indexes on.
	Save(st pb.HardState, entries []pb.Entry) error
}

// SaveReady writes rd to disk, and then to the Storage that raft reads from. The snapshot MUST come
// BEFORE the HardState whose Commit covers it: a crash between the two would leave a commit index
// beyond the log, and the node would never start again (regression S13).
func SaveReady(rd Ready, log Log, storage *MemoryStorage) error {
	if !IsEmptySnap(rd.Snapshot) {
		if err := log.SaveSnapshot(rd.Snapshot); err != nil {
			return err
		}
	}
	if err := log.Save(rd.HardState, rd.Entries); err != nil {
		return err
	}
	return storage.Save(rd)
}
