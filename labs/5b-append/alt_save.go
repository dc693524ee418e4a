//go:build ignore

// This is an alternative solution to lab 5B, which `go run ./labs verify` uses to prove that the tests
// accept more than one correct answer.
package wal

import "insideetcd/ch03-etcdraft/raftpb"

// Save appends the entries and the state to the log. This version decides whether to sync by comparing
// the new state with the old one, and handles all failures in one place.
func (w *WAL) Save(st raftpb.HardState, ents []raftpb.Entry) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	old := w.state
	hasState := st != raftpb.HardState{}
	err := w.writable()
	if err == nil {
		err = w.checkReadable(st, ents)
	}
	if err != nil || !hasState && len(ents) == 0 {
		return err
	}

	validates := old.Commit < w.snapshotIndex && st.Commit >= w.snapshotIndex
	if validates {
		err = w.saveSnapshotCommit(st, ents)
	}
	if err == nil {
		err = w.append(st, hasState, ents)
	}
	if err == nil && (validates || len(ents) > 0 || old.Term != w.state.Term || old.Vote != w.state.Vote) {
		err = w.sync()
	}
	if err == nil && w.encoder.end() >= w.segmentBytes {
		err = w.cut()
	}
	return w.fail(err)
}

func (w *WAL) append(st raftpb.HardState, hasState bool, ents []raftpb.Entry) (err error) {
	for ; len(ents) > 0 && err == nil; ents = ents[1:] {
		w.enti = ents[0].Index
		err = w.encoder.entry(&ents[0])
	}
	if err == nil && hasState {
		w.state = st
		err = w.encoder.state(st)
	}
	return err
}
