package simlog

import (
	"insideetcd/ch02-raft/sim"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/durable"
)

// ownSnapshot is a server's own snapshot while it is being saved. Other saves continue between
// its steps.
type ownSnapshot struct {
	made  *sim.Snapshot         // step 1 is next: write the file
	file  *durable.SnapshotFile // step 2 is next: write its record to the log
	saves int                   // since step 1
}

// held has the entries that the log holds after a snapshot.
type held struct {
	base    uint64 // the snapshot's index
	entries []sim.Entry
}

// covers reports whether s is a server's own snapshot, which replaces entries of its log. For a
// snapshot from the leader it is false: raft installs none whose entry the log already has.
func (h *held) covers(s sim.Snapshot) bool {
	at := s.Index - h.base - 1 // beyond any length if it is below the base
	return at < uint64(len(h.entries)) && h.entries[at].Term == s.Term
}

func (h *held) save(entries []sim.Entry) {
	if len(entries) > 0 {
		at := entries[0].Index - h.base - 1
		h.entries = append(h.entries[:at], entries...)
	}
}

// Save implements sim.Disk.
func (d *Disk) Save(s sim.Save) error {
	if s.Snapshot != nil {
		if err := d.saveSnapshot(*s.Snapshot); err != nil {
			return err
		}
	}
	if err := d.backgroundWork(); err != nil { // also between a snapshot from the leader and its HardState
		return err
	}
	var state raftpb.HardState
	if s.State != nil {
		state = raftpb.HardState{Term: s.State.Term, Vote: s.State.Vote, Commit: s.State.Commit}
	}
	if err := d.log.Save(state, toRaft(s.Entries)); err != nil {
		return err
	}
	d.held.save(s.Entries)
	d.own.saves++
	return d.backgroundWork()
}

func (d *Disk) saveSnapshot(s sim.Snapshot) error {
	d.numbers.Snapshots++
	if !d.held.covers(s) {
		d.held = held{base: s.Index}
		if d.owner != nil {
			if err := d.owner.Hold(s.Index); err != nil {
				return err
			}
		}
		return d.log.SaveSnapshot(toRaftSnapshot(s))
	}
	err := d.finishSnapshot() // a member makes one at a time
	d.own.made = &s
	return err
}

func (d *Disk) finishSnapshot() error {
	for d.own.made != nil || d.own.file != nil {
		if err := d.step(); err != nil {
			return err
		}
	}
	return nil
}

// backgroundWork does some of what a real member does in the background while it saves entries.
func (d *Disk) backgroundWork() error {
	if d.random.IntN(3) == 0 {
		_ = d.log.Prepare() // if it fails, the cut reports it
	}
	if d.random.IntN(4) == 0 {
		d.log.Purge()
	}
	if d.random.IntN(8) == 0 {
		return d.step()
	}
	return nil
}

// step does the next step of the server's own snapshot.
func (d *Disk) step() error {
	switch own := &d.own; {
	case own.made != nil:
		file, err := d.log.SaveSnapshotFile(toRaftSnapshot(*own.made))
		if err != nil {
			return err
		}
		*own = ownSnapshot{file: &file}
	case own.file != nil:
		if own.saves > 0 {
			d.numbers.Late++
		}
		if err := d.log.RecordSnapshot(*own.file); err != nil {
			return err
		}
		own.file = nil
	}
	return nil
}
