package simlog

import (
	"insideetcd/ch02-raft/sim"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/durable"
)

// ownSnapshot tracks the saving of a snapshot that the server took itself rather than received from
// the leader. Saving takes two steps, writing the file and recording it in the log, and entries may
// be saved in between. At most one of the two pointer fields is set.
type ownSnapshot struct {
	made  *sim.Snapshot         // a snapshot whose file has yet to be written
	file  *durable.SnapshotFile // a file that has yet to be recorded in the log
	saves int                   // number of calls to Save since the file was written
}

// The held type is an in-memory copy of the entries that the log contains after a snapshot.
type held struct {
	base    uint64 // the snapshot's index
	entries []sim.Entry
}

// covers reports whether the log contains the last entry of the snapshot s. If so, s must be the
// server's own snapshot, because Raft installs a snapshot from the leader only if the log lacks that
// entry.
func (h *held) covers(s sim.Snapshot) bool {
	at := s.Index - h.base - 1 // wraps around to a huge number if s is not after base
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

	// Background work can also happen between saving a snapshot from the leader and saving its HardState.
	if err := d.backgroundWork(); err != nil {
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
		return d.log.SaveSnapshot(toRaftSnapshot(s))
	}

	err := d.finishSnapshot() // a member saves only one snapshot of its own at a time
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

// backgroundWork randomly performs some of the tasks that a real member runs concurrently with Save.
func (d *Disk) backgroundWork() error {
	if d.random.IntN(3) == 0 {
		_ = d.log.Prepare() // Save will try again when it needs a new segment, and report any error
	}
	if d.random.IntN(4) == 0 {
		_ = d.log.Purge() // fails only if the disk does, which the next Save will report
	}
	if d.random.IntN(8) == 0 {
		return d.step()
	}
	return nil
}

// step performs the next step of saving the server's own snapshot, if one is in progress.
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
