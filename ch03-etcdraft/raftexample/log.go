package raftexample

import (
	"errors"
	"fmt"
	"slices"

	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

// Log stores what must survive a restart of the member.
type Log interface {
	// Load returns what was saved before the restart. It is called once, before the other methods.
	Load() (Saved, error)
	raft.Log
}

// Saved is what a member finds at its start; the zero value is for a new member.
type Saved struct {
	Snapshot  pb.Snapshot // the newest that HardState.Commit covers
	HardState pb.HardState
	Entries   []pb.Entry // those after Snapshot
}

// ErrLost means that entries or a snapshot are missing. The member must not start: it may have
// acknowledged them.
var ErrLost = errors.New("raftexample: the log has lost entries")

// isNew reports whether the member has promised nothing yet. A crash in its first save may leave
// entries without a HardState; they do not count.
func (s Saved) isNew() bool { return raft.IsEmptyHardState(s.HardState) }

// storage returns the storage that raft reads from.
func (s Saved) storage() (*raft.MemoryStorage, error) {
	if s.isNew() {
		return raft.NewMemoryStorage(), nil
	}
	entries := withoutReplaced(s.Snapshot.Metadata.Term, s.Entries)
	last := s.Snapshot.Metadata.Index + uint64(len(entries))
	if s.HardState.Commit > last {
		return nil, fmt.Errorf("%w: HardState.Commit is %d, the log ends at %d; "+
			"remove this member from the cluster and add it under another ID, with an empty log",
			ErrLost, s.HardState.Commit, last)
	}
	ms := raft.NewMemoryStorage()
	if !raft.IsEmptySnap(s.Snapshot) {
		if err := ms.ApplySnapshot(s.Snapshot); err != nil {
			return nil, err
		}
	}
	if err := ms.SetHardState(s.HardState); err != nil {
		return nil, err
	}
	return ms, ms.Append(entries)
}

// withoutReplaced returns the entries that follow a snapshot of the given term, without those that
// a snapshot from the leader has replaced. Replaced entries are still in an append-only log, before
// the record of the snapshot. They have a lower term than the snapshot, and terms never decrease
// along a log (Raft §5.3). If they were kept, the last term of this log would be too low, and the
// member might vote for a candidate that lacks committed entries.
func withoutReplaced(term uint64, entries []pb.Entry) []pb.Entry {
	for i, e := range entries {
		if e.Term < term {
			return entries[:i]
		}
		term = e.Term
	}
	return entries
}

// MemoryLog is a Log in memory: it survives a restart of the member, not of the process. Like a log
// on disk it is a list of records, and a crash may leave any number of them from the first on.
type MemoryLog struct {
	records []record
}

// record has a snapshot, or entries, or a HardState.
type record struct {
	snapshot *pb.Snapshot
	entries  []pb.Entry
	state    *pb.HardState
}

var _ Log = (*MemoryLog)(nil)

// NewMemoryLog returns an empty log.
func NewMemoryLog() *MemoryLog { return &MemoryLog{} }

// Load reads the records from the first to the last.
func (l *MemoryLog) Load() (Saved, error) {
	var s Saved
	for _, r := range l.records {
		if r.state != nil {
			s.HardState = *r.state
		}
	}
	for _, r := range l.records {
		if r.snapshot != nil && r.snapshot.Metadata.Index <= s.HardState.Commit {
			s.Snapshot = *r.snapshot
		}
	}
	for _, r := range l.records {
		for _, e := range r.entries {
			if e.Index <= s.Snapshot.Metadata.Index {
				continue
			}
			pos := int(e.Index - s.Snapshot.Metadata.Index - 1)
			if pos > len(s.Entries) {
				return Saved{}, fmt.Errorf("%w: there is no entry before entry %d", ErrLost, e.Index)
			}
			s.Entries = append(s.Entries[:pos], e) // replaces any earlier entries from this index on
		}
	}
	return s, nil
}

// SaveSnapshot never fails.
func (l *MemoryLog) SaveSnapshot(snapshot pb.Snapshot) error {
	l.records = append(l.records, record{snapshot: &snapshot})
	return nil
}

// Save makes two records, entries first, because a crash may happen between them. It never fails.
func (l *MemoryLog) Save(st pb.HardState, entries []pb.Entry) error {
	if len(entries) > 0 {
		l.records = append(l.records, record{entries: slices.Clone(entries)})
	}
	if !raft.IsEmptyHardState(st) {
		l.records = append(l.records, record{state: &st})
	}
	return nil
}
