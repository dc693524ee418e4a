package raftlog

import (
	"testing"

	"insideetcd/ch02-raft/sim"
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch03-etcdraft/sim/raftengine"
	"insideetcd/labs/internal/clusters"
	"insideetcd/labs/internal/seeds"
)

// This file is the lab's checkpoint. It runs whole clusters in virtual time, with all kinds of faults.

// TestLogs checks the hints that nodes with random logs give, and then simulates one cluster for each seed.
// The seed determines the cluster's size, timeouts and faults, and the simulator checks its invariants after
// every event.
func TestLogs(t *testing.T) {
	seeds.Each(40, 12, func(seed uint64, tried int) {
		checkRandomHints(t, seed)
		c := clusters.Plain(sim.Draw("raft", 3+int(seed%3), seed))
		// The last argument is the section of the book that a failure message cites.
		clusters.Play(t, raftengine.Engine{}, c, tried, "3.1")
	})

	// Random runs may miss a bug that loses data or breaks a central rule, so also test for those directly.
	TestAVoteGoesToAnUpToDateLog(t)
	checkVotes(t, pb.MsgVote, pb.MsgVoteResp, inUnstable)
	TestEntriesAreWrittenOnce(t)
	TestALateAppendTruncatesNothing(t)
	TestAConflictReplacesTheTail(t)
	TestAReadyIsNotChangedLater(t)
	TestTheWriteOfAReplacedEntryDoesNotCount(t)
}
