package wal

import (
	"bytes"
	"errors"
	"syscall"

	"github.com/stretchr/testify/require"

	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/fileutil"
	"insideetcd/ch05-wal-snap/sim/simdisk"
	"insideetcd/ch05-wal-snap/wal/walpb"
)

// act does one of the things that a member does with its log.
func (s *faultRun) act() error {
	switch s.IntN(10) {
	case 0:
		return s.saveCommit()
	case 1:
		return s.snapshot()
	case 2:
		return s.release()
	case 3:
		return s.overwrite()
	case 4:
		s.w.Prepare() // If this fails, the next cut reports the error.
		return nil
	default:
		return s.save(s.hard, s.last+1)
	}
}

// save appends random entries starting at index first. Sometimes it also moves to a new term.
func (s *faultRun) save(hard raftpb.HardState, first uint64) error {
	if s.IntN(4) == 0 {
		hard.Term, hard.Vote = hard.Term+1, uint64(s.IntN(3)+1)
	}
	hard.Term = max(hard.Term, 1)
	var ents []raftpb.Entry
	for i := range uint64(1 + s.IntN(4)) {
		ents = append(ents, s.entry(first+i, hard.Term))
	}
	return s.do(hard, ents)
}

// do calls Save and records what was written. If the save has to sync, all records so far become
// durable.
func (s *faultRun) do(hard raftpb.HardState, ents []raftpb.Entry) error {
	mustSync := len(ents) > 0 || hard.Term != s.hard.Term || hard.Vote != s.hard.Vote
	for _, e := range ents {
		s.written = append(s.written, e)
	}
	s.written = append(s.written, hard)
	err := s.w.Save(hard, ents)
	if err == nil {
		s.hard = hard
		if len(ents) > 0 {
			s.last = ents[len(ents)-1].Index
		}
		if mustSync {
			s.promise()
		}
	}
	return err
}

// promise records that everything written so far must survive any crash.
func (s *faultRun) promise() {
	s.total["promised records"] += len(s.written) - s.promised
	s.promised = len(s.written)
}

// entry returns an entry of random size and content, which may include long runs of zeros.
func (s *faultRun) entry(index, term uint64) raftpb.Entry {
	e := entry(index, term)
	switch size := s.IntN(3000); s.IntN(8) {
	case 0:
		e.Data = bytes.Repeat([]byte{byte(s.IntN(256))}, size)
	case 1:
		e.Data = append(e.Data, make([]byte, size)...)
	case 2:
		e.Data = append(make([]byte, size), e.Data...)
	}
	return e
}

func (s *faultRun) saveCommit() error {
	hard := s.hard
	hard.Commit += s.Uint64N(s.last - hard.Commit + 1)
	if hard.Term == 0 {
		return nil
	}
	return s.do(hard, nil)
}

// overwrite replaces entries that are not committed, as a new leader does.
func (s *faultRun) overwrite() error {
	if s.hard.Commit == s.last {
		return nil
	}
	hard := s.hard
	hard.Term, hard.Vote = hard.Term+1, 0
	return s.save(hard, s.hard.Commit+1+s.Uint64N(s.last-s.hard.Commit))
}

// snapshot records a snapshot of what is committed.
func (s *faultRun) snapshot() error {
	hard, ents, _ := replayed(s.written, walpb.Snapshot{})
	if hard.Commit == 0 {
		return nil
	}
	at := walpb.Snapshot{Index: hard.Commit, Term: ents[hard.Commit-1].Term}
	s.written = append(s.written, at)
	err := s.w.SaveSnapshot(at)
	if err == nil {
		s.promise()
	}
	return err
}

// release releases the segments that the newest snapshot replaces, and purges them.
func (s *faultRun) release() error {
	if err := s.w.fail(s.w.sync()); err != nil {
		return err
	}
	s.promise()
	var newest walpb.Snapshot
	for _, r := range s.written {
		if at, ok := r.(walpb.Snapshot); ok {
			newest = at
		}
	}
	if err := s.w.ReleaseLockTo(newest.Index); err != nil {
		return err
	}
	gone, err := fileutil.PurgeOnce(s.disk, faultRunDir, segmentSuffix, 1)
	s.total["segments purged"] += len(gone)
	return err
}

// crash ends the simulated process. Usually it cuts the power too, and sometimes it closes the log
// first.
func (s *faultRun) crash(err error) {
	s.total["lives"]++
	if err != nil && s.w != nil {
		again := s.w.Save(raftpb.HardState{Term: 1 << 40}, nil)
		require.Error(s, again, "invariant 2: after a failure nothing can be saved")
		if errors.Is(err, errSync) {
			require.ErrorIs(s, again, errSync, "invariant 2")
		}
	}
	s.broken = s.broken || err != nil || s.promised < len(s.written)
	power := errors.Is(err, errSync) || s.IntN(3) != 0
	if err == nil && s.IntN(4) == 0 && s.w != nil {
		s.disarm()
		require.NoError(s, s.w.Close())
		s.promise()
		s.w = nil
	}
	s.disk.Stop()
	if s.w != nil {
		s.w.Close()
		s.w = nil
	}
	s.disk.SetCapacity(0)
	if errors.Is(err, syscall.ENOSPC) {
		s.total["full disks"]++
	}
	if power {
		s.total["power cuts"]++
		if s.broken && s.created && (s.failed || s.loss != simdisk.InOrder) {
			s.total["power cuts with sectors in any order"]++
		}
		s.disk.PowerCut(s.loss)
	} else {
		s.total["kills"]++
		s.disk.Restart()
	}
}
