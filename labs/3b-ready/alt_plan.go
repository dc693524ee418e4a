//go:build ignore

// This is an alternative solution to lab 3B, which `go run ./labs verify` uses to prove that the tests
// accept more than one correct answer.
package raft

// Plan decides which messages and committed entries in rd must wait until rd has been saved. This
// version first assumes that everything must wait, and then picks out what can be handled immediately.
func (p *Planner) Plan(rd Ready) (plan Plan) {
	plan = Plan{
		ApplyAfterSave: rd.CommittedEntries,
		SendAfterSave:  rd.Messages,
		ConfChange:     lastConfChange(rd.CommittedEntries),
	}
	if rd.SoftState != nil {
		p.isLeader = rd.RaftState == StateLeader
	}
	if p.hasUnsavedPromise(rd.HardState) {
		p.saved = rd.HardState
		return plan
	}

	n := countStored(rd)
	plan.ApplyNow, plan.ApplyAfterSave = rd.CommittedEntries[:n], rd.CommittedEntries[n:]
	if p.isLeader || slices.IndexFunc(rd.Messages, isPromise) < 0 {
		plan.SendNow, plan.SendAfterSave = rd.Messages, nil
	}
	return plan
}

// countStored counts the committed entries that are already on disk, by examining each of them.
func countStored(rd Ready) (n int) {
	for _, e := range rd.CommittedEntries {
		if IsEmptySnap(rd.Snapshot) && (len(rd.Entries) == 0 || e.Index < rd.Entries[0].Index) {
			n++
		}
	}
	return n
}
