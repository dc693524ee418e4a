package wal

import (
	"errors"
	"fmt"

	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/wal/walpb"
)

// Save appends a Ready's entries and then the Ready's HardState to the log (book §5.1.4). An empty
// st means that the state has not changed. The caller must wait for Save to return before it sends
// the Ready's messages or treats the entries as stable. The exceptions are messages that promise
// nothing about this disk, such as a leader's MsgApp (see raft.Planner, and Raft thesis §10.2.1).
//
// Save syncs the log if there are entries, or if the term or the vote has changed. A change to
// Commit alone is normally not synced, because a member can learn the commit index again after a
// crash. The exception is a Commit that reaches the index of the latest recorded snapshot, since
// that makes the snapshot valid, meaning that a restart can use it.
//
// If [WAL.ReadAll] would take the new records for damage, Save writes nothing and returns an error.
func (w *WAL) Save(st raftpb.HardState, ents []raftpb.Entry) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if err := w.writable(); err != nil {
		return err
	}
	if err := w.checkReadable(st, ents); err != nil {
		return err
	}

	hasState := st != raftpb.HardState{}
	if !hasState && len(ents) == 0 {
		return nil
	}

	mustSync := len(ents) > 0 || hasState && (st.Vote != w.state.Vote || st.Term != w.state.Term)
	if w.state.Commit < w.snapshotIndex && w.snapshotIndex <= st.Commit {
		// st makes a snapshot valid (invariant 6 of WAL).
		mustSync = true
		if err := w.saveSnapshotCommit(st, ents); err != nil {
			return w.fail(err)
		}
	}

	if err := w.append(st, hasState, ents); err != nil {
		return w.fail(err)
	}
	if mustSync {
		if err := w.sync(); err != nil {
			return w.fail(err)
		}
	}

	if w.encoder.end() < w.segmentBytes {
		return nil
	}
	return w.fail(w.cut())
}

// checkReadable returns an error if the log could not be read again after st and ents were appended.
func (w *WAL) checkReadable(st raftpb.HardState, ents []raftpb.Entry) error {
	if st.Term == 0 && st != (raftpb.HardState{}) {
		return errors.New("wal: cannot save a HardState without a term")
	}

	last := w.enti
	for i := range ents {
		e := &ents[i]
		if !isPlausible(e) {
			return fmt.Errorf("wal: cannot save entry %d: it needs a term, a known type, and data if it is a ConfChange",
				e.Index)
		}
		if e.Index > last+1 {
			return fmt.Errorf("wal: cannot save entry %d after entry %d: first save the missing entries or a snapshot",
				e.Index, last)
		}
		last = e.Index
	}
	return nil
}

// saveSnapshotCommit writes an extra HardState that commits the latest snapshot, ahead of the
// entries that Save is about to append. Those entries continue from the snapshot, not from the
// entries already in the log. If the new entries were written first and a crash lost the HardState
// after them, a restart would ignore the uncommitted snapshot and find a gap in the log. (etcd 3.4
// has this problem.)
func (w *WAL) saveSnapshotCommit(st raftpb.HardState, ents []raftpb.Entry) error {
	if len(ents) == 0 {
		return nil
	}
	st.Commit = w.snapshotIndex // do not commit the new entries yet, since a crash could lose them
	return w.append(st, true, nil)
}

func (w *WAL) append(st raftpb.HardState, hasState bool, ents []raftpb.Entry) error {
	for i := range ents {
		if err := w.encoder.entry(&ents[i]); err != nil {
			return err
		}
		w.enti = ents[i].Index
	}
	if !hasState {
		return nil
	}
	w.state = st
	return w.encoder.state(st)
}

// SaveSnapshot records in the log that the snapshot file for s exists, and syncs the log. The file
// must already have been saved and synced, because a restart relies on the snapshots that the log
// records. The snapshot becomes valid once a saved HardState has a Commit of at least s.Index.
func (w *WAL) SaveSnapshot(s walpb.Snapshot) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if err := w.writable(); err != nil {
		return err
	}

	if err := w.encoder.data(SnapshotType, s); err != nil {
		return w.fail(err)
	}

	// The entries that a snapshot from the leader covers will never be written to this log, so the
	// index in the next segment's name has to skip past them.
	w.enti = max(w.enti, s.Index)

	// Snapshot files are written concurrently with Save, so snapshots may be recorded out of order.
	w.snapshotIndex = max(w.snapshotIndex, s.Index)
	return w.fail(w.sync())
}
