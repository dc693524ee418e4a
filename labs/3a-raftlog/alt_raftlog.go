//go:build ignore

// Another solution of lab 3A. `go run ./labs verify` proves that it passes, too.
package raft

import pb "insideetcd/ch03-etcdraft/raftpb"

// isUpToDate checks one case after the other.
func (l *raftLog) isUpToDate(index, term uint64) bool {
	mine := l.lastTerm()
	if term == mine {
		return l.lastIndex() <= index
	}
	return mine < term
}

// findConflict counts the entries that agree.
func (l *raftLog) findConflict(ents []pb.Entry) uint64 {
	agree := 0
	for agree < len(ents) && l.matchTerm(ents[agree].Index, ents[agree].Term) {
		agree++
	}
	if agree == len(ents) {
		return 0
	}
	return ents[agree].Index
}

// findConflictByTerm calls itself.
func (l *raftLog) findConflictByTerm(index, term uint64) uint64 {
	if last := l.lastIndex(); index > last {
		return l.findConflictByTerm(last, term)
	}
	if index < l.firstIndex() {
		return index
	}
	if t, err := l.term(index); err != nil || t <= term {
		return index
	}
	return l.findConflictByTerm(index-1, term)
}
