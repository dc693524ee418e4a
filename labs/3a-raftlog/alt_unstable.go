//go:build ignore

// Another solution of lab 3A. `go run ./labs verify` proves that it passes, too.
package raft

import pb "insideetcd/ch03-etcdraft/raftpb"

// truncateAndAppend allocates a new array whenever it replaces entries, so entries in a Ready are never overwritten.
func (u *unstable) truncateAndAppend(ents []pb.Entry) {
	first, end := ents[0].Index, u.offset+uint64(len(u.entries))
	if first > end {
		u.logger.Panicf("invariant U1: append at index %d leaves a gap after %d", first, end-1)
	}
	if first == end {
		u.grow(len(ents))
		u.entries = append(u.entries, ents...)
		return
	}
	var kept []pb.Entry
	if first > u.offset {
		kept = u.entries[:first-u.offset]
	} else {
		u.offset = first
	}
	u.offsetInProgress = max(u.offset, min(u.offsetInProgress, first))
	u.entries = append(append([]pb.Entry(nil), kept...), ents...)
}

// stableTo returns at once unless the written entry is still in the log.
func (u *unstable) stableTo(i, t uint64) {
	if i < u.offset || i >= u.offset+uint64(len(u.entries)) {
		return
	}
	n := i - u.offset + 1
	if u.entries[n-1].Term != t {
		return
	}
	u.entries = u.entries[n:]
	u.offset += n
	if len(u.entries) == 0 && cap(u.entries) > entryChunk {
		u.entries = nil
	}
	u.offsetInProgress = max(u.offset, u.offsetInProgress)
}
