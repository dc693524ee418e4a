package paper

import "sort"

// An Entry is one element of the log (§5.3). Command is nil only in the empty entry that a leader
// appends at the start of its term (§8).
type Entry struct {
	Index, Term uint64
	Command     []byte
}

// A position identifies an entry. If two logs have an entry with the same index and term, it is the
// same entry (§5.3).
type position struct{ index, term uint64 }

// A Snapshot holds the contents of the state machine after it has applied the entry with the given
// Index and Term (§7).
type Snapshot struct {
	Index, Term uint64
	State       []byte
}

// raftLog is the log[] of Figure 2. The snapshot stands in for all entries up to its Index, and the
// remaining entries follow it without a gap.
//
// Messages and saves share the array that backs entries. This is safe because of invariant 1: no
// element of the array is ever overwritten. An append writes past the shared part, and the first
// append after a truncation moves to a new array.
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
// been compacted, except that the term of the snapshot's last entry is still known.
func (l *raftLog) term(index uint64) (uint64, bool) {
	switch {
	case index == l.snapshot.Index:
		return l.snapshot.Term, true
	case index < l.first() || index > l.last():
		return 0, false
	}
	return l.entries[index-l.first()].Term, true
}

// holds reports whether the log contains an entry with the given index and term. If it does, the Log
// Matching Property (§5.3) guarantees that all the preceding entries match as well.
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

// cutFrom removes the entry at index and all after it.
func (l *raftLog) cutFrom(index uint64) {
	keep := index - l.first()
	l.entries = l.entries[:keep:keep] // invariant 1: the next append goes to a new array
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

// firstOfTerm returns the first index in the log whose entry has the same term as the one at index.
// Terms never decrease, so a binary search finds it.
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
