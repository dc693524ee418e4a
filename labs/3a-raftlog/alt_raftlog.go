//go:build ignore

// This is an alternative solution to lab 3A, which `go run ./labs verify` uses to prove that the tests
// accept more than one correct answer.
package raft

import pb "insideetcd/ch03-etcdraft/raftpb"

// isUpToDate reports whether a log that ends at the given index and term is at least as up-to-date as
// l. This version handles equal and different terms as separate cases.
func (l *raftLog) isUpToDate(index, term uint64) bool {
	mine := l.lastTerm()
	if term == mine {
		return l.lastIndex() <= index
	}
	return mine < term
}

// findConflict returns the index of the first entry in ents that does not match the log, or 0 if they
// all match. This version finds it by counting the matching entries.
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

// findConflictByTerm searches backward from index for an entry whose term is at most term. This version
// uses recursion instead of a loop.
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
