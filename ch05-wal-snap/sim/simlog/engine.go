package simlog

import (
	"insideetcd/ch02-raft/sim"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/durable"
)

// Engine wraps a sim.Engine so that its servers keep their state in this chapter's log.
type Engine struct {
	sim.Engine
	Counts *Counts
}

var (
	_ sim.DiskEngine       = Engine{}
	_ sim.MembershipEngine = Engine{}
	_ sim.ConfigAdjuster   = Engine{}
)

// On returns an [Engine] that runs engine on this chapter's log. Several engines may share the same
// counts.
func On(engine sim.Engine, counts *Counts) Engine { return Engine{engine, counts} }

// Name implements sim.Engine.
func (e Engine) Name() string { return e.Engine.Name() + "-wal" }

// NewDisk implements sim.DiskEngine.
func (e Engine) NewDisk(id, seed uint64) (sim.Disk, error) { return newDisk(id, seed, e.Counts) }

// ChangesMembers implements sim.MembershipEngine.
func (e Engine) ChangesMembers() bool {
	r, ok := e.Engine.(sim.MembershipEngine)
	return ok && r.ChangesMembers()
}

// AdjustConfig implements sim.ConfigAdjuster.
func (e Engine) AdjustConfig(c sim.Config) sim.Config {
	if t, ok := e.Engine.(sim.ConfigAdjuster); ok {
		return t.AdjustConfig(c)
	}
	return c
}

// toStored converts the state found on disk to the simulator's types.
func toStored(f durable.Found) sim.Stored {
	s := sim.Stored{
		State:    sim.HardState{Term: f.HardState.Term, Vote: f.HardState.Vote, Commit: f.HardState.Commit},
		Snapshot: toSimSnapshot(f.Snapshot),
	}
	for _, e := range f.Entries {
		s.Entries = append(s.Entries, sim.Entry{Index: e.Index, Term: e.Term, Data: e.Data, Config: uint8(e.Type)})
	}
	return s
}

func toRaft(entries []sim.Entry) (ents []raftpb.Entry) {
	for _, e := range entries {
		ents = append(ents, raftpb.Entry{Index: e.Index, Term: e.Term, Type: raftpb.EntryType(e.Config), Data: e.Data})
	}
	return ents
}

func toSimSnapshot(s raftpb.Snapshot) sim.Snapshot {
	if s.Metadata.Index == 0 {
		return sim.Snapshot{}
	}
	return sim.Snapshot{Index: s.Metadata.Index, Term: s.Metadata.Term, State: s.Data, Engine: s.Metadata.ConfState}
}

func toRaftSnapshot(s sim.Snapshot) raftpb.Snapshot {
	members, _ := s.Engine.(raftpb.ConfState)
	return raftpb.Snapshot{
		Data:     s.State,
		Metadata: raftpb.SnapshotMetadata{Index: s.Index, Term: s.Term, ConfState: members},
	}
}
