package raft

import (
	"slices"

	pb "insideetcd/ch03-etcdraft/raftpb"
)

// A Planner works out which parts of a Ready an application may send and apply while it is still
// writing that Ready to disk. The answer depends on earlier Readies, so every Ready must be passed to
// the Plan method, including those from Node.EarlyReady. The zero value is a valid Planner for a node
// that has just started.
//
// Invariants:
//
//	P1. An entry is applied only after both the entry and the term in which it was committed are on
//	    this node's disk. Being committed is not enough, because a single voter commits an entry as
//	    soon as it appends it. Applying it right away could acknowledge a write that a power failure
//	    then erases.
//	P2. A vote or an acknowledgment is sent only after the state that it promises has been saved. A
//	    leader's messages promise nothing about its own disk, once its term and vote are saved (Raft
//	    thesis §10.2.1).
//	P3. CommittedEntries and Messages keep their order, and none is skipped or repeated.
type Planner struct {
	isLeader bool         // whether the node was the leader as of the last Ready
	saved    pb.HardState // the last HardState that the application was asked to save
}

// A Plan divides a Ready into the work that can start immediately and the work that must wait until
// the Ready has been saved. For example, suppose that the leader of three members has just appended
// entry 9, and has learned that entries 7 and 8 are committed:
//
//	ApplyNow 7, 8     SendNow: append 9      while entry 9 is being written
//	────────── Snapshot, Entries and HardState are on disk, and in Storage ──────────
//	Snapshot          ApplyAfterSave         SendAfterSave         then Advance
//
// With a single voter, entry 9 would already be committed, and would be in ApplyAfterSave. On a
// follower that is acknowledging entries, all messages would be in SendAfterSave.
type Plan struct {
	ApplyNow []pb.Entry
	SendNow  []pb.Message

	ApplyAfterSave []pb.Entry // must also wait until Ready.Snapshot has been applied
	SendAfterSave  []pb.Message

	// ConfChange is the index of the last configuration change in CommittedEntries, or 0 if there is
	// none. The application must call ApplyConfChange for that change before calling Advance, but may
	// send the Ready's messages first. That is safe because the node cannot campaign until Advance, and
	// so never counts votes among the wrong members (invariant I7 of the raft type).
	ConfChange uint64
}

// Plan works out which parts of rd must wait until rd has been saved, and which can be handled right
// away. The result shares its slices with rd.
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

// countStored returns how many of rd's committed entries are already on disk. The remaining entries
// have to wait for rd to be saved, because they are in rd.Entries or come after rd.Snapshot.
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

// lastConfChange returns the index of the last configuration change among the given entries, or 0 if
// there is none.
func lastConfChange(committed []pb.Entry) uint64 {
	for i := len(committed) - 1; i >= 0; i-- {
		if isConfChange(committed[i]) {
			return committed[i].Index
		}
	}
	return 0
}

// Log is the application's durable copy of the Raft log. Once a method has returned nil, the data
// that it saved must survive a crash. After an error the application should stop, because it no longer
// knows what is on the disk.
type Log interface {
	// SaveSnapshot saves a snapshot. After a restart, the snapshot must be used only if the commit
	// index in a saved HardState covers it.
	SaveSnapshot(pb.Snapshot) error

	// Save appends entries, replacing any saved entries from entries[0].Index on. It then saves st,
	// unless st is empty.
	Save(st pb.HardState, entries []pb.Entry) error
}

// SaveReady writes rd's Snapshot, Entries and HardState to log, and then to storage.
//
// The snapshot is saved before the HardState whose commit index covers it. In the opposite order, a
// crash between the two writes would leave a commit index beyond the end of the log, and the node
// could never start again (see regression test S13).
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
