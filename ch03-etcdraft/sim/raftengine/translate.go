package raftengine

import (
	"encoding/binary"
	"strings"

	"insideetcd/ch02-raft/sim"
	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

// message wraps a raft message for use as the Body of a sim.Message.
type message pb.Message

func (m message) String() string { return raft.DescribeMessage(pb.Message(m)) }

// Describe returns the details of m that appear in the simulator's drawings.
func (Engine) Describe(m sim.Message) sim.Contents {
	body, _ := m.Body.(message) // stays empty if an application has wrapped the body in its own type
	c := sim.Contents{
		Reply:    strings.HasSuffix(m.Kind, "Resp"),
		Refusal:  body.Reject,
		Snapshot: body.Snapshot.Metadata.Index,
	}
	if n := len(body.Entries); n > 0 && body.Type == pb.MsgApp {
		last := body.Entries[n-1]
		c.First = body.Entries[0].Index
		c.Last, c.LastTerm = last.Index, last.Term
	}
	return c
}

var roles = map[raft.StateType]sim.Role{
	raft.StateFollower:     sim.Follower,
	raft.StatePreCandidate: sim.PreCandidate,
	raft.StateCandidate:    sim.Candidate,
	raft.StateLeader:       sim.Leader,
}

func contextOf(id uint64) []byte { return binary.BigEndian.AppendUint64(nil, id) }
func idOf(context []byte) uint64 { return binary.BigEndian.Uint64(context) }

// save returns the parts of t that the simulator has to write to disk.
func save(t readyRecord) sim.Save {
	out := sim.Save{Entries: toSim(t.rd.Entries)}
	if hs := t.rd.HardState; !raft.IsEmptyHardState(hs) {
		out.State = &sim.HardState{Term: hs.Term, Vote: hs.Vote, Commit: hs.Commit}
	}
	switch {
	case t.ownSnapshot != nil:
		out.Snapshot = toSimSnapshot(*t.ownSnapshot)
	case !raft.IsEmptySnap(t.rd.Snapshot):
		out.Snapshot = toSimSnapshot(t.rd.Snapshot)
	}
	return out
}

func entry(e pb.Entry) sim.Entry {
	return sim.Entry{Index: e.Index, Term: e.Term, Data: e.Data, Config: uint8(e.Type)}
}

func toSim(ents []pb.Entry) []sim.Entry {
	if len(ents) == 0 {
		return nil
	}
	out := make([]sim.Entry, len(ents))
	for i, e := range ents {
		out[i] = entry(e)
	}
	return out
}

// toRaft converts entries from the simulator's form to raft's.
func toRaft(ents []sim.Entry) []pb.Entry {
	out := make([]pb.Entry, len(ents))
	for i, e := range ents {
		out[i] = pb.Entry{Index: e.Index, Term: e.Term, Type: pb.EntryType(e.Config), Data: e.Data}
	}
	return out
}

// confChange decodes the configuration change in e. It returns false unless e is of type EntryConfChangeV2,
// because entries of type EntryConfChange are left to the application (see [Node]).
func confChange(e pb.Entry) (cc pb.ConfChangeV2, ok bool) {
	if e.Type != pb.EntryConfChangeV2 {
		return cc, false
	}
	must(cc.Unmarshal(e.Data))
	return cc, true
}

func toSimSnapshot(s pb.Snapshot) *sim.Snapshot {
	m := s.Metadata
	return &sim.Snapshot{Index: m.Index, Term: m.Term, State: s.Data, Engine: m.ConfState}
}

// ToRaftSnapshot converts s from the simulator's form back to raft's. The snapshot must have been created by
// this engine.
func ToRaftSnapshot(s sim.Snapshot) pb.Snapshot {
	conf, _ := s.Engine.(pb.ConfState)
	return pb.Snapshot{Data: s.State, Metadata: pb.SnapshotMetadata{Index: s.Index, Term: s.Term, ConfState: conf}}
}
