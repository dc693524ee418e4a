//go:build ignore

// This is an alternative solution to lab 3B, which `go run ./labs verify` uses to prove that the tests
// accept more than one correct answer.
package raft

// noteSent updates a member's progress after ents have been sent to it. This version advances Next by
// the number of entries, instead of reading the index of the last entry.
func (r *raft) noteSent(pr *tracker.Progress, ents []pb.Entry) {
	pr.ProbeSent = pr.State == tracker.StateProbe
	if pr.State == tracker.StateReplicate && len(ents) > 0 {
		pr.Next += uint64(len(ents))
		pr.Inflights.Add(pr.Next-1, payload(ents))
	}
}

// fillWindow sends append messages until the member is up to date or too many messages are in flight.
// This version uses recursion instead of a loop.
func (r *raft) fillWindow(to uint64, pr *tracker.Progress) {
	if r.needsAppend(pr) && !pr.IsPaused() && r.sendAppend(to, pr) {
		r.fillWindow(to, pr)
	}
}
