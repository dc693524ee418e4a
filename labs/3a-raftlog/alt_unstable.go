//go:build ignore

// This is an alternative solution to lab 3A, which `go run ./labs verify` uses to prove that the tests
// accept more than one correct answer.
package raft

import pb "insideetcd/ch03-etcdraft/raftpb"

// truncateAndAppend discards any existing entries at or after ents[0].Index, and then appends ents. This
// version allocates a new array whenever it replaces entries, so that the entries in an earlier Ready are
// never overwritten.
func (u *unstable) truncateAndAppend(ents []pb.Entry) {
	first, end := ents[0].Index, u.offset+uint64(len(u.entries))
	if first > end {
		u.logger.Panicf("invariant U1: append at index %d leaves a gap after %d", first, end-1)
	}
	if first == end {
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

// stableTo removes the entries up to index i, now that they have been written to disk. It does nothing
// unless the entry with index i and term t is still among the unstable entries.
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
	if len(u.entries) == 0 {
		u.entries = nil
	}
	u.offsetInProgress = max(u.offset, u.offsetInProgress)
}
