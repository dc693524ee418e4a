package sim

import (
	"bytes"
	"fmt"
	"slices"
)

// disk is the part of one server that survives a crash.
//
// Invariants
//  1. synced survives any crash: a snapshot, and the log after it without gaps.
//  2. writing holds, oldest first, each Ready whose Save is not durable yet. A crash leaves a
//     prefix of what they wrote, record by record.
//  3. own, if it is not nil, is the disk that the engine provides, see Disk. late are snapshots
//     that were being written at a crash, and were not found after it.
type disk struct {
	synced  Stored
	writing []Ready
	own     Disk
	late    []Snapshot // see crashOwn
}

// last returns the index and term of the last synced entry.
func (d *disk) last() (index, term uint64) {
	if n := len(d.synced.Entries); n > 0 {
		return d.synced.Entries[n-1].Index, d.synced.Entries[n-1].Term
	}
	return d.synced.Snapshot.Index, d.synced.Snapshot.Term
}

// holds reports whether the entry is in the synced log or covered by its snapshot.
func (d *disk) holds(index, term uint64) bool {
	first := d.synced.Snapshot.Index + 1
	if index < first {
		return true
	}
	at := index - first
	return at < uint64(len(d.synced.Entries)) && d.synced.Entries[at].Term == term
}

// save makes a save durable, also on a disk of the engine.
func (d *disk) save(s Save) error {
	if d.own != nil && !s.IsEmpty() {
		if err := d.own.Save(s); err != nil {
			return fmt.Errorf("its disk: %w", err)
		}
	}
	return d.write(s)
}

// write adds a save to what is durable.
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

// crash loses what is not synced. The first keep records of what was being written survive: the
// snapshot, each entry and the state are one record each.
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

// records are the pieces of a save in the order in which they reach the disk.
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

// found returns what a server reads when it starts.
func (d *disk) found() Stored {
	found := d.synced
	found.Entries = slices.Clone(found.Entries)
	return found
}

// DiskEngine is an engine that provides the disks of its servers. Chapter 5 uses the real
// write-ahead log on a simulated file system.
type DiskEngine interface {
	// NewDisk creates the empty disk of a server. Its random faults depend on seed.
	NewDisk(id, seed uint64) (Disk, error)
}

// Disk is the disk of one server. The simulator also records what was saved, and compares: what
// Save has reported durable MUST be there after any crash, and nothing that was not saved. There
// are two exceptions. A HardState that differs in Commit alone may be lost. So may a snapshot, if
// the log before it is still there; one that was being written at a crash may appear after a later
// crash.
type Disk interface {
	// Save makes a save durable.
	Save(Save) error
	// Crash stops the server while it writes the saves, oldest first, and returns what a restart
	// finds. If whole is true, the crash came after the last of them was written.
	Crash(writing []Save, whole bool) (Stored, error)
	// Close ends a run.
	Close()
}

// open creates the server's disk if its engine provides one.
func (d *disk) open(engine Engine, id, seed uint64) (err error) {
	if k, ok := engine.(DiskEngine); ok && d.own == nil {
		d.own, err = k.NewDisk(id, seed)
	}
	return err
}

// crashOwn is crash on a disk of the engine, which decides what survives.
func (d *disk) crashOwn(keep int) (lost int, err error) {
	var saves []Save
	parts := []Save{{}}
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

// matches reports whether a disk holds the expected log, perhaps with one of the late snapshots: it
// is used once the log shows that its last entry was committed.
func (d *disk) matches(found, want Stored) bool {
	return sameLog(found, want) || slices.ContainsFunc(d.late, func(s Snapshot) bool {
		rest, ok := entriesAfter(want, s)
		return ok && sameLog(found, Stored{Snapshot: s, Entries: rest})
	})
}

// entriesAfter returns the entries after a snapshot; false if the log does not have its last entry. After
// a crash a server may make a snapshot up to the same entry again, and its state need not have the same bytes.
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

// mayLag reports whether a HardState is the saved one, except that Commit may be older.
func mayLag(found, saved HardState) bool {
	return found.Term == saved.Term && found.Vote == saved.Vote && found.Commit <= saved.Commit
}

// sameLog reports whether a disk holds a log, possibly with an older snapshot and the entries after
// that.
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
	text := fmt.Sprintf("term %d, vote S%d, commit %d, snapshot %d/t%d, entries", s.State.Term, s.State.Vote, s.State.Commit, s.Snapshot.Index, s.Snapshot.Term)
	for _, e := range s.Entries {
		text += fmt.Sprintf(" %d/t%d", e.Index, e.Term)
	}
	return text
}

// close ends the state machines and the disks of a run.
func (c *Cluster) close() {
	c.app.Close()
	for _, m := range c.members {
		if m.disk.own != nil {
			m.disk.own.Close()
		}
	}
}
