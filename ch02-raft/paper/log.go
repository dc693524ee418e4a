package paper

import "sort"

// An Entry is one element of the log (Raft §5.3). Command is nil only in the empty entry that a leader
// appends at the start of its term (Raft §8).
type Entry struct {
	Index, Term uint64
	Command     []byte
}

// A position identifies a log entry. If two logs each have an entry with the same index and term, the
// two entries are identical (Raft §5.3).
type position struct{ index, term uint64 }

// A Snapshot holds the contents of the state machine as of the log entry that Index and Term identify
// (Raft §7).
type Snapshot struct {
	Index, Term uint64
	State       []byte
}

// A raftLog is a server's log, called log[] in Figure 2 of the Raft paper. The snapshot stands in for
// all entries up to its Index, and the remaining entries follow it without a gap.
//
// Outgoing messages and pending disk writes share the underlying array of the entries field. This is
// safe because of invariant 1: no element of the array is ever overwritten. An append writes past the
// shared part, and the first append after a truncation moves the entries to a new array.
type raftLog struct {
	snapshot Snapshot
	entries  []Entry
}

func (l *raftLog) first() uint64 { return l.snapshot.Index + 1 }
func (l *raftLog) last() uint64  { return l.snapshot.Index + uint64(len(l.entries)) }

func (l *raftLog) lastTerm() uint64 {
	term, _ := l.term(l.last())
	return term
}

// term returns the term of the entry at index. It returns false if the entry does not exist or has
// been compacted. The exception is the snapshot's last entry, whose term is still known.
func (l *raftLog) term(index uint64) (uint64, bool) {
	switch {
	case index == l.snapshot.Index:
		return l.snapshot.Term, true
	case index < l.first() || index > l.last():
		return 0, false
	}
	return l.entries[index-l.first()].Term, true
}

// holds reports whether the log contains an entry with the given index and term. If so, the Log
// Matching Property (Raft §5.3) guarantees that all the preceding entries are the same as in any other
// log that contains this entry.
func (l *raftLog) holds(index, term uint64) bool {
	have, ok := l.term(index)
	return ok && have == term
}

// from returns up to n entries starting at index. The result shares memory with the log.
func (l *raftLog) from(index uint64, n int) []Entry {
	tail := l.entries[min(index-l.first(), uint64(len(l.entries))):]
	n = min(n, len(tail))
	return tail[:n:n]
}

func (l *raftLog) append(entries ...Entry) { l.entries = append(l.entries, entries...) }

// cutFrom removes the entry at index and all later entries.
func (l *raftLog) cutFrom(index uint64) {
	keep := index - l.first()
	l.entries = l.entries[:keep:keep] // make the next append use a new array (invariant 1 of raftLog)
}

// compact replaces the entries up to s.Index with the snapshot s. If the log does not contain the
// snapshot's last entry, all entries are discarded.
func (l *raftLog) compact(s Snapshot) {
	if l.holds(s.Index, s.Term) {
		l.entries = append([]Entry(nil), l.entries[s.Index-l.snapshot.Index:]...)
	} else {
		l.entries = nil
	}
	l.snapshot = s
}

// firstOfTerm returns the index of the first entry in the log that has the same term as the entry at
// index. Terms never decrease along the log, so a binary search is enough.
func (l *raftLog) firstOfTerm(index uint64) uint64 {
	term, _ := l.term(index)
	at := sort.Search(int(index-l.snapshot.Index), func(i int) bool { return l.entries[i].Term >= term })
	return l.first() + uint64(at)
}

// lastOfTerm returns the index of the last entry in the given term, or false if there is none.
func (l *raftLog) lastOfTerm(term uint64) (uint64, bool) {
	at := sort.Search(len(l.entries), func(i int) bool { return l.entries[i].Term > term })
	index := l.snapshot.Index + uint64(at)
	return index, l.holds(index, term)
}
