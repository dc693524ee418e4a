//go:build ignore

// Another solution of lab 3B. `go run ./labs verify` proves that it passes, too.
package raft

// Plan begins with a plan in which everything waits.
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

// countStored looks at each entry.
func countStored(rd Ready) (n int) {
	for _, e := range rd.CommittedEntries {
		if IsEmptySnap(rd.Snapshot) && (len(rd.Entries) == 0 || e.Index < rd.Entries[0].Index) {
			n++
		}
	}
	return n
}
