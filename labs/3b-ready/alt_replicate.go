//go:build ignore

// Another solution of lab 3B. `go run ./labs verify` proves that it passes, too.
package raft

// noteSent counts the entries.
func (r *raft) noteSent(pr *tracker.Progress, ents []pb.Entry) {
	pr.ProbeSent = pr.State == tracker.StateProbe
	if pr.State == tracker.StateReplicate && len(ents) > 0 {
		pr.Next += uint64(len(ents))
		pr.Inflights.Add(pr.Next-1, payload(ents))
	}
}

// fillWindow is recursive.
func (r *raft) fillWindow(to uint64, pr *tracker.Progress) {
	if r.needsAppend(pr) && !pr.IsPaused() && r.sendAppend(to, pr) {
		r.fillWindow(to, pr)
	}
}
