package sim

import (
	"bytes"
	"fmt"
	"slices"
)

// A disk is the part of one server that survives a crash.
//
// Invariants:
//  1. The synced field survives any crash. It holds a snapshot and the entries that follow the
//     snapshot, without gaps.
//  2. The writing field holds the Readies whose Save is not durable yet, oldest first. After a crash,
//     only a prefix of their records is on disk.
type disk struct {
	synced  Stored
	writing []Ready

	// own is the disk that the engine provides if it is a DiskEngine, and nil otherwise.
	own Disk

	// late holds the snapshots that were missing from the engine's own disk after a crash. They may
	// still turn up after a later crash.
	late []Snapshot
}

// last returns the index and term of the last synced entry.
func (d *disk) last() (index, term uint64) {
	if n := len(d.synced.Entries); n > 0 {
		return d.synced.Entries[n-1].Index, d.synced.Entries[n-1].Term
	}
	return d.synced.Snapshot.Index, d.synced.Snapshot.Term
}

// holds reports whether the entry with the given index and term is in the synced log or is covered by
// the log's snapshot.
func (d *disk) holds(index, term uint64) bool {
	first := d.synced.Snapshot.Index + 1
	if index < first {
		return true
	}
	at := index - first
	return at < uint64(len(d.synced.Entries)) && d.synced.Entries[at].Term == term
}

// save makes s durable. It updates the simulator's copy of the disk and, if the engine provides its own
// disk, writes to the engine's disk as well.
func (d *disk) save(s Save) error {
	if d.own != nil && !s.IsEmpty() {
		if err := d.own.Save(s); err != nil {
			return fmt.Errorf("its disk: %w", err)
		}
	}
	return d.write(s)
}

// write applies s to d.synced.
func (d *disk) write(s Save) error {
	if s.Snapshot != nil {
		if err := d.writeSnapshot(*s.Snapshot); err != nil {
			return err
		}
	}
	if len(s.Entries) > 0 {
		if err := d.writeEntries(s.Entries); err != nil {
			return err
		}
	}
	if s.State != nil {
		d.synced.State = *s.State
	}
	return nil
}

func (d *disk) writeSnapshot(snap Snapshot) error {
	old := d.synced.Snapshot.Index
	if snap.Index < old {
		return fmt.Errorf("a snapshot up to %d would replace the one up to %d", snap.Index, old)
	}
	if snap.Index > old && d.holds(snap.Index, snap.Term) {
		d.synced.Entries = slices.Clone(d.synced.Entries[snap.Index-old:])
	} else if snap.Index > old {
		d.synced.Entries = nil
	}
	d.synced.Snapshot = snap
	return nil
}

func (d *disk) writeEntries(entries []Entry) error {
	first := d.synced.Snapshot.Index + 1
	last, _ := d.last()
	from := entries[0].Index
	if from < first || from > last+1 {
		return fmt.Errorf("entries from %d on cannot be saved into a log of %d to %d", from, first, last)
	}
	d.synced.Entries = append(d.synced.Entries[:from-first], entries...)
	return nil
}

// crash simulates a crash during the pending writes. The writes consist of records, each of which
// reaches the disk atomically. The keep argument says how many records get there before the crash.
// The result is the number of records that were lost.
func (d *disk) crash(keep int) (lost int, err error) {
	if d.own != nil {
		return d.crashOwn(keep)
	}

	for _, rd := range d.writing {
		for _, part := range records(rd.Save) {
			if keep == 0 {
				lost++
				continue
			}
			keep--
			if err := d.write(part); err != nil {
				return lost, err
			}
		}
	}
	d.writing = nil
	return lost, nil
}

// pending counts the records that are being written.
func (d *disk) pending() (n int) {
	for _, rd := range d.writing {
		n += len(records(rd.Save))
	}
	return n
}

// records splits a save into the units that reach the disk atomically, in the order they are written.
func records(s Save) []Save {
	var parts []Save
	if s.Snapshot != nil {
		parts = append(parts, Save{Snapshot: s.Snapshot})
	}
	for i := range s.Entries {
		parts = append(parts, Save{Entries: s.Entries[i : i+1]})
	}
	if s.State != nil {
		parts = append(parts, Save{State: s.State})
	}
	return parts
}

// found returns the state that a starting server finds on the disk.
func (d *disk) found() Stored {
	found := d.synced
	found.Entries = slices.Clone(found.Entries)
	return found
}

// A DiskEngine is an engine that provides its servers' disks. Chapter 5 uses this to run the real
// write-ahead log on a simulated file system.
type DiskEngine interface {
	// NewDisk creates an empty disk for a server. The seed determines the disk's random faults.
	NewDisk(id, seed uint64) (Disk, error)
}

// A Disk is the storage of one server of a [DiskEngine].
//
// The simulator keeps its own record of what was saved, and compares the Disk with that record after
// each crash. Everything that Save reported as durable must still be there, and nothing may appear that
// was never written. There are two exceptions. A change to HardState that affects only Commit may be
// lost. A snapshot may also be lost, as long as the entries that it covers remain, and the snapshot may
// then reappear after a later crash.
type Disk interface {
	// Save makes a change durable.
	Save(Save) error

	// Crash simulates a crash while the given saves are being written, oldest first, and returns what
	// the server finds when it restarts. If whole is true, all the saves were completed before the crash.
	Crash(writing []Save, whole bool) (Stored, error)

	// Close releases the disk at the end of a run.
	Close()
}

// open creates the server's disk if its engine provides one.
func (d *disk) open(engine Engine, id, seed uint64) (err error) {
	if k, ok := engine.(DiskEngine); ok && d.own == nil {
		d.own, err = k.NewDisk(id, seed)
	}
	return err
}

// crashOwn implements the crash method for a disk that the engine provides. That disk decides what
// survives, and crashOwn checks that the result corresponds to some prefix of the pending records.
func (d *disk) crashOwn(keep int) (lost int, err error) {
	var saves []Save
	parts := []Save{{}} // the empty save stands for the case in which nothing survives
	for _, rd := range d.writing {
		if !rd.Save.IsEmpty() {
			saves = append(saves, rd.Save)
			parts = append(parts, records(rd.Save)...)
		}
	}
	pending := len(parts) - 1
	found, err := d.own.Crash(saves, keep >= pending)
	if err != nil {
		return 0, fmt.Errorf("its disk: %w", err)
	}

	possible := disk{synced: d.synced}
	possible.synced.Entries = slices.Clone(d.synced.Entries)
	states := []HardState{d.synced.State}
	for i, r := range parts {
		if err := possible.write(r); err != nil {
			return 0, err
		}
		if r.State != nil {
			states = append(states, *r.State)
		}
		knownState := slices.ContainsFunc(states, func(s HardState) bool { return mayLag(found.State, s) })
		if knownState && d.matches(found, possible.synced) {
			newest := d.synced.Snapshot
			d.synced, d.writing = found, nil
			for _, r := range append(parts, Save{Snapshot: &newest}) {
				if r.Snapshot != nil && r.Snapshot.Index > found.Snapshot.Index {
					d.late = append(d.late, *r.Snapshot)
				}
			}
			return pending - i, nil
		}
	}
	return 0, fmt.Errorf("its disk has %s after a crash; it had synced %s, and %d records were being written",
		describeStored(found), describeStored(d.synced), pending)
}

// matches reports whether found holds the same log as want. It allows for found having been compacted by
// one of the snapshots in d.late, which went missing in an earlier crash. A disk starts using such a
// snapshot once the log on that disk shows that the snapshot's last entry is committed.
func (d *disk) matches(found, want Stored) bool {
	return sameLog(found, want) || slices.ContainsFunc(d.late, func(s Snapshot) bool {
		rest, ok := entriesAfter(want, s)
		return ok && sameLog(found, Stored{Snapshot: s, Entries: rest})
	})
}

// entriesAfter returns the entries of log that follow s, or false if log does not contain the last
// entry of s. The contents of snapshots are not compared, because after a crash a server may take a
// second snapshot at the same index, and the two snapshots need not be identical byte for byte.
func entriesAfter(log Stored, s Snapshot) ([]Entry, bool) {
	if s.Index == log.Snapshot.Index {
		return log.Entries, s.Term == log.Snapshot.Term
	}
	at := s.Index - log.Snapshot.Index - 1
	if at >= uint64(len(log.Entries)) || log.Entries[at].Term != s.Term {
		return nil, false
	}
	return log.Entries[at+1:], true
}

// mayLag reports whether the two states are equal, except that found.Commit may be lower than
// saved.Commit.
func mayLag(found, saved HardState) bool {
	return found.Term == saved.Term && found.Vote == saved.Vote && found.Commit <= saved.Commit
}

// sameLog reports whether found and want hold the same log. The snapshot in found may be older than the
// one in want, as long as found still has the entries that come after its snapshot.
func sameLog(found, want Stored) bool {
	base := want.Snapshot
	if found.Snapshot.Index > base.Index {
		return false
	}
	if found.Snapshot.Index == base.Index {
		return found.Snapshot.Term == base.Term && bytes.Equal(found.Snapshot.State, base.State) &&
			slices.EqualFunc(found.Entries, want.Entries, sameEntry)
	}
	skip := base.Index - found.Snapshot.Index
	return skip <= uint64(len(found.Entries)) && found.Entries[skip-1].Term == base.Term &&
		slices.EqualFunc(found.Entries[skip:], want.Entries, sameEntry)
}

func sameEntry(a, b Entry) bool {
	return a.Index == b.Index && a.Term == b.Term && a.Config == b.Config && bytes.Equal(a.Data, b.Data)
}

func describeStored(s Stored) string {
	text := fmt.Sprintf("term %d, vote for %s, commit %d, snapshot %d/t%d, entries",
		s.State.Term, votedFor(s.State.Vote), s.State.Commit, s.Snapshot.Index, s.Snapshot.Term)
	for _, e := range s.Entries {
		text += fmt.Sprintf(" %d/t%d", e.Index, e.Term)
	}
	return text
}

// close releases the state machines and the disks at the end of a run.
func (c *Cluster) close() {
	c.app.Close()
	for _, m := range c.members {
		if m.disk.own != nil {
			m.disk.own.Close()
		}
	}
}
