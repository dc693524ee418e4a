package raftexample

import (
	"errors"
	"fmt"
	"slices"

	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

// A Log stores the state that must survive a restart of the member.
type Log interface {
	// Load returns what was saved before the restart. Load is called once, before the other methods.
	Load() (Saved, error)
	raft.Log
}

// Saved is the state that a member loads when it starts. For a new member it is the zero value.
type Saved struct {
	Snapshot  pb.Snapshot // the latest snapshot that HardState.Commit covers
	HardState pb.HardState
	Entries   []pb.Entry // the entries that follow Snapshot
}

// ErrLost means that entries or a snapshot are missing from the log. The member must not start, because it
// may have acknowledged the missing data, and the cluster may be counting on its copy.
var ErrLost = errors.New("raftexample: the log has lost entries")

// isNew reports whether the member has yet to complete its first save. A crash during that save may leave
// entries without a HardState. The member has told nobody about those entries, so they can be ignored.
func (s Saved) isNew() bool { return raft.IsEmptyHardState(s.HardState) }

// storage returns a MemoryStorage that holds the saved state.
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

// withoutReplaced returns entries without those that a snapshot has made obsolete. The entries must follow
// the snapshot, and term is the snapshot's term.
//
// A snapshot from the leader replaces a member's whole log, but an append-only log still contains the old
// entries, including any beyond the snapshot's index. The old entries can be recognized by having a lower
// term than the snapshot, since terms never decrease along a log (Raft §5.3). Keeping them would make the
// log's last term too low, and the member might then vote for a candidate that lacks committed entries.
func withoutReplaced(term uint64, entries []pb.Entry) []pb.Entry {
	for i, e := range entries {
		if e.Term < term {
			return entries[:i]
		}
		term = e.Term
	}
	return entries
}

// MemoryLog is an in-memory Log, which survives a restart of the member but not of the process. Like a log on
// disk, it is an append-only list of records, so a test can simulate a crash by keeping only a prefix.
type MemoryLog struct {
	records []record
}

// A record holds exactly one of the following: a snapshot, some entries, or a HardState.
type record struct {
	snapshot *pb.Snapshot
	entries  []pb.Entry
	state    *pb.HardState
}

var _ Log = (*MemoryLog)(nil)

// NewMemoryLog returns an empty log.
func NewMemoryLog() *MemoryLog { return &MemoryLog{} }

// Load implements Log by replaying the records in order.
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

// SaveSnapshot implements Log. It never fails.
func (l *MemoryLog) SaveSnapshot(snapshot pb.Snapshot) error {
	l.records = append(l.records, record{snapshot: &snapshot})
	return nil
}

// Save implements Log. It never fails. It writes the entries first and st second, as separate records, so
// that a crash between the two cannot leave a commit index without its entries.
func (l *MemoryLog) Save(st pb.HardState, entries []pb.Entry) error {
	if len(entries) > 0 {
		l.records = append(l.records, record{entries: slices.Clone(entries)})
	}
	if !raft.IsEmptyHardState(st) {
		l.records = append(l.records, record{state: &st})
	}
	return nil
}
